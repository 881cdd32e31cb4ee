import { onTestFinished } from "vitest";
import { type MeshAdapter, mesh } from "../../../src/adapters/mesh/mesh.js";
import type { MeshOptions } from "../../../src/adapters/mesh/options.js";
import type { HealthPort } from "../../../src/cluster/health.js";
import { formatHostPort } from "../../../src/cluster/node-address.js";
import type { PubSubEvent } from "../../../src/cluster/pubsub-adapter.js";
import type { Clock } from "../../../src/shared/clock.js";
import type { LogFields, Logger } from "../../../src/shared/logger.js";
import { until } from "../wait.js";
import { systemParts, testSecret } from "./pubsub-engines.js";

/** A log line. */
export interface LogLine {
  readonly level: keyof Logger;
  readonly message: string;
  readonly fields: LogFields;
}

/** A logger that records its lines. */
export function keepingLogger(lines: LogLine[]): Logger {
  const at =
    (level: keyof Logger) =>
    (message: string, fields: LogFields = {}) =>
      void lines.push({ level, message, fields });
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

/** A mesh node that records its events and deliveries. */
export interface MeshNode {
  readonly name: string;
  readonly mesh: MeshAdapter;
  readonly lines: LogLine[];
  readonly events: PubSubEvent[];
  readonly deliveries: { readonly topic: string; readonly data: Uint8Array }[];
  /** `host:port` */
  readonly address: string;
  stat(name: string): number;
  /** Lines of warnings and errors, optionally those with a reason. */
  warnings(reason?: string): LogLine[];
  texts(topic: string): string[];
  say(topic: string, text: string): void;
  /** Starts the node again after a stop. */
  restart(): Promise<void>;
}

/** Starts a node on the loopback interface, and stops it after the test. */
export async function startNode(
  name: string,
  options: Partial<MeshOptions> = {},
  clock: Clock = systemParts.clock,
  health?: HealthPort,
): Promise<MeshNode> {
  const adapter = mesh({ secret: testSecret, ...options });
  const node: MeshNode = {
    name,
    mesh: adapter,
    lines: [],
    events: [],
    deliveries: [],
    get address() {
      if (adapter.address === undefined) throw new Error(`${name} does not listen`);
      return formatHostPort(adapter.address);
    },
    stat: (key) => adapter.stats()[key] ?? Number.NaN,
    warnings: (reason) =>
      node.lines.filter(
        ({ level, fields }) => /warn|error/.test(level) && (reason === undefined || fields.reason === reason),
      ),
    texts: (topic) =>
      node.deliveries.filter((one) => one.topic === topic).map(({ data }) => new TextDecoder().decode(data)),
    say: (topic, text) => adapter.publish(topic, new TextEncoder().encode(text)),
    restart: () =>
      adapter.start({
        nodeName: name,
        clock,
        health,
        random: systemParts.random,
        logger: keepingLogger(node.lines),
        deliver: (topic, data) => void node.deliveries.push({ topic, data }),
        changed: (event) => void node.events.push(event),
      }),
  };
  onTestFinished(() => adapter.stop());
  await node.restart();
  return node;
}

/** Waits until all nodes are linked with each other. */
export async function untilMeshed(nodes: readonly MeshNode[]): Promise<void> {
  await until(
    () => nodes.every(({ mesh: each }) => each.nodes().length === nodes.length - 1),
    `${nodes.length} nodes are linked`,
  );
}

/** Starts nodes that dial all earlier ones, and waits until all are linked. */
export async function startCluster(names: readonly string[], options: Partial<MeshOptions> = {}) {
  const nodes: MeshNode[] = [];
  for (const name of names) {
    const peers = [...(options.peers ?? []), ...nodes.map(({ address }) => address)];
    nodes.push(await startNode(name, { ...options, peers }));
  }
  await untilMeshed(nodes);
  return nodes;
}
