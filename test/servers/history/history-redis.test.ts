import { readFileSync } from "node:fs";
import { createClient } from "redis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import { channel, socket } from "../../../src/index.js";
import { turn } from "../../support/brokers/broker-node.js";
import { type Broker, startRedis } from "../../support/brokers/brokers.js";
import { startRedisCluster } from "../../support/brokers/redis-cluster.js";
import { useEndpoints } from "../../support/channels/endpoints.js";
import { startEngineNode } from "../../support/engines/engine-node.js";
import { useHistoryNodes } from "../../support/history/history-nodes.js";
import { ResumingClient } from "../../support/history/resuming-client.js";
import { Relay } from "../../support/relay.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const server = requireServer("redis-server");

describe.skipIf(server.missing)("a topic with history in Redis", () => {
  const { start, startBusy, ends } = useHistoryNodes();
  const startEndpoint = useEndpoints();
  let broker: Broker;
  let clusters = 0;
  beforeAll(async () => {
    // It cannot save to disk, but this has no effect before it tries.
    broker = await startRedis(server, ["--dir", "/proc", "--save", "3600 1"]);
  });
  afterAll(() => broker.end());

  const connectAdmin = async (port = broker.port) => {
    const admin = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
    ends.push(() => admin.destroy());
    return (command: string) => admin.sendCommand(command.split(" "));
  };
  /** The same prefix for the nodes of a test. */
  const createPubSub = (port = broker.port) => {
    const prefix = `h${++clusters}`;
    return () => redis({ url: `redis://127.0.0.1:${port}`, prefix });
  };

  test("loses no message when Redis closes the connections of nodes and clients change nodes", async () => {
    const { nodes, clients, untilAnswered, check } = await startBusy(createPubSub());
    const admin = await connectAdmin();
    for (const type of ["pubsub", "normal"]) {
      await admin(`CLIENT KILL TYPE ${type} SKIPME yes`);
      await untilAnswered();
      await clients[0]?.reconnect(nodes[type === "pubsub" ? 1 : 0]?.port);
    }
    expect(await check()).toEqual([]);
    expect(clients[0]?.received).toEqual(clients[1]?.received);
  });

  async function startBehindRelay() {
    const relay = await Relay.start(`127.0.0.1:${broker.port}`);
    const sockets = { "/socket": socket().channel("*", channel<{ said: object }>().history("said").join()) };
    const { endpoint } = await startEndpoint({ sockets, pubsub: redis({ url: `redis://${relay.address}` }) });
    return { relay, endpoint };
  }

  test("gives no old position during an outage, and asks Redis again afterwards", async () => {
    const { relay, endpoint } = await startBehindRelay();
    const readPosition = async () => (await endpoint.history("room:outage", "")).position;
    const unsubscribe = endpoint.subscribe("room:outage", () => {});
    const known = await readPosition();

    relay.silence();
    await expect(readPosition()).rejects.toMatchObject({ code: "history_timeout" });
    // The second read doesn't wait.
    await expect(Promise.race([readPosition(), turn()])).rejects.toMatchObject({ code: "history_timeout" });

    relay.heal();
    expect(await until(readPosition, "a read asks Redis again")).toBe(known);

    const admin = await connectAdmin();
    const isFollowed = async () => String(await admin("PUBSUB CHANNELS *room:outage*")) !== "";
    await readPosition();
    expect(await isFollowed()).toBe(true);
    unsubscribe();
    await until(async () => !(await isFollowed()), "the reads have released the topic");
  });

  test("rejects a read that still waits for Redis when the endpoint has stopped", async () => {
    const { relay, endpoint } = await startBehindRelay();
    relay.silence();

    const rejected = expect(endpoint.history("room:1", "")).rejects.toMatchObject({ code: "endpoint_state" });
    await endpoint.stop();

    await rejected;
  });

  test("reports missing messages to all clients after Redis lost its data, and keeps waiting pushes", async () => {
    const { untilAnswered, check } = await startBusy(createPubSub());
    await broker.kill();
    await broker.restart();
    await untilAnswered();
    expect(await check()).toEqual(["told", "told"]);
  });

  test("loses no message when Redis hands over to a replica", async () => {
    const atOnce = ["--repl-diskless-sync-delay", "0"];
    const [first, second] = [await startRedis(server, atOnce), await startRedis(server, atOnce)];
    ends.push(
      () => first.end(),
      () => second.end(),
    );
    const [primary, replica] = [await connectAdmin(first.port), await connectAdmin(second.port)];
    await replica(`REPLICAOF 127.0.0.1 ${first.port}`);
    const isCopied = async () => String(await replica("ROLE")).includes("connected");
    await until(isCopied, "the replica has a copy");
    const { clients, untilAnswered, check } = await startBusy(createPubSub(first.port));
    await primary("FAILOVER");
    const hasMoved = async () => /connected_clients:[5-9]/.test(String(await replica("INFO clients")));
    await until(hasMoved, "the nodes use the new primary");
    await untilAnswered();
    // The nodes cannot know that this failover has lost nothing.
    expect(await check()).toContain("told");
    expect(clients.map((client) => client.numbersOf("c0").length)).toEqual(
      clients.map(() => clients[0]?.answered.size),
    );
  });

  test.each([
    ["everything", "FLUSHALL", ["told"]],
    ["the last position of a topic", "DEL PREFIX.last", ["told"]],
    ["the ids of its pushes", "DEL PREFIX.ids", ["told"]],
    ["its messages", "DEL PREFIX", []],
  ])("delivers the next push after Redis has evicted %s, and repeats none", async (_, command, told) => {
    const { clients } = await start(createPubSub());
    const [a, b] = clients;
    if (a === undefined || b === undefined) throw new Error("there are two");
    const admin = await connectAdmin();
    const push = async (n: number) => {
      a.push();
      await until(
        () => a.answered.size === n && clients.every((one) => one.numbersOf("c0").includes(n)),
        `${n}`,
      );
    };
    await push(1);
    await push(2);
    await admin(command.replace("PREFIX", `h${clusters}:history:t:room:1`));
    await push(3);
    await push(4);
    const expected = [1, 2, ...told, 3, 4].map((one) => (one === "told" ? one : { from: "c0", n: one }));
    expect([a.received, b.received]).toEqual([expected, expected]);
  });

  test.each([
    ["has no memory", "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0"],
    ["cannot save to disk", "BGSAVE", "CONFIG SET stop-writes-on-bgsave-error no"],
  ])("rejects only the pushes while Redis %s", async (_, refuse, accept) => {
    const { nodes, clients } = await start(createPubSub());
    const [a] = clients;
    if (a === undefined) throw new Error("there are two");
    a.push();
    await until(() => a.answered.size === 1, "the first push is answered");
    const admin = await connectAdmin();
    await admin(refuse);
    ends.push(() => admin(accept));
    const isRefused = () =>
      admin("SET x 1").then(
        () => false,
        () => true,
      );
    await until(isRefused, "Redis refuses to write");
    const before = await admin("INFO stats");
    for (let count = 0; count < 20; count++) a.push();
    await until(() => a.refusals.length === 20, "all pushes are rejected");
    const newcomer = new ResumingClient("late", nodes[1]?.port ?? 0, "websocket", "-50");
    ends.push(() => newcomer.end());
    await until(() => newcomer.numbersOf("c0").length === 1, "a new client has joined and reads the history");
    const connections = (info: unknown) => /total_connections_received:\d+/.exec(String(info))?.[0];
    expect(connections(await admin("INFO stats"))).toBe(connections(before));
    await admin(accept);
    a.push();
    await until(() => clients.every((one) => one.numbersOf("c0").includes(22)), "the next push is delivered");
    expect(clients.map((one) => one.numbersOf("c0"))).toEqual([
      [1, 22],
      [1, 22],
    ]);
  });
});

