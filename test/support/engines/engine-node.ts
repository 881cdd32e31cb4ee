import { onTestFinished } from "vitest";
import type { PubSubAdapter, PubSubEvent } from "../../../src/cluster/pubsub-adapter.js";
import { keepingLogger, type LogLine } from "./mesh-node.js";
import { systemParts } from "./pubsub-engines.js";

/** A node with any engine. It records its events and deliveries. */
export interface EngineNode {
  readonly name: string;
  readonly adapter: PubSubAdapter;
  readonly lines: LogLine[];
  readonly events: PubSubEvent[];
  readonly happened: readonly string[];
  stat(name: string): number;
  texts(topic: string): string[];
  say(topic: string, text: string): void;
}

/** Starts a node, and stops it after the test. */
export async function startEngineNode(name: string, adapter: PubSubAdapter): Promise<EngineNode> {
  const deliveries: { readonly topic: string; readonly data: Uint8Array }[] = [];
  const node: EngineNode = {
    name,
    adapter,
    lines: [],
    events: [],
    get happened() {
      return node.events.map(({ type }) => type);
    },
    stat: (key) => adapter.stats()[key] ?? Number.NaN,
    texts: (topic) =>
      deliveries.filter((one) => one.topic === topic).map(({ data }) => new TextDecoder().decode(data)),
    say: (topic, text) => adapter.publish(topic, new TextEncoder().encode(text)),
  };
  onTestFinished(() => adapter.stop());
  await adapter.start({
    nodeName: name,
    clock: systemParts.clock,
    random: systemParts.random,
    logger: keepingLogger(node.lines),
    deliver: (topic, data) => void deliveries.push({ topic, data }),
    changed: (event) => void node.events.push(event),
  });
  return node;
}
