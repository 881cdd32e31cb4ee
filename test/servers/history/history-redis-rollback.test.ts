import { createClient } from "redis";
import { describe, expect, test } from "vitest";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import { withTopic } from "../../../src/history/position.js";
import { channel, socket } from "../../../src/index.js";
import { silentLogger } from "../../../src/system/logger.js";
import { type Broker, startRedis } from "../../support/brokers/brokers.js";
import { type Listening, useEndpoints } from "../../support/channels/endpoints.js";
import { useHistoryNodes } from "../../support/history/history-nodes.js";
import { ResumingClient } from "../../support/history/resuming-client.js";
import { freePort } from "../../support/http.js";
import { lastRelease, loadRelease, readStored } from "../../support/releases/releases.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const installed = requireServer("redis-server");
/** `SIMURGH_REDIS_SERVER` selects another program, such as `valkey-server`. */
const server = { ...installed, path: process.env.SIMURGH_REDIS_SERVER ?? installed.path };

const room = channel<{ new_msg: object }>()
  .history("new_msg")
  .join(() => {});
const sockets = { "/socket": socket().channel("room:*", room) };

const setups = {
  "with all commands": [],
  "without INFO and CONFIG": ["--rename-command", "INFO", "", "--rename-command", "CONFIG", ""],
};