describe.skipIf(server.missing)("a topic with history that an earlier release stored in Redis", () => {
  const { start, ends } = useHistoryNodes();

  test("has its messages and its positions", async () => {
    const broker = await startRedis(server);
    ends.push(() => broker.end());
    const admin = await createClient({ url: `redis://127.0.0.1:${broker.port}` }).connect();
    ends.push(() => admin.destroy());
    const [log, now] = ["simurgh:history:t:room:1", String(Date.now())];
    const data = (n: number) => `\0\0\x07new_msg${JSON.stringify({ from: "c0", n })}`;
    for (const [at, id] of ["c0-1/0", "c0-2/0"].entries()) {
      const entry = `e${at} e${at + 1} ${at + 1} ${id.length} ${id}${data(at + 1)}`;
      await admin.sendCommand([
        "XADD",
        log,
        `${at + 1}-1`,
        "at",
        now,
        "before",
        `${30 * at}`,
        "entry",
        entry,
      ]);
      await admin.sendCommand(["ZADD", `${log}.ids`, now, id]);
    }
    await admin.sendCommand(["HSET", `${log}.last`, "epoch", "e2", "offset", "2", "bytes", "60"]);
    const { nodes, clients } = await start(() => redis({ url: `redis://127.0.0.1:${broker.port}` }));
    const returning = new ResumingClient("returning", nodes[0]?.port ?? 0, "websocket", "e1-1");
    ends.push(() => returning.end());
    clients[1]?.push();
    const hasNew = (client?: ResumingClient) => client?.numbersOf("c1").includes(1);
    await until(() => hasNew(returning) && hasNew(clients[0]), "the new message arrives");
    await until(() => clients[1]?.waiting === 0, "the push is answered");
    expect(clients[1]?.answered).toEqual(new Set([1]));
    expect(returning.received).toEqual([
      { from: "c0", n: 2 },
      { from: "c1", n: 1 },
    ]);
    expect(clients[0]?.received).toEqual([{ from: "c1", n: 1 }]);
  });
});

