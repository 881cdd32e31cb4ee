import type { PubSubAdapter, PubSubEvent, PubSubHost } from "../../../src/cluster/pubsub-adapter.js";

type Deliver = PubSubHost["deliver"];
type Changed = PubSubHost["changed"];

/** Faults to inject. Everything that is not set works normally. */
export interface AdapterFault {
  /** Replaces `deliver`. */
  readonly deliver?: (deliver: Deliver) => Deliver;
  /** Replaces `changed`. */
  readonly changed?: (changed: Changed) => (event: PubSubEvent) => void;
  /** Whether a subscription is passed to the engine. */
  readonly subscribes?: () => boolean;
  /** Whether a message is passed to the engine. */
  readonly publishes?: () => boolean;
  /** Replaces the list of nodes. */
  readonly nodes?: (nodes: readonly string[]) => readonly string[];
  /** Replaces the health of the engine. */
  readonly healthy?: (isHealthy: boolean) => boolean;
  /** Whether the stop is passed to the engine. */
  readonly stops?: () => boolean;
}

/** Wraps an engine to inject faults. */
export function faultyAdapter(inner: PubSubAdapter, fault: AdapterFault): PubSubAdapter {
  return {
    engine: inner.engine,
    get healthy() {
      return fault.healthy?.(inner.healthy) ?? inner.healthy;
    },
    start: (host) =>
      inner.start({
        ...host,
        deliver: fault.deliver?.(host.deliver) ?? host.deliver,
        changed: fault.changed?.(host.changed) ?? host.changed,
      }),
    stop: async () => {
      if (fault.stops?.() !== false) await inner.stop();
    },
    subscribe: (topic) => (fault.subscribes?.() === false ? undefined : inner.subscribe(topic)),
    unsubscribe: (topic) => inner.unsubscribe(topic),
    publish: (topic, data) => {
      if (fault.publishes?.() !== false) inner.publish(topic, data);
    },
    nodes: () => fault.nodes?.(inner.nodes()) ?? inner.nodes(),
    stats: () => inner.stats(),
  };
}

/** Returns true for every `period`-th call. */
export function oneIn(period: number): () => boolean {
  let calls = 0;
  return () => {
    calls += 1;
    return calls % period === 0;
  };
}
