/** No right outlives the token that granted it: with real processes, and only by what clients see. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Channel } from "phoenix";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { connect } from "../../../src/client-node.js";
import { createPublisher } from "../../../src/publisher.js";
import { type Claims, jsonToken, offeredAs } from "../../support/auth/json-tokens.js";
import { outcome } from "../../support/clients/phoenix-clients.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { ask } from "../../support/http.js";
import { codeBlocks } from "../../support/manual/code-blocks.js";
import { fixture, startProgram } from "../../support/program.js";
import { Relay } from "../../support/relay.js";
import { lastRelease, loadReleasedProvider, moduleOf } from "../../support/releases/releases.js";
import { isThorough } from "../../support/rounds.js";
import { storesWithServers } from "../../support/stores/store-servers.js";
import { shakeHands } from "../../support/transports/handshake.js";
import { until } from "../../support/wait.js";

const KEY = "a-key-of-the-tests-that-has-enough-bytes";
const TARGET = "/socket/websocket?vsn=2.0.0";

function tokenOf(sub: string, claims: Claims = {}, lifetimeS = 600): string {
  const iat = Math.floor(Date.now() / 1_000);
  return jsonToken({ sub, iat, exp: iat + lifetimeS, jti: String(performance.now()), ...claims });
}

async function startNode(env: NodeJS.ProcessEnv = {}) {
  const program = startProgram(process.execPath, [fixture("rights-app.mjs")], env);
  async function kill(): Promise<void> {
    program.child.kill("SIGKILL");
    await program.ended;
  }
  onTestFinished(kill);

  const port = Number((await program.line("listens")).split(" ")[1]);
  return {
    port,
    kill,
    log: () => program.stdout + program.stderr,
    publisher: createPublisher({ url: `http://127.0.0.1:${port}/api`, key: KEY, retries: 0 }),
    async statusOf(token: string) {
      return (await shakeHands(port, TARGET, { headers: { "sec-websocket-protocol": offeredAs(token) } }))
        .status;
    },
  };
}

function connectTo(port: number, token: () => string | null) {
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token });
  onTestFinished(() => client.disconnect());
  return client;
}

describe("a demoted admin", () => {
  it("loses the role with the next automatic renewal, while a routine one keeps the connection", async () => {
    const { port } = await startNode();
    const token = vi.fn(() => tokenOf("ada", { role: "admin" }, 4));
    const chat = connectTo(port, token).channel("chat:lobby");
    await chat.join();

    await until(() => token.mock.calls.length >= 3, "two renewals");
    expect(await chat.push("who")).toEqual({ role: "admin", connect: 1 });

    token.mockImplementation(() => tokenOf("ada", { role: "guest" }));
    await until(async () => Object(await chat.push("who")).role === "guest", "the role of the new token");
    // The second run has only found that the assigns differ.
    expect(await chat.push("who")).toEqual({ role: "guest", connect: 3 });
  });

  it("loses the role at renewToken(), and the view at the sign-out", async () => {
    const { port } = await startNode({ TEST_ROOMS: "1" });
    let token: string | null = tokenOf("ada", { role: "admin" });
    const client = connectTo(port, () => token);
    const [chat, game] = [client.channel("chat:lobby"), client.channel("game:1")];
    await Promise.all([chat.join(), game.join()]);

    token = tokenOf("ada", { role: "guest" });
    void client.renewToken();
    expect(await chat.push("who")).toMatchObject({ role: "guest" });
    await until(() => Object(game.state).role === "guest", "the view of a guest");

    token = null;
    await client.renewToken();
    expect(game.state).toBeUndefined();
  });

  it("loses the role with the manual's example for phoenix.js", async () => {
    const { port } = await startNode();
    let role = "admin";
    vi.stubGlobal("fetch", async () => new Response(tokenOf("ada", { role })));
    vi.stubGlobal("WebSocket", WebSocket);
    onTestFinished(() => void vi.unstubAllGlobals());

    const example = codeBlocks("docs/protocol.md").find(({ text }) => text.includes("access_token"));
    const source = String(example?.text)
      .replace(
        '"phoenix"',
        JSON.stringify(join(process.cwd(), "node_modules/phoenix/priv/static/phoenix.mjs")),
      )
      .replace('"/socket"', `"ws://127.0.0.1:${port}/socket"`);
    const file = join(testFolder(), "example.mjs");
    writeFileSync(file, `${source}\nexport { channel, socket };\n`);

    const page: { channel: Channel; socket: { disconnect(): void }; renew(): Promise<void> } = await import(
      file
    );
    onTestFinished(() => page.socket.disconnect());
    const who = async () => (await outcome(page.channel.push("who", {}, 1_000)))[1];
    await expect.poll(who).toEqual({ role: "admin", connect: 1 });

    role = "guest";
    await page.renew();
    await expect.poll(who, { timeout: 10_000 }).toEqual({ role: "guest", connect: 3 });
  });
});

it.each([
  ["this one", "this one", "this one"],
  ["this one", lastRelease, lastRelease],
  ["this one", lastRelease, "this one"],
  ["this one", "this one", lastRelease],
  [lastRelease, "this one", "this one"],
  [lastRelease, lastRelease, "this one"],
  [lastRelease, "this one", lastRelease],
])(
  "client %s, from node %s to %s: a waiting push survives an unused claim, but not another role",
  async (ofClient, ...ofNodes) => {
    const ports: number[] = [];
    for (const ofNode of ofNodes)
      ports.push((await startNode({ RELEASE: moduleOf(ofNode), TEST_SAME_ASSIGNS: "1" })).port);
    const relay = await Relay.start(`127.0.0.1:${ports[0]}`);

    const release = ofClient === "this one" ? { connect } : await loadReleasedProvider(ofClient);
    let [ipaddr, role] = [0, "admin"];
    const token = () => tokenOf("ada", { role, ipaddr: ++ipaddr });
    const client = release.connect(`ws://${relay.address}/socket`, { token });
    onTestFinished(() => client.disconnect());
    const chat = client.channel("chat:lobby");
    await chat.join();

    async function pushOnTheWayTo(port: number | undefined): Promise<unknown> {
      const isLost = new Promise<void>((resolve) => client.onStatus(resolve));
      relay.target = `127.0.0.1:${port}`;
      relay.cut();
      await isLost;
      return chat.push("who").then(
        () => "ok",
        ({ reason }) => reason,
      );
    }

    expect(await pushOnTheWayTo(ports[1])).toBe("ok");
    role = "guest";
    expect(await pushOnTheWayTo(ports[0])).toBe("claims changed");
    expect(await chat.push("who")).toMatchObject({ role: "guest" });

    role = "owner";
    await client.renewToken();
    expect(await chat.push("who")).toMatchObject({ role: "owner" });
  },
);

it("a native client sends its token in the header Authorization", async () => {
  const { port, publisher } = await startNode();
  const headers = { authorization: `Bearer ${tokenOf("ada")}` };
  expect((await shakeHands(port, TARGET, { headers })).status).toBe(101);

  await publisher.revoke({ user: "ada" });
  expect((await shakeHands(port, TARGET, { headers })).status).toBe(401);
});

const inFiles = { name: "files", start: undefined };

/** The settings of a node with this store, and a relay that can cut it off. */
async function startStore({ name, start }: (typeof storesWithServers)[number] | typeof inFiles) {
  if (start === undefined) return { env: { TEST_STORE: name, TEST_ADDRESS: testFolder() }, relay: undefined };

  const server = await start();
  onTestFinished(() => server.end());
  const relay = await Relay.start(`127.0.0.1:${server.port}`);
  return { env: { TEST_STORE: name, TEST_ADDRESS: relay.address }, relay };
}

