import type { PubSubAdapter, PubSubHost } from "../../../src/cluster/pubsub-adapter.js";
import { SimurghError } from "../../../src/shared/errors.js";
import type { PubSubEngineUnderTest } from "../contract/pubsub-env.js";
import { systemParts } from "./pubsub-engines.js";

/** A violation of the contract. */
export type MemoryFault =
  | "loses messages"
  | "duplicates messages"
  | "reorders messages"
  | "delivers to the publisher"
  | "ignores interest"
  | "resolves subscribe early"
  | "ignores unsubscribe"
  | "truncates messages"
  | "reuses its buffer"
  | "treats topics as patterns"
  | "has no limit"
  | "does not report stopped nodes"
  | "throws on the second stop"
  | "stays healthy";

const payloadBytesMax = 1_048_576;

interface Member {
  readonly host: PubSubHost;
  readonly topics: Set<string>;
}

/** Delivers messages between the nodes of one process. */
class Cluster {
  readonly members = new Set<Member>();
  readonly fault: MemoryFault | undefined;
  readonly #scratch = new Uint8Array(payloadBytesMax);
  #count = 0;
  readonly #delayed: (() => void)[] = [];

  constructor(fault: MemoryFault | undefined) {
    this.fault = fault;
  }

  publish(from: Member, topic: string, data: Uint8Array): void {
    for (const to of this.members) {
      if (to === from && this.fault !== "delivers to the publisher") continue;
      if (!this.#isInterested(to, topic)) continue;
      this.#count += 1;
      this.#deliver(to, topic, this.fault === "truncates messages" ? data.slice(0, 65_535) : data.slice());
    }
  }

  #isInterested(to: Member, topic: string): boolean {
    if (this.fault === "ignores interest" || to.topics.has(topic)) return true;
    return this.fault === "treats topics as patterns" && to.topics.has("*");
  }

  #deliver(to: Member, topic: string, data: Uint8Array): void {
    const deliver = () => to.host.deliver(topic, data);
    const isAffected = this.#count % 97 === 0;
    if (this.fault === "loses messages" && isAffected) return;
    if (this.fault === "duplicates messages" && isAffected) deliver();
    if (this.fault === "reorders messages" && this.#count % 97 >= 94) {
      // Delivers three messages in reverse order.
      this.#delayed.unshift(deliver);
      if (this.#delayed.length === 3) for (const late of this.#delayed.splice(0)) late();
      return;
    }
    if (this.fault === "reuses its buffer") {
      this.#scratch.set(data);
      to.host.deliver(topic, this.#scratch.subarray(0, data.length));
      return;
    }
    deliver();
  }
}

function createAdapter(cluster: Cluster): PubSubAdapter {
  let member: Member | undefined;
  let stops = 0;
  const others = () => [...cluster.members].filter((one) => one !== member);
  return {
    engine: "memory",
    async start(host) {
      member = { host, topics: new Set() };
      for (const { host: other } of cluster.members) {
        other.changed({ type: "node_up", node: host.nodeName });
        host.changed({ type: "node_up", node: other.nodeName });
      }
      cluster.members.add(member);
    },
    async stop() {
      stops += 1;
      if (stops > 1 && cluster.fault === "throws on the second stop") throw new Error("stopped twice");
      if (member === undefined) return;
      cluster.members.delete(member);
      const node = member.host.nodeName;
      for (const { host } of cluster.members) {
        if (cluster.fault !== "does not report stopped nodes")
          host.changed({ type: "node_down", node, reason: "left" });
      }
      member = undefined;
    },
    subscribe(topic) {
      const topics = member?.topics;
      if (cluster.fault !== "resolves subscribe early") topics?.add(topic);
      else setImmediate(() => topics?.add(topic));
      return undefined;
    },
    unsubscribe(topic) {
      if (cluster.fault !== "ignores unsubscribe") member?.topics.delete(topic);
    },
    publish(topic, data) {
      if (data.length > payloadBytesMax && cluster.fault !== "has no limit") {
        throw new SimurghError("payload_too_large", `${data.length} bytes`);
      }
      if (member !== undefined) cluster.publish(member, topic, data);
    },
    nodes: () => (member === undefined ? [] : others().map(({ host }) => host.nodeName)),
    get healthy() {
      return member !== undefined || (stops > 0 && cluster.fault === "stays healthy");
    },
    stats: () => ({ members: cluster.members.size }),
  };
}

/** An engine in memory, with an optional fault. */
export function memoryEngine(fault?: MemoryFault): PubSubEngineUnderTest {
  return {
    ...systemParts,
    engine: "memory",
    missing: {},
    payloadBytes: payloadBytesMax,
    payloadTooLargeBytes: payloadBytesMax + 1,
    createCluster: async () => {
      const cluster = new Cluster(fault);
      return {
        createAdapter: () => createAdapter(cluster),
        connect: async () => {},
        dispose: async () => {},
      };
    },
  };
}
