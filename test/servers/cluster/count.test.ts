import { describe, expect, onTestFinished, test } from "vitest";
import { mesh } from "../../../src/adapters/mesh/mesh.js";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import { formatHostPort } from "../../../src/cluster/node-address.js";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { startNats, startRedis } from "../../support/brokers/brokers.js";
import { systemParts, testSecret } from "../../support/engines/pubsub-engines.js";
import { engineAt, startPostgresBroker } from "../../support/postgres/postgres-broker.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const servers = { nats: requireServer("nats-server"), redis: requireServer("redis-server") };

const nodes = 5;
/** The time limit of the test. It is long, for slow machines. */
const countMsMax = 240_000;
const perTurn = 50;

/** The number of messages of a test. `COUNT=1000000` sends more. */
const countOf = (byDefault: number): number => Number(process.env.COUNT ?? byDefault);

/** The maximum number of messages between the publishers and the slowest receiver. */
const aheadMax = 5_000;
const topics = ["room:count", "room:count/2", "room:*"];

/** A node that checks messages when they arrive. Storing a million messages would slow down the test. */
class Counter {
  readonly adapter: PubSubAdapter;
  readonly #next = new Map<string, number>();
  received = 0;
  wrong = 0;

  constructor(adapter: PubSubAdapter) {
    this.adapter = adapter;
  }

  start(node: number): Promise<void> {
    return this.adapter.start({
      ...systemParts,
      nodeName: `n${node}@count`,
      deliver: (topic, data) =>
        this.#check(topic, Buffer.from(data.buffer, data.byteOffset, data.byteLength)),
      changed: () => {},
    });
  }

  /** The numbers are consecutive for each topic of each publisher. */
  #check(topic: string, data: Buffer): void {
    const key = `${data[0]} ${topic}`;
    const expected = this.#next.get(key) ?? 0;
    if (data.readUInt32BE(1) !== expected) this.wrong += 1;
    this.#next.set(key, expected + 1);
    this.received += 1;
  }
}

/** Connects a node to an earlier one. */
type Connect = (adapter: PubSubAdapter, earlier: PubSubAdapter) => void;

async function startAll(create: () => PubSubAdapter, connect: Connect): Promise<Counter[]> {
  const counters: Counter[] = [];
  for (let node = 0; node < nodes; node++) {
    const counter = new Counter(create());
    onTestFinished(() => counter.adapter.stop());
    await counter.start(node);
    for (const { adapter } of counters) connect(counter.adapter, adapter);
    counters.push(counter);
  }
  await until(
    () => counters.every(({ adapter }) => adapter.nodes().length === nodes - 1),
    "the nodes are linked",
  );
  for (const { adapter } of counters) await Promise.all(topics.map((topic) => adapter.subscribe(topic)));
  return counters;
}

/** `messages`: those of each node. */
async function publishAll(counters: readonly Counter[], messages: number): Promise<void> {
  const slowest = () => Math.min(...counters.map(({ received }) => received / (nodes - 1)));
  for (let sent = 0; sent < messages; ) {
    await until(() => sent - slowest() < aheadMax, "the slowest node has received enough messages", 30_000);
    const turnEnd = Math.min(messages, sent + perTurn);
    for (; sent < turnEnd; sent++) {
      for (const [node, { adapter }] of counters.entries()) {
        const data = Buffer.alloc(64, node);
        data.writeUInt32BE(Math.floor(sent / topics.length), 1);
        adapter.publish(topics[sent % topics.length] ?? "", data);
      }
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Checks that each of five nodes receives all messages of the others once and in order. `total`: messages of all nodes. */
async function countMessages(
  total: number,
  create: () => PubSubAdapter,
  connect: Connect = () => {},
): Promise<void> {
  const messages = total / nodes;
  const counters = await startAll(create, connect);
  await publishAll(counters, messages);
  const expected = messages * (nodes - 1);
  await until(
    () => counters.every(({ received }) => received >= expected),
    `each node receives ${expected} messages`,
    30_000,
  );
  // A duplicate would arrive in this turn, because no other messages are pending.
  await new Promise((resolve) => setImmediate(resolve));
  expect(counters.map(({ received }) => received)).toEqual(Array(nodes).fill(expected));
  expect(counters.map(({ wrong }) => wrong)).toEqual(Array(nodes).fill(0));
}

describe("five nodes receive all messages, each once and in order", () => {
  const timeout = { timeout: countMsMax };

  test("with the mesh", timeout, async () => {
    const meshes = new Map<PubSubAdapter, ReturnType<typeof mesh>>();
    const create = () => {
      const adapter = mesh({ secret: testSecret });
      meshes.set(adapter, adapter);
      return adapter;
    };
    await countMessages(countOf(200_000), create, (adapter, earlier) => {
      const address = meshes.get(earlier)?.address;
      if (address !== undefined) meshes.get(adapter)?.connect(formatHostPort(address));
    });
  });

  test.skipIf(servers.nats.missing)("with NATS", timeout, async () => {
    const broker = await startNats(servers.nats);
    onTestFinished(() => broker.end());
    await countMessages(countOf(40_000), () => nats({ servers: `127.0.0.1:${broker.port}` }));
  });

  test.skipIf(requireServer("pg_ctlcluster").missing)("with PostgreSQL", timeout, async () => {
    const broker = await startPostgresBroker();
    onTestFinished(() => broker.end());
    await countMessages(countOf(40_000), () => engineAt(broker.port));
  });

  test.skipIf(servers.redis.missing)("with Redis", timeout, async () => {
    const broker = await startRedis(servers.redis);
    onTestFinished(() => broker.end());
    await countMessages(countOf(40_000), () => redis({ url: `redis://127.0.0.1:${broker.port}` }));
  });
});