describe.skipIf(server.missing)("a long history in Redis", () => {
  test("is read in parts, so that Redis serves others between them", async () => {
    const broker = await startRedis(server);
    onTestFinished(() => broker.end());
    const limits = { messages: 10_000 };
    const startStore = async (name: string) => {
      const { adapter } = await startEngineNode(name, redis({ url: `redis://127.0.0.1:${broker.port}` }));
      const store = await adapter.history?.({ deliver: () => {}, missed: () => {} }, limits);
      if (store === undefined) throw new Error("redis keeps history");
      onTestFinished(() => store.stop());
      return store;
    };
    const writer = await startStore("a");
    const ids = Array.from({ length: 4_000 }, (_, at) => `${at}`);
    await Promise.all(ids.map((id) => writer.append("room:1", { id, data: Buffer.from(id) })));
    const reader = await startStore("b");
    reader.open("room:1");
    await reader.resume("room:1");
    expect(reader.replay("room:1", "-10000").messages.map(({ id }) => id)).toEqual(ids);
  });
});

describe.skipIf(server.missing)("an endpoint with history", () => {
  const startEndpoint = useEndpoints();

  /** Starts an endpoint with history on a Redis server. */
  const startOn = ({ port }: Broker) => {
    const room = channel<{ said: object }>().history("said");
    const sockets = {
      "/socket": socket().channel(
        "room:*",
        room.join(() => {}),
      ),
    };
    return startEndpoint({ sockets, pubsub: redis({ url: `redis://app:secret@127.0.0.1:${port}` }) });
  };
  const startWithUser = async (rules: string) => {
    const own = await startRedis(server, `--user app on >secret ${rules}`.split(" "));
    onTestFinished(() => own.end());
    return startOn(own);
  };

  test.each([
    ["allkeys-lru", ["redis can evict the history of topics, clients are told"]],
    ["noeviction", []],
  ])("warns if Redis evicts messages: %s", async (policy, expected) => {
    const own = await startRedis(server, ["--maxmemory-policy", policy]);
    onTestFinished(() => own.end());
    const node = await startEngineNode("a", redis({ url: `redis://127.0.0.1:${own.port}` }));
    const store = await node.adapter.history?.({ deliver: () => {}, missed: () => {} });
    onTestFinished(() => store?.stop());
    store?.open("room:1");
    await store?.resume("room:1");
    expect(node.lines.map(({ message }) => message)).toEqual(expected);
  });

  test("starts only with the documented Redis permissions", async () => {
    const rules = readFileSync("docs/redis.md", "utf8").match(/ACL SETUSER app on >… ([^`]+)/)?.[1] ?? "";
    const withHistory = readFileSync("docs/redis.md", "utf8").match(/`(~simurgh[^`]+)`/)?.[1];
    const { endpoint } = await startWithUser(`${rules} ${withHistory}`);
    endpoint.broadcast("room:1", "said", { n: 1 });
    await until(async () => (await endpoint.history("room:1")).messages.length === 1, "the message is kept");
    await expect(startWithUser(rules)).rejects.toMatchObject({ code: "engine_refused" });
  });
});

describe.skipIf(server.missing)("a topic with history on a Redis Cluster", () => {
  const { startBusy } = useHistoryNodes();

  test("loses no message when a server fails", async () => {
    const brokers = await startRedisCluster(server, 3);
    const url = brokers.map(({ port }) => `redis://127.0.0.1:${port}`);
    const { untilAnswered, check } = await startBusy(() => redis({ url }));
    await brokers[0]?.kill();
    await untilAnswered();
    expect(await check()).toEqual([]);
  });
});