describe.each([inFiles, ...storesWithServers])("a revocation in $name", (store) => {
  it("survives a kill of the only node, with and without rooms", async () => {
    const { env } = await startStore(store);
    const [ada, omar, kim] = [tokenOf("ada"), tokenOf("omar"), tokenOf("kim")];

    // A node listens after 3 s even without the stored revocations, and isn't ready until it has them.
    async function startReady(ofNode: NodeJS.ProcessEnv) {
      const node = await startNode(ofNode);
      await until(async () => (await fetch(`http://127.0.0.1:${node.port}/ready`)).ok, "the node is ready");
      return node;
    }

    const first = await startReady(env);
    await first.publisher.revoke({ user: "ada" }, { wait: true });
    await first.kill();

    const second = await startReady({ ...env, TEST_ROOMS: "1" });
    expect(await Promise.all([ada, omar, kim].map(second.statusOf))).toEqual([401, 101, 101]);
    await second.publisher.revoke({ user: "omar" }, { wait: true });
    await second.kill();

    const third = await startReady(env);
    expect(await Promise.all([ada, omar, kim].map(third.statusOf))).toEqual([401, 401, 101]);
  });
});

describe.each(storesWithServers.filter(({ name }) => isThorough || name === "PostgreSQL"))(
  "while $name is silent",
  (store) => {
    it("a node without rooms starts and revokes, but admits no token until it has read the store", async () => {
      const { env, relay } = await startStore(store);
      const [ada, omar, kim] = [tokenOf("ada"), tokenOf("omar"), tokenOf("kim")];
      const first = await startNode(env);
      await first.publisher.revoke({ user: "ada" }, { wait: true });
      await first.kill();

      relay?.silence();
      const second = await startNode(env);
      await until(() => second.log().includes("stored revocations cannot be read"), "the warning");
      await second.publisher.revoke({ user: "omar" });
      expect(await Promise.all([ada, omar, kim].map(second.statusOf))).toEqual([503, 503, 503]);
      await expect(second.publisher.revoke({ user: "lee" }, { wait: true })).rejects.toMatchObject({
        code: "revocation_not_stored",
        status: 503,
      });

      relay?.heal();
      await until(() => second.log().includes("in sync with the store again"), "the store is back");
      expect(await second.statusOf(ada)).toBe(401);
      await second.kill();

      const third = await startNode(env);
      expect(await Promise.all([ada, omar, kim].map(third.statusOf))).toEqual([401, 401, 101]);
    });
  },
);

describe.each(storesWithServers.filter(({ name }) => name === "PostgreSQL"))("on $name alone", (store) => {
  it("nodes of the last release and this one share their revocations, which are no rooms", async () => {
    const env = { ...(await startStore(store)).env, TEST_ENGINE: "1", TEST_ROOMS: "1" };
    const [ada, omar] = [tokenOf("ada"), tokenOf("omar")];

    const old = await startNode({ ...env, RELEASE: moduleOf(lastRelease) });
    await old.publisher.revoke({ user: "ada" });

    const young = await startNode(env);
    await until(async () => (await young.statusOf(ada)) === 401, "the new node has the old one's revocation");
    await young.publisher.revoke({ user: "omar" }, { wait: true });
    await until(async () => (await old.statusOf(omar)) === 401, "the old node has the new one's revocation");

    for (const { port } of [old, young]) expect((await ask(port, "/rooms")).body).toBe("[]");
    await Promise.all([old.kill(), young.kill()]);

    const next = await startNode(env);
    expect(await Promise.all([ada, omar].map(next.statusOf))).toEqual([401, 401]);
    expect(old.log() + young.log()).not.toMatch(/ERROR|WARN(?!\s+handshake refused)/);
  });
});