describe.skipIf(server.missing)("a Redis that goes back in time", () => {
  const { startNodes, ends } = useHistoryNodes();
  const startEndpoint = useEndpoints();

  async function newBroker(config: readonly string[] = []): Promise<Broker> {
    const broker = await startRedis(server, ["--repl-diskless-sync-delay", "0", ...config]);
    ends.push(() => broker.end());
    return broker;
  }

  async function command({ port }: Broker, ...words: (string | Buffer)[]): Promise<unknown> {
    const admin = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
    return admin.sendCommand(words).finally(() => admin.destroy());
  }

  async function startNode(name: string, ...brokers: Broker[]): Promise<Listening> {
    const [node] = await startNodes([name], () =>
      redis({ url: brokers.map(({ port }) => `redis://127.0.0.1:${port}`) }),
    );
    if (node === undefined) throw new Error("there is one");
    return node;
  }

  /** Broadcasts a number, and returns the position after it. */
  async function say({ endpoint }: Listening, n: number): Promise<string> {
    endpoint.broadcast("room:1", "new_msg", { from: "app", n });
    const last = async () =>
      (await endpoint.history("room:1")).messages.find(({ payload }) => Object(payload).n === n);
    return (await until(last, `Redis has ${n}`)).position;
  }

  async function join({ port }: Listening, since = ""): Promise<ResumingClient> {
    const client = new ResumingClient("reader", port, "websocket", since);
    ends.push(() => client.end());
    await until(() => client.isJoined, "the client has joined");
    return client;
  }

  /** What a client has received when a number arrives. */
  async function heard(client: ResumingClient, n: number): Promise<unknown[]> {
    await until(() => client.numbersOf("app").includes(n), `the client has ${n}`);
    return client.received.map((one) => (one === "told" ? one : one.n));
  }

  async function restart(broker: Broker): Promise<void> {
    await broker.kill();
    await broker.restart();
    await until(() => command(broker, "DBSIZE"), "Redis has loaded its data");
  }

  async function lateReplicaOf(primary: Broker): Promise<Broker> {
    const replica = await newBroker();
    await command(replica, "REPLICAOF", "127.0.0.1", String(primary.port));
    await until(
      async () => String(await command(replica, "ROLE")).includes("connected"),
      "the replica has a copy",
    );
    await command(replica, "REPLICAOF", "NO", "ONE");
    return replica;
  }

  describe.each(Object.entries(setups))("%s", (_, config) => {
    test.each(["stay", "restart, too"])(
      "tells each client that was away, once, if the nodes %s",
      async (nodes) => {
        const broker = await newBroker(config);
        let node = await startNode("a", broker);
        const [beforeSnapshot, atSnapshot] = [await say(node, 1), await say(node, 2)];
        await command(broker, "SAVE");
        await say(node, 3);
        const lost = await say(node, 4);

        if (nodes !== "stay") await node.endpoint.stop();
        await restart(broker);
        if (nodes !== "stay") node = await startNode("b", broker);
        await say(node, 5);

        expect(await heard(await join(node, beforeSnapshot), 5)).toEqual(["told", 2, 5]);
        expect(await heard(await join(node, lost), 5)).toEqual(["told", 5]);
        expect(await heard(await join(node, "-50"), 5)).toEqual([1, 2, 5]);

        const client = await join(node, atSnapshot);
        expect(await heard(client, 5)).toEqual(["told", 5]);
        await client.reconnect();
        await say(node, 6);
        expect(await heard(client, 6)).toEqual(["told", 5, 6]);
      },
    );

    test("tells nobody when a deploy replaces the nodes", async () => {
      const broker = await newBroker(config);
      const old = await startNode("a", broker);
      const position = await say(old, 1);

      const young = await startNode("b", broker);
      await old.endpoint.stop();
      await say(young, 2);

      expect(await heard(await join(young, position), 2)).toEqual([2]);
    });
  });

  test("tells a client once in a topic that stays quiet", async () => {
    const broker = await newBroker();
    const node = await startNode("a", broker);
    const position = await say(node, 1);
    await command(broker, "SAVE");
    await restart(broker);

    const client = await join(node, position);
    await until(() => client.received.length > 0, "the client is told");
    await client.reconnect();
    await say(node, 2);

    expect(await heard(client, 2)).toEqual(["told", 2]);
  });

  test("tells connected clients after a failover to a late replica, and sends what others wrote there first", async () => {
    const primary = await newBroker();
    const writer = await startNode("a", primary);
    await say(writer, 1);
    const replica = await lateReplicaOf(primary);
    const client = await join(await startNode("b", primary, replica));
    await say(writer, 2);
    await heard(client, 2);
    await writer.endpoint.stop();

    await say(await startNode("c", replica), 3);
    await primary.kill();

    expect(await heard(client, 3)).toEqual([2, "told", 3]);
  });

  test("tells clients again if the replaced primary went on confirming messages", async () => {
    const primary = await newBroker();
    await say(await startNode("first", primary), 1);
    const replica = await lateReplicaOf(primary);
    const behind = await startNode("behind", primary, replica);
    const client = await join(await startNode("ahead", replica));

    // The clocks of node and server must agree that the next message is later than the failover.
    await until(
      async () => Number(await command(replica, "OBJECT", "IDLETIME", "simurgh:history.last")) >= 2,
      "time passes",
    );
    await say(behind, 2);
    await primary.kill();
    await say(behind, 3);

    expect(await heard(client, 3)).toEqual(["told", 3]);
  });

  test("tells clients of a failover that leaves the connections open", async () => {
    const broker = await newBroker();
    const node = await startNode("a", broker);
    const client = await join(node);
    await say(node, 1);

    // For a moment, the server is the replica of one that does not exist.
    const admin = await createClient({ url: `redis://127.0.0.1:${broker.port}` }).connect();
    ends.push(() => admin.destroy());
    const nobody = String(await freePort());
    await Promise.all([
      admin.sendCommand(["REPLICAOF", "127.0.0.1", nobody]),
      admin.sendCommand(["REPLICAOF", "NO", "ONE"]),
    ]);

    await until(() => client.received.includes("told"), "the client is told");
    await say(node, 2);
    expect(await heard(client, 2)).toEqual([1, "told", 2]);
  });

  test("leaves a node of the last release working beside the others", async () => {
    const broker = await newBroker();
    const release = await loadRelease(lastRelease);
    const oldRoom = release
      .channel<{ new_msg: object }>()
      .history("new_msg")
      .join(() => ({ node: "old" }));
    const endpoint = release.createEndpoint({
      sockets: { "/socket": release.socket().channel("room:*", oldRoom) },
      pubsub: release.redis({ url: `redis://127.0.0.1:${broker.port}` }),
      logger: silentLogger,
    });
    ends.push(() => endpoint.stop());
    const old = { endpoint, ...(await endpoint.listen({ port: 0, host: "127.0.0.1" })) };
    const young = await startNode("young", broker);
    const [oldClient, youngClient] = [await join(old), await join(young)];
    await say(old, 1);
    await heard(youngClient, 1);

    await command(broker, "SAVE");
    await restart(broker);
    await say(young, 2);
    await say(old, 3);

    expect(await heard(oldClient, 3)).toEqual([1, "told", 2, 3]);
    expect(await heard(youngClient, 3)).toEqual([1, "told", 2, 3]);
  });

  test("has not lost what release 0.2.0 stored, and tells its clients only after a restart", async () => {
    const broker = await newBroker();
    const stored: { positions: string[]; keys: Record<string, string> } = JSON.parse(
      readStored("0.2.0", "redis-history.json"),
    );
    for (const [key, dump] of Object.entries(stored.keys))
      await command(broker, "RESTORE", key, "0", Buffer.from(dump, "base64"));

    // The messages have the time at which they were stored.
    const history = { ttlMs: 100 * 365 * 86_400_000 };
    const pubsub = redis({ url: `redis://127.0.0.1:${broker.port}` });
    const { endpoint } = await startEndpoint({ sockets, pubsub, history });

    expect(await endpoint.history("room:1", stored.positions[0])).toMatchObject({
      recovered: true,
      messages: [
        { payload: Buffer.from([0, 255, 32]), position: withTopic(String(stored.positions[1]), "room:1") },
        { payload: { n: 3, text: "😀" }, position: withTopic(String(stored.positions[2]), "room:1") },
      ],
    });

    await command(broker, "SAVE");
    await restart(broker);
    expect(await endpoint.history("room:1", stored.positions[1])).toMatchObject({
      recovered: false,
      messages: [{ payload: { n: 3 } }],
    });
  });
});
