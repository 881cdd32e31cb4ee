import { describe, expect, it } from "vitest";
import { NodePresence, type PresenceContext } from "../../../src/presence/node-presence.js";
import type { PresenceSettings } from "../../../src/presence/settings.js";
import { oneIn } from "../../support/engines/faulty-adapter.js";
import { isThorough, slowTest } from "../../support/rounds.js";
import type { PresencePlan } from "../presence/plan.js";
import type { CreatePresence } from "../presence/presence-simulation.js";
import type { Scenario } from "../scenario.js";
import { simulate } from "../simulate.js";

/** The same object, with some of its methods replaced. */
function replacing<T extends object>(target: T, replaced: Partial<T>): T {
  return new Proxy(target, {
    get: (_target, name) => {
      const value: unknown = Reflect.get(Object.hasOwn(replaced, name) ? replaced : target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

interface Diff {
  readonly joins: object;
  readonly leaves: object;
}

/** Changes the diffs that are sent to clients. */
function faultyDiffs(change: () => (diff: Diff) => readonly Diff[]): CreatePresence {
  return (settings, context) => {
    const { pubsub } = context;
    const diffs = change();
    const localBroadcast: typeof pubsub.localBroadcast = (topic, event, payload) => {
      const sent = event === "presence_diff" ? diffs(payload as Diff) : [payload];
      for (const one of sent) pubsub.localBroadcast(topic, event, one);
    };
    return new NodePresence(settings, { ...context, pubsub: replacing(pubsub, { localBroadcast }) });
  };
}

/** Drops messages between trackers. */
function faultyMessages(passes: (topic: string, bytes: Uint8Array) => boolean): CreatePresence {
  return (settings, context) => {
    const { pubsub } = context;
    const broadcast: typeof pubsub.broadcast = (topic, event, payload, from) => {
      if (passes(topic, payload as Uint8Array)) pubsub.broadcast(topic, event, payload, from);
    };
    return new NodePresence(settings, { ...context, pubsub: replacing(pubsub, { broadcast }) });
  };
}

function faultyTracker(tracker: Partial<PresenceSettings["tracker"]>): CreatePresence {
  return (settings, context) =>
    new NodePresence({ ...settings, tracker: { ...settings.tracker, ...tracker } }, context);
}

function faultyNode(change: (node: NodePresence) => Partial<NodePresence>): CreatePresence {
  return (settings: PresenceSettings, context: PresenceContext) => {
    const node = new NodePresence(settings, context);
    return replacing(node, change(node));
  };
}

interface InjectedFault {
  readonly name: string;
  readonly create: CreatePresence;
  readonly finding: RegExp;
  readonly scenario?: Partial<Scenario>;
  readonly presence?: Partial<PresencePlan>;
}

const never = 100_000_000;
const kills: Partial<Scenario> = { faults: ["kill", "dark"], faultEveryMs: 3_000, faultPhaseMs: 20_000 };

const faults: readonly InjectedFault[] = [
  {
    name: "sends a join twice",
    create: faultyDiffs(() => {
      const now = oneIn(20);
      return (diff) => (now() ? [diff, { joins: diff.joins, leaves: {} }] : [diff]);
    }),
    finding: /a second join of/,
  },
  {
    name: "sends a leave twice",
    create: faultyDiffs(() => {
      const now = oneIn(20);
      return (diff) => (now() ? [diff, { joins: {}, leaves: diff.leaves }] : [diff]);
    }),
    finding: /a leave of .*, which had not joined/,
  },
  {
    name: "does not send a join",
    create: faultyDiffs(() => {
      const now = oneIn(10);
      return (diff) => (now() ? [] : [diff]);
    }),
    finding: /which had not joined|has \d+ presences|counts \d+ keys/,
  },
  {
    name: "sends an update as two diffs",
    create: faultyDiffs(() => ({ joins, leaves }) => [
      { joins, leaves: {} },
      { joins: {}, leaves },
    ]),
    finding: /replaces .*, which did not leave/,
  },
  {
    name: "does not request lost changes",
    create: faultyMessages((topic) => !/^phx_presence:presence:/.test(topic)),
    finding: /does not list|still lists|no agreement/,
    scenario: { faults: ["break", "partition"], faultEveryMs: 400 },
  },
  {
    name: "lists nodes that are down",
    create: faultyTracker({ downPeriodMs: never, lostPeriodMs: never }),
    finding: /which must be removed|other trackers, but received/,
    scenario: kills,
  },
  {
    name: "removes nodes that are not down",
    create: faultyTracker({ downPeriodMs: 0 }),
    finding: /does not list|no agreement/,
  },
  {
    name: "does not announce its shutdown",
    create: (settings, context) => {
      let leaving = false;
      const node = faultyMessages(() => !leaving)(settings, context);
      const stop = (): void => {
        leaving = true;
        node.stop();
      };
      return replacing(node, { stop });
    },
    finding: /which has shut down/,
    scenario: { faults: ["stop"], faultEveryMs: 8_000, faultPhaseMs: 24_000 },
    presence: { lostPeriodMs: 5_000, downPeriodMs: 6_000 },
  },
  {
    name: "omits presences from its list",
    create: faultyNode((node) => ({
      topics: replacing(node.topics, { list: (topic) => new Map([...node.topics.list(topic)].slice(1)) }),
    })),
    finding: /but lists others|does not list its own/,
  },
  {
    name: "ignores untrack",
    create: faultyNode(() => ({ untrack: () => {} })),
    finding: /still listed after it was untracked/,
  },
  {
    name: "returns a wrong count",
    create: faultyNode(({ topics }) => ({
      topics: replacing(topics, {
        count: (topic) => ({ ...topics.count(topic), keys: topics.count(topic).keys + 1 }),
      }),
    })),
    finding: /counts \d+ keys/,
  },
];

const scenario: Partial<Scenario> = { nodes: 3, dialAll: true, faults: [], faultPhaseMs: 5_000 };
const presence: Partial<PresencePlan> = {
  topic: { keysMax: Number.POSITIVE_INFINITY, windowMs: 250 },
  fetchMs: undefined,
  actionEveryMs: 40,
  tickMs: 200,
  downPeriodMs: 1_600,
  lostPeriodMs: 500,
};

const optionsOf = (fault: Pick<InjectedFault, "scenario" | "presence">) => ({
  seed: 11,
  scenario: { ...scenario, ...fault.scenario },
  presence: { ...presence, ...fault.presence },
});

describe("the simulator", () => {
  it.each(isThorough ? faults : faults.filter((fault) => fault.scenario === undefined))(
    "reports a violation if presence $name",
    async ({ create: createPresence, finding, ...own }) => {
      const result = await simulate({ ...optionsOf(own), createPresence });
      expect(result.violation).toMatch(finding);
    },
  );

  const scenarios = new Map(faults.map((one) => [JSON.stringify(one.scenario ?? {}), one]));
  slowTest.each([...scenarios])("reports no violation if presence has no fault (%s)", async (_, own) => {
    expect((await simulate(optionsOf(own))).violation).toBeUndefined();
  });
});
