import { expect, onTestFinished, test } from "vitest";
import type { BrokerOptions } from "../../../src/adapters/shared/broker-options.js";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { SimurghError } from "../../../src/shared/errors.js";
import { type EngineNode, startEngineNode } from "../engines/engine-node.js";
import { systemParts } from "../engines/pubsub-engines.js";
import { controlTime } from "../fast-time.js";
import { freePort } from "../http.js";
import { until } from "../wait.js";
import type { Broker } from "./brokers.js";

/** A broker engine to test. */
export interface BrokerEngineUnderTest {
  startBroker(): Promise<Broker>;
  /** Starts a broker that requires the user `ada` and the password `lovelace`. */
  startLockedBroker(): Promise<Broker>;
  createAdapter(port: number, options?: BrokerOptions): PubSubAdapter;
  createAdapterWith(port: number, user: string, password: string): PubSubAdapter;
}

/** Sockets of this process. */
const openSockets = () => process.getActiveResourcesInfo().filter((one) => one === "TCPSocketWrap").length;

async function failure(work: Promise<unknown>): Promise<SimurghError> {
  const error = await work.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  if (error instanceof SimurghError) return error;
  throw new Error(`expected a SimurghError, got ${String(error)}`);
}

/** Defines the tests of a broker engine. Call it within `describe`. */
export function brokerCases(engine: BrokerEngineUnderTest): void {
  const startBroker = async (locked = false) => {
    const broker = await (locked ? engine.startLockedBroker() : engine.startBroker());
    onTestFinished(() => broker.end());
    return broker;
  };
  const startPair = async (broker: Broker, options?: BrokerOptions): Promise<[EngineNode, EngineNode]> => {
    const a = await startEngineNode("a@test", engine.createAdapter(broker.port, options));
    const b = await startEngineNode("b@test", engine.createAdapter(broker.port, options));
    await until(() => a.adapter.nodes().length + b.adapter.nodes().length === 2, "each node lists the other");
    return [a, b];
  };
  const sendAndReceive = async (from: EngineNode, to: EngineNode, topic: string, text: string) => {
    from.say(topic, text);
    await until(() => to.texts(topic).includes(text), `${to.name} receives ${text}`);
  };

  test("reconnects and subscribes again after the broker has restarted, without old messages", async () => {
    const broker = await startBroker();
    const [a, b] = await startPair(broker);
    await b.adapter.subscribe("room:old");
    await sendAndReceive(a, b, "room:old", "before");
    await broker.kill();
    await until(() => !a.adapter.healthy && !b.adapter.healthy, "both nodes have lost the broker");
    for (let i = 0; i < 50; i++) a.say("room:old", `lost ${i}`);
    await b.adapter.subscribe("room:new");
    b.adapter.unsubscribe("room:gone");
    expect([a.adapter.nodes(), a.stat("dropped_messages"), a.stat("link_up")]).toEqual([[], 50, 0]);
    await broker.restart();
    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are connected again");
    await sendAndReceive(a, b, "room:old", "after");
    await sendAndReceive(a, b, "room:new", "news");
    expect(b.texts("room:old")).toEqual(["before", "after"]);
    await until(
      () => a.adapter.nodes().length + b.adapter.nodes().length === 2,
      "each node lists the other again",
    );
    const expected = ["node_up", "engine_down", "node_down", "engine_up", "node_up"];
    expect([a.happened, b.happened]).toEqual([expected, expected]);
    expect([a.stat("links_lost"), a.stat("dropped_messages"), a.stat("queued_bytes") < 1_000_000]).toEqual([
      1,
      50,
      true,
    ]);
  });

  test("separates clusters with different secrets or prefixes", async () => {
    const { port } = await startBroker();
    const secret = "a secret of the first cluster";
    const start = (name: string, options: BrokerOptions) =>
      startEngineNode(name, engine.createAdapter(port, options));
    const [a, b] = [await start("a@test", { secret }), await start("b@test", { secret })];
    const others = [
      await start("c@test", { secret: "a secret of another cluster" }),
      await start("d@test", {}),
      await start("e@test", { secret, prefix: "staging" }),
    ];
    for (const node of [a, b, ...others]) await node.adapter.subscribe("room:1");
    await until(() => a.adapter.nodes().length + b.adapter.nodes().length === 2, "each node lists the other");
    for (const node of others) node.say("room:1", "from outside");
    await sendAndReceive(a, b, "room:1", "from inside");
    await sendAndReceive(b, a, "room:1", "from inside");
    expect([a, b].map((node) => node.texts("room:1"))).toEqual([["from inside"], ["from inside"]]);
    expect(others.map((node) => [node.adapter.nodes(), node.texts("room:1")])).toEqual(
      others.map(() => [[], []]),
    );
  });

  test("subscribes to 12,000 topics again after the broker has restarted", async () => {
    const broker = await startBroker();
    const [a, b] = await startPair(broker);
    const topics = Array.from({ length: 12_000 }, (_, i) => `room:${i}`);
    await Promise.all(topics.map((topic) => b.adapter.subscribe(topic)));
    await broker.kill();
    await until(() => !a.adapter.healthy && !b.adapter.healthy, "both nodes have lost the broker");
    await broker.restart();
    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are connected again", 40_000);
    for (const topic of topics) a.say(topic, "hello");
    await until(() => b.stat("messages_in") >= topics.length, "all messages arrive");
    expect([b.stat("messages_in"), b.stat("topics_local")]).toEqual([12_000, 12_000]);
    for (const topic of topics.slice(0, 20)) expect(b.texts(topic)).toEqual(["hello"]);
  });

  test("detects a frozen broker, limits the queue, and reconnects", async () => {
    const broker = await startBroker();
    const faster = controlTime();
    const limits = { messageBytesMax: 65_536, queueBytesMax: 1_048_576 };
    const [a, b] = await startPair(broker, { limits });
    await b.adapter.subscribe("room:frozen");
    broker.freeze();
    const bytes = new Uint8Array(60_000);
    for (let i = 0; i < 500; i++) a.adapter.publish("room:frozen", bytes);
    expect(a.stat("queued_bytes")).toBeLessThanOrEqual(limits.queueBytesMax);
    expect(a.stat("dropped_messages")).toBeGreaterThan(480);
    expect(a.lines.filter(({ message }) => message.includes("queue full"))).toHaveLength(1);
    const areBothDown = () => a.happened.includes("engine_down") && b.happened.includes("engine_down");
    await faster(10, () => until(areBothDown, "both nodes have lost the broker"));
    expect([a.adapter.healthy, a.stat("links_lost")]).toEqual([false, 1]);
    broker.thaw();
    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are connected again");
    await sendAndReceive(a, b, "room:frozen", "hello");
  });

  test("loses no messages when the broker is frozen for a short time", async () => {
    const broker = await startBroker();
    const [a, b] = await startPair(broker);
    await b.adapter.subscribe("room:pause");
    broker.freeze();
    const from = performance.now();
    let sent = 0;
    await until(() => {
      a.say("room:pause", `${sent++}`);
      return performance.now() - from > 700;
    }, "the broker was frozen for 700 ms");
    broker.thaw();
    await until(() => b.texts("room:pause").length === sent, "all messages arrive");
    expect(b.texts("room:pause")).toEqual(Array.from({ length: sent }, (_, i) => `${i}`));
    expect([a.happened, b.happened]).toEqual([["node_up"], ["node_up"]]);
  });

  test("rejects start without a broker, and closes its sockets", async () => {
    const port = await freePort();
    const sockets = openSockets();
    const adapter = engine.createAdapter(port, { timing: { startTimeoutMs: 300 } });
    const error = await failure(startEngineNode("a@test", adapter));
    expect(error.code).toBe("engine_unreachable");
    expect(error.message).toContain("ECONNREFUSED");
    expect([adapter.healthy, adapter.nodes()]).toEqual([false, []]);
    await until(() => openSockets() <= sockets, "the sockets of the engine are closed");
  });

  test("rejects start with a frozen broker, and closes its sockets", async () => {
    const broker = await startBroker();
    const sockets = openSockets();
    broker.freeze();
    const timing = { startTimeoutMs: 600, connectTimeoutMs: 200 };
    const error = await failure(startEngineNode("a@test", engine.createAdapter(broker.port, { timing })));
    expect(error.code).toBe("engine_unreachable");
    expect(error.message).toContain("no answer");
    await until(() => openSockets() <= sockets, "the sockets of the engine are closed");
  });

  test("waits for a broker that starts later", async () => {
    const broker = await startBroker();
    await broker.kill();
    const starting = startEngineNode("a@test", engine.createAdapter(broker.port));
    await broker.restart();
    const node = await starting;
    expect([node.adapter.healthy, node.happened]).toEqual([true, []]);
  });

  test("rejects start with wrong credentials at once", async () => {
    const broker = await startBroker(true);
    for (const [user, password] of [
      ["ada", "byron"],
      ["", ""],
    ] as const) {
      const adapter = engine.createAdapterWith(broker.port, user, password);
      const error = await failure(startEngineNode("a@test", adapter));
      expect(error.code).toBe("engine_refused");
      expect(error.message).not.toContain("byron");
    }
    const node = await startEngineNode("a@test", engine.createAdapterWith(broker.port, "ada", "lovelace"));
    expect(node.adapter.healthy).toBe(true);
  });

  test("stops within stopTimeoutMs while the broker is frozen", async () => {
    const broker = await startBroker();
    const [a] = await startPair(broker, { timing: { stopTimeoutMs: 200 } });
    broker.freeze();
    a.say("room:late", "x".repeat(100_000));
    // Without the timeout, this would wait for the broker.
    await a.adapter.stop();
    expect(a.adapter.healthy).toBe(false);
  });

  test("sends queued messages before it stops", async () => {
    const broker = await startBroker();
    const [a, b] = await startPair(broker);
    await b.adapter.subscribe("room:last");
    for (let i = 0; i < 1_000; i++) a.say("room:last", `${i}`);
    await a.adapter.stop();
    await until(() => b.texts("room:last").length === 1_000, "all messages arrive");
    await until(
      () => b.events.some((event) => event.type === "node_down" && event.reason === "left"),
      "the other node reports that it left",
    );
  });

  test("logs a duplicate node name once", async () => {
    const broker = await startBroker();
    const [a] = await startPair(broker, { timing: { announcePeriodMs: 50 } });
    await startEngineNode("a@test", engine.createAdapter(broker.port, { timing: { announcePeriodMs: 50 } }));
    await until(() => !a.adapter.healthy, "the first node is unhealthy");
    expect(a.lines.filter(({ level }) => level === "error")).toHaveLength(1);
  });

  test("can be started again, and then receives topics that were subscribed while it was stopped", async () => {
    const broker = await startBroker();
    const [a, b] = await startPair(broker);
    await b.adapter.stop();
    await b.adapter.subscribe("room:again");
    const deliveries: string[] = [];
    await b.adapter.start({
      nodeName: "b@test",
      ...systemParts,
      deliver: (_topic, data) => void deliveries.push(new TextDecoder().decode(data)),
      changed: () => {},
    });
    a.say("room:again", "hello");
    await until(() => deliveries.length > 0, "the message arrives");
    expect(deliveries).toEqual(["hello"]);
  });
}
