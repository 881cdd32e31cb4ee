import { describe, expect, it } from "vitest";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import type { AdapterFault } from "../../support/engines/faulty-adapter.js";
import { faultyAdapter, oneIn } from "../../support/engines/faulty-adapter.js";
import type { Scenario } from "../scenario.js";
import { simulate } from "../simulate.js";

type Message = Parameters<Parameters<NonNullable<AdapterFault["deliver"]>>[0]>;

function reordering(): AdapterFault {
  let delayed: Message | undefined;
  const now = oneIn(20);
  return {
    deliver: (deliver) => (topic, data) => {
      if (delayed === undefined && now()) {
        delayed = [topic, data];
        return;
      }
      deliver(topic, data);
      if (delayed !== undefined) deliver(...delayed);
      delayed = undefined;
    },
  };
}

/** Each fault, and the violation that the simulator must find. */
const faults: readonly (readonly [name: string, fault: () => AdapterFault, finding: RegExp])[] = [
  [
    "delivers a message twice",
    () => {
      const now = oneIn(30);
      return {
        deliver: (deliver) => (topic, data) => {
          deliver(topic, data);
          if (now()) deliver(topic, data);
        },
      };
    },
    /arrived twice/,
  ],
  ["delivers two messages in the wrong order", reordering, /arrived after|never reached/],
  [
    "does not send a message",
    () => {
      const now = oneIn(50);
      return { publishes: () => !now() };
    },
    /never reached/,
  ],
  [
    "does not deliver a message",
    () => {
      const now = oneIn(50);
      return { deliver: (deliver) => (topic, data) => (now() ? undefined : deliver(topic, data)) };
    },
    /never reached/,
  ],
  [
    "ignores a subscription",
    () => {
      const now = oneIn(4);
      return { subscribes: () => !now() };
    },
    /never reached/,
  ],
  [
    "reports a node twice",
    () => ({
      changed: (changed) => (event) => {
        changed(event);
        if (event.type === "node_up") changed(event);
      },
    }),
    /which was up/,
  ],
  [
    "reports node_down for a node that was not up",
    () => ({
      changed: (changed) => (event) => {
        if (event.type === "node_up") changed({ type: "node_down", node: event.node, reason: "test" });
        changed(event);
      },
    }),
    /which was not up/,
  ],
  ["lists fewer nodes than it reported", () => ({ nodes: (nodes) => nodes.slice(1) }), /nodes\(\) lists/],
  ["continues after stop", () => ({ stops: () => false }), /is stopped and has/],
  [
    "delivers a message that was not published",
    () => ({
      deliver: (deliver) => (topic, data) => deliver(`${topic}!`, data),
    }),
    /was never published/,
  ],
];

const scenario: Partial<Scenario> = { nodes: 3, faults: [], faultPhaseMs: 5_000 };

describe("the simulator", () => {
  it.each(faults)("reports a violation if the engine %s", async (_name, fault, finding) => {
    const run = () =>
      simulate({ seed: 11, scenario, wrapAdapter: (adapter) => faultyAdapter(adapter, fault()) });
    const result = await run();
    expect(result.violation).toMatch(finding);
    const again = await run();
    expect([again.violation, again.steps, again.hash]).toEqual([result.violation, result.steps, result.hash]);
  });

  it("reports a violation if the last node is never ready", async () => {
    const wrapAdapter = (adapter: PubSubAdapter) =>
      faultyAdapter(adapter, { healthy: () => adapter.nodes().length > 0 });
    const result = await simulate({ seed: 11, scenario, uneven: "last", wrapAdapter });
    expect(result.violation).toMatch("may be the last node, and is not ready");
  });

  it("reports no violation if the engine has no fault", async () => {
    const result = await simulate({ seed: 11, scenario });
    expect(result.violation).toBeUndefined();
  });
});
