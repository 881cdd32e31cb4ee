/** What one user chooses must not act for another. `test/servers/auth/entrances.test.ts` has the rules of each entrance. */

import { channel, createEndpoint, memoryStore, mesh, socket } from "simurgh";
import { describe, expect, it } from "vitest";
import { silentLogger } from "../../src/system/logger.js";
import { application, describeHistoryOfUsers, linked, useTwoNodes } from "../support/auth/two-users.js";
import type { Listening } from "../support/channels/endpoints.js";
import { lastRelease, loadRelease } from "../support/releases/releases.js";

const secret = "a secret of at least 20 bytes";

// The last release takes it for a store on a server.
const store = { ...memoryStore(), name: "custom" };

async function startNode(api = { channel, createEndpoint, mesh, socket }, peerPort?: number) {
  const pubsub = api.mesh({ secret });
  const endpoint = api.createEndpoint({ sockets: application(api), pubsub, store, logger: silentLogger });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });

  if (peerPort !== undefined) pubsub.connect(`127.0.0.1:${peerPort}`);
  return { endpoint, port, meshPort: pubsub.address?.port };
}

const cluster = useTwoNodes(async () => {
  const first = await startNode();
  return [first, await startNode(undefined, first.meshPort)];
});
const { one, room, ends, enter, storedTexts, receivedTexts } = cluster;

describeHistoryOfUsers(cluster);

describe("during a deploy from the last release", () => {
  const ada = { user: "ada", name: "a1b2c3d4e5" };

  async function startMixed() {
    const old = await startNode(await loadRelease(lastRelease));
    const young = await startNode(undefined, old.meshPort);
    ends.push(() => Promise.all([old.endpoint.stop(), young.endpoint.stop()]));

    return linked([old, young] as const);
  }

  const send = async (node: Listening, event: string, n: number) =>
    (await enter(node, ada)).push(room(), event, { text: n }, `once:${ada.name}-${n}`);

  it.each(["say", "tell"])(
    "a push of %s counts once, in both directions, and after the deploy",
    async (event) => {
      const [old, young] = await startMixed();

      for (const node of [old, young]) await send(node, event, 1);
      for (const node of [young, old]) await send(node, event, 2);
      await send(old, event, 3);

      await old.endpoint.stop();
      await linked([young]);
      await send(young, event, 3);

      expect(await storedTexts(young)).toEqual([1, 2, 3]);
    },
  );

  it("a client does not get its own broadcastFrom from a node of the other release", async () => {
    const nodes = await startMixed();
    for (const [n, node] of nodes.entries()) await send(node, "tell", n + 1);

    for (const node of nodes) {
      expect(await receivedTexts(await enter(node, ada, room(), { since: "-50" }), node)).toEqual([]);
    }
  });

  it("clients of a new node can count from 1", async () => {
    const [old, young] = await startMixed();

    await (await enter(old, { user: "bob" })).push(room(), "say", { text: "of Bob" }, "once:1");
    await (await enter(young, { user: "ada" })).push(room(), "say", { text: "of Ada" }, "once:1");

    expect(await storedTexts(young)).toEqual(["of Bob", "of Ada"]);
  });
});

describe("Bob cannot speak for the server", () => {
  it.each([
    ...["phx_close", "phx_error", "phx_reply", "phx_position"].map((event) => [event, {}] as const),
    ...["presence_state", "presence_diff", "history", "disconnect"].map((event) => [event, {}] as const),
    ["send", { event: "phx_close" }] as const,
    ["send", { event: "status", topic: "phx_fleet:status" }] as const,
  ])("with a push of %s %j", async (event, payload) => {
    // The id of a socket is a topic too.
    const topic = "user:ada";
    const [ada, bob] = [
      await enter(one(), { user: "ada" }, topic),
      await enter(one(), { user: "bob" }, topic),
    ];

    expect(await bob.push(topic, event, payload, "once:1")).toMatchObject({ status: "error" });

    await receivedTexts(ada, one(), topic);
    expect(ada.messages(topic).map((message) => message.event)).toEqual(["say"]);
  });

  it("but onOther relays the events of the application", async () => {
    const [ada, bob] = [await enter(one(), { user: "ada", name: "a1" }), await enter(one(), { user: "bob" })];

    await bob.send(room(), "position", { text: "here" });

    expect(await ada.receive("position")).toMatchObject({ payload: { text: "here" } });
  });
});
