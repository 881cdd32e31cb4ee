import { describe, expect, onTestFinished, test } from "vitest";
import { type BrokerChoice, brokerNeeds } from "../../../src/cli/engine.js";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import { type Fleet, startFleet } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, runSimurgh, simurgh } from "../../support/program.js";
import { joinRoom, type RoomClient } from "../../support/rooms/room-client.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const servers = { nats: requireServer("nats-server"), redis: requireServer("redis-server") };
const noBrokers = { NATS_URL: "", REDIS_URL: "" };

async function start(args: readonly string[], env: NodeJS.ProcessEnv = noBrokers): Promise<Fleet> {
  const all = ["--balancer", "embedded", "--nodes", "2", ...args];
  const fleet = await startFleet(all, "room-app.mjs", undefined, { ...noBrokers, ...env });
  onTestFinished(() => fleet.end());
  return fleet;
}

/** Joins one client on each of the two nodes. */
async function joinBoth({ port }: Fleet): Promise<readonly [RoomClient, RoomClient]> {
  const clients = [await joinRoom(port), await joinRoom(port)] as const;
  expect(clients.map(({ node }) => node).sort()).toEqual(["n1@127.0.0.1", "n2@127.0.0.1"]);
  return clients;
}

async function deliver(from: RoomClient, to: RoomClient, body: string): Promise<void> {
  await until(() => {
    from.shout(body);
    return to.received.includes(body);
  }, `${to.node} receives from ${from.node}`);
}

/** Tests of `simurgh up` with one kind of broker. Call it within `describe`. */
function fleetCases(choice: BrokerChoice, startBroker: () => Promise<Broker>): void {
  test("uses the broker in the environment, and does not log its password", async () => {
    const broker = await startBroker();
    onTestFinished(() => broker.end());
    const url = `${choice}://ada:lovelace@127.0.0.1:${broker.port}`;
    const fleet = await start(["--engine", choice], { [brokerNeeds[choice].variable]: url });
    await fleet.up.line("ready ");
    expect(await fleet.up.line("2 nodes of ")).toContain(
      `engine ${choice} at ${choice}://127.0.0.1:${broker.port},`,
    );
    const [one, other] = await joinBoth(fleet);
    await deliver(one, other, "hello");
    expect(fleet.up.stdout + fleet.up.stderr).not.toContain("lovelace");
  });
}

describe.skipIf(servers.nats.missing)("simurgh up --engine nats", () => {
  fleetCases("nats", () => startNats(servers.nats, "authorization { user: ada, password: lovelace }"));
});

describe.skipIf(servers.redis.missing)("simurgh up --engine redis", () => {
  const acl = "--user default off --user ada on >lovelace &* +@all".split(" ");
  fleetCases("redis", () => startRedis(servers.redis, acl));
});

describe.skipIf(servers.nats.missing)("simurgh node --engine nats", () => {
  test("nodes exchange messages", async () => {
    const broker = await startNats(servers.nats);
    onTestFinished(() => broker.end());
    const env = { NATS_URL: `127.0.0.1:${broker.port}` };
    const clients: RoomClient[] = [];
    for (const name of ["n1@127.0.0.1", "n2@127.0.0.1"]) {
      const node = simurgh(
        ["node", fixture("room-app.mjs"), "--engine", "nats", "--name", name, "--port", "0"],
        env,
      );
      onTestFinished(async () => {
        node.child.kill("SIGKILL");
        await node.ended;
      });
      const line = await node.line(`${name} listens at `);
      clients.push(await joinRoom(Number(line.split(":").at(-1))));
    }
    const [one, other] = clients;
    if (one === undefined || other === undefined) throw new Error("there are two");
    await deliver(one, other, "hello");
  });
});

describe.skipIf(servers.nats.missing)("a fleet with a failed broker", () => {
  test.each(["embedded", "haproxy"])("accepts new clients with the load balancer %s", async (balancer) => {
    const broker = await startNats(servers.nats);
    onTestFinished(() => broker.end());
    const fleet = await start(["--engine", "nats", "--balancer", balancer], {
      NATS_URL: `127.0.0.1:${broker.port}`,
    });
    await fleet.up.line("ready ");
    await broker.kill();
    await until(async () => (await fleet.nodes()).every(({ ready }) => !ready), "no node is ready");
    const isServed = async () => (await ask(fleet.port, "/page")).status === 200;
    // HAProxy checks the nodes once per second.
    await until(isServed, "the load balancer forwards requests");
    for (let at = 0; at < 10; at++) expect(await isServed()).toBe(true);
    expect((await joinRoom(fleet.port)).node).toMatch(/^n[12]@/);
    await broker.restart();
    await until(async () => (await fleet.nodes()).every(({ ready }) => ready), "all nodes are ready");
  });
});

describe.skipIf(servers.nats.missing)("fleets with one broker", () => {
  test("exchange messages if they have the same secret and --prefix", async () => {
    const broker = await startNats(servers.nats);
    onTestFinished(() => broker.end());
    const env = { NATS_URL: `127.0.0.1:${broker.port}`, SIMURGH_SECRET: "a secret that fleets share" };
    const one = ["--engine", "nats", "--nodes", "1"];
    const fleets = [
      await start([...one, "--prefix", "production"], env),
      await start(one, { ...env, SIMURGH_PREFIX: "production" }),
      await start([...one, "--prefix", "staging"], env),
      await start([...one, "--prefix", "production"], { ...env, SIMURGH_SECRET: "" }),
    ];
    for (const { up } of fleets) await up.line("ready ");
    const [first, second, ...others] = await Promise.all(fleets.map(({ port }) => joinRoom(port)));
    if (first === undefined || second === undefined) throw new Error("there are four");
    await deliver(first, second, "hello");
    await deliver(second, first, "hello");
    expect(others.map(({ received }) => received)).toEqual([[], []]);
  });
});

describe("the engine of a fleet", () => {
  // Concurrent, because each waits for the whole time limit.
  test.concurrent.each(["nats", "redis"] as const)(
    "%s without a broker: exit code 1 with the reason",
    async (choice) => {
      const url = `${choice}://127.0.0.1:${await freePort()}`;
      const args = ["up", fixture("room-app.mjs"), "--port", "0", "--balancer", "embedded"];
      const env = { ...noBrokers, [brokerNeeds[choice].variable]: url };
      const { code, stderr } = await runSimurgh([...args, "--engine", choice], env);
      expect(code).toBe(1);
      expect(stderr).toContain(`engine_unreachable: no ${choice} within 10000 ms`);
    },
  );
});
