import { readFileSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { meshSteps, NEW, OLD, startSecretFleet, testFolder } from "../../support/fleet/secret-fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, type Program, simurgh } from "../../support/program.js";
import { releaseTest } from "../../support/rounds.js";
import { storesWithServers } from "../../support/stores/store-servers.js";
import { startPolling } from "../../support/transports/poll-client.js";
import { until } from "../../support/wait.js";

async function join(port: number, topic: string) {
  const client = connect(`ws://127.0.0.1:${port}/socket`);
  onTestFinished(() => client.disconnect());

  const channel = client.channel(topic);
  const heard: unknown[] = [];
  channel.on("said", (payload) => void heard.push(Object(payload).text));
  await channel.join();
  return { channel, heard, leave: () => client.disconnect() };
}

/** Begins a room with one point and a timer. */
async function beginGame(port: number) {
  const { channel } = await join(port, "game:1");
  await channel.push("begin", {});
  await channel.push("score", {});
  return channel;
}

/** The state is still there, the timer fires, and its tasks run. A cluster that waited for the lease would take 30 s. */
async function expectGameGoesOn(game: { readonly state: unknown }, log: () => string): Promise<void> {
  const ticks = () => Number(Object(game.state).ticks);
  const tasks = () => log().split("task has run").length;
  const before = { ticks: ticks(), tasks: tasks() };

  await until(() => ticks() > before.ticks + 2 && tasks() > before.tasks + 2, "timers and tasks run");
  expect(game.state).toMatchObject({ points: 1 });
}

/** In a topic without history, so that the message must cross the engine at once. */
async function expectLiveMessage(from: number, to: number): Promise<void> {
  const [sender, receiver] = [await join(from, "live"), await join(to, "live")];
  await sender.channel.push("say", { text: "hello" });
  await until(() => receiver.heard.includes("hello"), "the other node has the message");

  for (const { leave } of [sender, receiver]) leave();
}

function startNode(args: readonly string[], env: NodeJS.ProcessEnv): Program {
  const node = simurgh(["node", fixture("secret-app.mjs"), "--drain-timeout", "1", ...args], env);
  onTestFinished(async () => {
    node.child.kill("SIGKILL");
    await node.ended;
  });
  return node;
}

/** This node accepts the new secret, so only the other side can refuse the link. */
async function expectOldSecretRefused(meshPort: number, log: () => string): Promise<void> {
  const args = ["--name", "late@127.0.0.1", "--port", "0", "--peers", `127.0.0.1:${meshPort}`];
  startNode(args, meshSteps[0]);
  await until(() => log().includes("the secret is wrong or missing"), "the old secret is refused");
}

/** Two nodes of `simurgh node`, as an operator runs them. */
async function startTwoNodes(argsOf: (index: number) => readonly string[], env: NodeJS.ProcessEnv) {
  const ports = [await freePort(), await freePort()] as const;
  const running = new Map<number, Program>();
  const all: Program[] = [];

  async function restart(index: 0 | 1, secrets: NodeJS.ProcessEnv): Promise<void> {
    running.get(index)?.child.kill("SIGTERM");
    await running.get(index)?.ended;

    const node = startNode(["--port", String(ports[index]), ...argsOf(index)], { ...env, ...secrets });
    running.set(index, node);
    all.push(node);
    await until(async () => (await ask(ports[index], "/ready")).status === 200, "the node is ready");
  }

  await restart(0, { SIMURGH_SECRET: OLD });
  await restart(1, { SIMURGH_SECRET: OLD });
  return { ports, restart, log: () => all.map(({ stdout, stderr }) => stdout + stderr).join("") };
}

describe("the steps for the mesh", () => {
  it("change the secret under simurgh up, and lose no message", async () => {
    const fleet = await startSecretFleet(["--nodes", "2"], { SIMURGH_SECRET: OLD });
    const game = await beginGame(fleet.port);
    const [ada, bob] = [await join(fleet.port, "chat"), await join(fleet.port, "chat")];
    const oldToken = (await ask(fleet.port, "/token")).body;
    const isValid = async () => (await ask(fleet.port, `/check?${oldToken}`)).body;
    expect(await isValid()).toBe("true");

    const said: number[] = [];
    let isTalking = true;
    onTestFinished(() => {
      isTalking = false;
    });
    const talk = async () => {
      for (let text = 0; isTalking; text++) {
        await ada.channel.push("say", { text });
        said.push(text);

        const { ticks } = Object(game.state);
        await until(() => Object(game.state).ticks > ticks, "the timer fires during the change");
      }
    };
    const changeSecret = async () => {
      for (const step of meshSteps) {
        const output = await fleet.deploy(step);
        expect(output.includes("the nodes also accept")).toBe(step.SIMURGH_ACCEPTED_SECRETS !== "");
        await expectGameGoesOn(game, fleet.log);
      }
      isTalking = false;
    };
    await Promise.all([talk(), changeSecret()]);

    await until(() => bob.heard.length >= said.length, "all messages have arrived");
    expect(bob.heard).toEqual(said);
    expect(fleet.log()).not.toMatch(/link refused|another cluster/);
    expect(await fleet.secrets()).toEqual([NEW, NEW]);
    expect(await isValid()).toBe("false");

    const [node] = await fleet.nodes();
    const command = readFileSync(`/proc/${node?.pid}/cmdline`, "utf8").split("\0");
    await expectOldSecretRefused(Number(command[command.indexOf("--mesh-port") + 1]), fleet.log);
  });

  releaseTest("change the secret of nodes that restart one by one", async () => {
    const meshPorts = [await freePort(), await freePort()] as const;
    const argsOf = (index: number) => [
      ...["--name", `n${index}@127.0.0.1`, "--mesh-port", String(meshPorts[index])],
      ...["--peers", `127.0.0.1:${meshPorts[1 - index]}`],
    ];
    const store = { SIMURGH_STORE: "files", SIMURGH_STORE_FOLDER: testFolder() };
    const { ports, restart, log } = await startTwoNodes(argsOf, store);
    const game = await beginGame(ports[0]);

    for (const step of meshSteps) {
      for (const index of [0, 1] as const) {
        await restart(index, step);
        await expectLiveMessage(ports[0], ports[1]);
        await expectGameGoesOn(game, log);

        const session = await startPolling(ports[0]);
        expect(await session.post(["1", "1", "live", "phx_join", {}], ports[1])).toMatchObject({
          status: 200,
        });
      }
    }

    expect(log()).not.toMatch(/link refused|another cluster/);
    await expectOldSecretRefused(meshPorts[0], log);
  });
});

describe.each(storesWithServers)("the step for $name", ({ name, start }) => {
  async function startBroker(): Promise<NodeJS.ProcessEnv> {
    const server = await start();
    onTestFinished(() => server.end());

    const address = `127.0.0.1:${server.port}`;
    const engine = name === "PostgreSQL" ? "postgres" : name.toLowerCase();
    return {
      SIMURGH_ENGINE: engine,
      SIMURGH_STORE: engine,
      DATABASE_URL: `postgresql://postgres@${address}/postgres`,
      REDIS_URL: `redis://${address}`,
      NATS_URL: `nats://${address}`,
    };
  }

  const underUp = name === "PostgreSQL" ? it : releaseTest;

  underUp("changes the secret under simurgh up, and back again", async () => {
    const fleet = await startSecretFleet(["--nodes", "2"], { ...(await startBroker()), SIMURGH_SECRET: OLD });
    const game = await beginGame(fleet.port);
    expect(await fleet.refusal({ SIMURGH_SECRET: NEW })).toContain("SIMURGH_ACCEPTED_SECRETS=OLD");

    expect(await fleet.deploy(meshSteps[1])).toContain("live messages between them are lost");
    expect(await fleet.secrets()).toEqual([NEW, NEW]);
    await expectGameGoesOn(game, fleet.log);
    const [first, second] = await fleet.nodes();
    await expectLiveMessage(first?.port ?? 0, second?.port ?? 0);

    expect(await fleet.deploy(meshSteps[0])).toContain("goes back to an earlier value");
    expect(await fleet.secrets()).toEqual([OLD, OLD]);
    await expectGameGoesOn(game, fleet.log);
  });

  it("changes the secret of nodes that restart one by one", async () => {
    const { ports, restart, log } = await startTwoNodes(() => [], await startBroker());
    const game = await beginGame(ports[1]);

    await restart(0, meshSteps[1]);
    await expectGameGoesOn(game, log);

    const [ofNew, ofOld] = [await join(ports[0], "live"), await join(ports[1], "live")];
    await ofOld.channel.push("say", { text: "with the old secret" });
    await until(() => ofOld.heard.length > 0, "the old cluster has its message");

    await restart(1, meshSteps[1]);
    await expectGameGoesOn(game, log);
    await expectLiveMessage(ports[1], ports[0]);
    expect(ofNew.heard).not.toContain("with the old secret");
  });
});
