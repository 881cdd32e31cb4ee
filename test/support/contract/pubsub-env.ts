import type { PubSubAdapter, PubSubEvent } from "../../../src/cluster/pubsub-adapter.js";
import type { Clock } from "../../../src/shared/clock.js";
import type { Logger } from "../../../src/shared/logger.js";
import type { Random } from "../../../src/shared/random.js";
import { type ContractCase, pause, waitUntil } from "./contract-case.js";

/**
 * several_nodes: nodes exchange messages. membership: the engine reports which nodes are reachable. payload_limit: the
 * engine refuses large messages.
 */
export type PubSubCapability = "several_nodes" | "membership" | "payload_limit";

/** A PubSub engine to test. */
export interface PubSubEngineUnderTest {
  readonly engine: string;
  /** Capabilities that the engine does not have, with the reason. */
  readonly missing: Partial<Record<PubSubCapability, string>>;
  /** A message of this size, in bytes, must be delivered. */
  readonly payloadBytes: number;
  /** A message of this size must be refused. Ignored if `payload_limit` is missing. */
  readonly payloadTooLargeBytes: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Prepares a new cluster. Nothing is started yet. */
  createCluster(): Promise<PubSubClusterUnderTest>;
}

/** A cluster of the engine. */
export interface PubSubClusterUnderTest {
  createAdapter(): PubSubAdapter;
  /** Called after each start. Connects the node with the earlier ones, if they do not find each other. */
  connect(adapter: PubSubAdapter, earlier: readonly PubSubAdapter[]): Promise<void>;
  dispose(): Promise<void>;
}

/** A message delivered to a node. */
export interface Delivery {
  readonly topic: string;
  readonly data: Uint8Array;
}

/** A node of the cluster. */
export interface PubSubNode {
  readonly name: string;
  readonly adapter: PubSubAdapter;
  readonly deliveries: readonly Delivery[];
  readonly events: readonly PubSubEvent[];
  subscribe(topic: string): Promise<void>;
  publish(topic: string, text: string): void;
  /** The texts delivered on `topic`. */
  received(topic: string): string[];
}

/** The environment of one case. */
export interface PubSubEnv {
  readonly engine: PubSubEngineUnderTest;
  /** Starts nodes and waits until all nodes of the cluster reach each other. */
  start<Name extends string>(...names: readonly Name[]): Promise<Readonly<Record<Name, PubSubNode>>>;
  until(condition: () => boolean, what: string): Promise<void>;
  nextTurn(): Promise<void>;
  dispose(): Promise<void>;
}

/** A requirement of PubSub engines. */
export type PubSubCase = ContractCase<PubSubEnv, PubSubCapability>;

const timeoutMs = 20_000;
const decoder = new TextDecoder();
const encoder = new TextEncoder();

async function startNode(
  name: string,
  adapter: PubSubAdapter,
  { clock, random, logger }: PubSubEngineUnderTest,
): Promise<PubSubNode> {
  const deliveries: Delivery[] = [];
  const events: PubSubEvent[] = [];
  await adapter.start({
    nodeName: name,
    clock,
    random,
    logger,
    deliver: (topic, data) => void deliveries.push({ topic, data }),
    changed: (event) => void events.push(event),
  });
  return {
    name,
    adapter,
    deliveries,
    events,
    subscribe: async (topic) => adapter.subscribe(topic),
    publish: (topic, text) => adapter.publish(topic, encoder.encode(text)),
    received: (topic) =>
      deliveries.filter((one) => one.topic === topic).map(({ data }) => decoder.decode(data)),
  };
}

/** Creates the environment of one case, with an empty cluster. */
export async function createPubSubEnv(engine: PubSubEngineUnderTest): Promise<PubSubEnv> {
  const { clock } = engine;
  const cluster = await engine.createCluster();
  const adapters: PubSubAdapter[] = [];
  const until = (condition: () => boolean, what: string) =>
    waitUntil(clock, timeoutMs, condition, () => what);

  const add = async (name: string): Promise<PubSubNode> => {
    const adapter = cluster.createAdapter();
    const earlier = [...adapters];
    adapters.push(adapter);
    const node = await startNode(name, adapter, engine);
    await cluster.connect(adapter, earlier);
    if (engine.missing.membership !== undefined) return node;
    const isComplete = () => adapters.every((one) => one.nodes().length === adapters.length - 1);
    await until(isComplete, `${adapters.length} nodes reach each other`);
    return node;
  };

  return {
    engine,
    until,
    nextTurn: () => pause(clock, 0),
    async start<Name extends string>(...names: readonly Name[]) {
      const nodes: Partial<Record<Name, PubSubNode>> = {};
      for (const name of names) nodes[name] = await add(name);
      // The loop has set every name.
      return nodes as Record<Name, PubSubNode>;
    },
    async dispose() {
      await Promise.all(adapters.map((adapter) => adapter.stop()));
      await cluster.dispose();
    },
  };
}
