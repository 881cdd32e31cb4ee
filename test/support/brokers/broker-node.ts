import { BrokerEngine } from "../../../src/adapters/broker/engine.js";
import { type BrokerOptions, resolveBrokerOptions } from "../../../src/adapters/shared/broker-options.js";
import type { PubSubEvent } from "../../../src/cluster/pubsub-adapter.js";
import { keepingLogger, type LogLine } from "../engines/mesh-node.js";
import { FakeClock } from "../fake-clock.js";
import { FakeDriver } from "./fake-broker.js";

/** Runs pending promises and the rest of this turn. */
export const turn = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));

/** A broker engine with a fake broker and a fake clock. */
export function brokerNode(options: BrokerOptions = {}) {
  const driver = new FakeDriver();
  const clock = new FakeClock();
  const engine = new BrokerEngine(driver, resolveBrokerOptions(options));
  const lines: LogLine[] = [];
  const events: PubSubEvent[] = [];
  const deliveries: { readonly topic: string; readonly text: string; readonly isCopy?: true }[] = [];
  const node = {
    driver,
    clock,
    engine,
    lines,
    events,
    deliveries,
    eventNames: () => events.map((event) => ("node" in event ? `${event.type} ${event.node}` : event.type)),
    stat: (name: string) => engine.stats()[name],
    advance: async (byMs: number) => {
      await turn();
      await clock.advance(byMs, turn);
    },
    start: () =>
      engine.start({
        nodeName: "n1",
        clock,
        random: { fraction: () => 1, bytes: (length) => new Uint8Array(length) },
        logger: keepingLogger(lines),
        deliver: (topic, data, isCopy) =>
          void deliveries.push({
            topic,
            text: new TextDecoder().decode(data),
            ...(isCopy?.() && { isCopy: true }),
          }),
        changed: (event) => void events.push(event),
      }),
    async started() {
      await node.start();
      return node;
    },
    /** Delivers the announcement of another node. */
    announce(kind: string, name: string, incarnation = "i1") {
      driver.last.deliver("simurgh.n", Buffer.from(JSON.stringify({ kind, node: name, incarnation })));
    },
    /** The kinds of the announcements of this node. */
    announced: () =>
      driver.last.published.flatMap(({ name, data }) =>
        name === "simurgh.n" ? JSON.parse(Buffer.from(data).toString()).kind : [],
      ),
  };
  return node;
}
