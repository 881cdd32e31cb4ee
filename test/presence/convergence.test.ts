import fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Entry } from "../../src/presence/state/entry.js";
import type { TrackerOptions } from "../../src/presence/tracker.js";
import { Cluster, type Fate } from "./cluster.js";
import { checkAsync } from "./state/support.js";

const names = ["a", "b", "c", "d"];

const step = fc.record({
  kind: fc.constantFrom(
    ...["track", "track", "track", "untrack", "update", "end", "pass", "pass", "pass"],
    ...["partition", "heal", "kill", "stop", "start", "freeze", "thaw", "node_down", "node_up"],
  ),
  who: fc.constantFrom(...names),
  owner: fc.nat(3),
  topic: fc.constantFrom("t", "u"),
  key: fc.constantFrom("k", "l", "__proto__"),
  pick: fc.nat(1_000),
});

type Step = typeof step extends fc.Arbitrary<infer S> ? S : never;

/** The share of lost messages, and the seed for all faults of the network. */
const networkFaults = fc.record({
  loss: fc.double({ min: 0, max: 0.5, noNaN: true }),
  seed: fc.nat(2 ** 31 - 1),
});

const quick: Partial<TrackerOptions> = { tickMs: 100, downPeriodMs: 600, lostPeriodMs: 150, flushMs: 5 };

/** The cluster under test, and the presences that each running node should have. */
class ClusterModel {
  readonly cluster: Cluster;
  readonly model = new Map<string, Map<string, Entry>>();
  readonly #faulty: Fate;
  #group = new Map<string, number>();

  constructor(options: Partial<TrackerOptions>, { loss, seed }: { loss: number; seed: number }) {
    this.cluster = new Cluster({ ...quick, ...options });
    let state = seed;
    const random = () => {
      state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
      return state / 0x80000000;
    };
    this.#faulty = (from, to) => {
      if (this.#group.get(from) !== this.#group.get(to) || random() < loss) return [];
      const copies = random() < 0.2 ? 2 : 1;
      return Array.from({ length: copies }, () => Math.floor(random() * random() * 60));
    };
    this.cluster.fate = this.#faulty;
  }

  async play(steps: readonly Step[]): Promise<void> {
    for (const name of names) await this.#start(name);
    for (const step of steps) await this.#run(step);
    this.#heal();
  }

  async #run({ kind, who, owner, topic, key, pick }: Step): Promise<void> {
    const { cluster } = this;
    const node = cluster.nodes.get(who);
    const place = JSON.stringify([owner, topic, key]);
    if (kind === "pass") cluster.pass(pick % 7 === 0 ? pick * 3 : pick % 150);
    else if (kind === "partition") this.#group = new Map(names.map((name, i) => [name, (pick >> i) & 1]));
    else if (kind === "heal") this.#group.clear();
    else if (node === undefined) {
      if (kind === "start") await this.#start(who);
    } else if (kind === "freeze") node.frozen = true;
    else if (kind === "thaw") cluster.thaw(who);
    else if (kind === "kill" || kind === "stop") {
      cluster[kind](who);
      this.model.delete(who);
    } else if (!node.frozen) this.#operate(kind, who, place, owner, topic, key);
    this.checkViews();
  }

  #operate(kind: string, who: string, place: string, owner: number, topic: string, key: string): void {
    const { cluster } = this;
    const mine = this.model.get(who) ?? new Map<string, Entry>();
    const { tracker } = cluster.node(who);
    const { own } = tracker;
    const before = mine.get(place);
    if (kind === (before === undefined ? "track" : "update")) {
      mine.set(place, own.add(topic, key, { n: 1 }, before));
    } else if (kind === "untrack" && before !== undefined) {
      own.remove(before);
      mine.delete(place);
    } else if (kind === "end") {
      for (const [each, entry] of mine) {
        if (JSON.parse(each)[0] !== owner) continue;
        own.remove(entry);
        mine.delete(each);
      }
    } else if (kind === "node_down" || kind === "node_up") cluster.report(who, kind, names[owner] ?? "a");
    tracker.settle();
  }

  /** Checks that each observer has all presences of its tracker, including the node's own. */
  checkViews(): void {
    for (const [name, node] of this.cluster.nodes) {
      expect(node.listed()).toEqual(node.seen);
      for (const { ref } of this.model.get(name)?.values() ?? []) expect(node.seen.has(ref)).toBe(true);
      const { topics } = node.tracker;
      for (const topic of ["t", "u"]) {
        const lists = [...topics.list(topic).values()];
        expect(topics.count(topic)).toEqual({ keys: lists.length, metas: lists.flat().length });
      }
    }
  }

  /** Ends all faults, and waits until the presences of stopped nodes are removed. */
  #heal(): void {
    this.cluster.fate = () => [1];
    for (const name of names) if (this.cluster.nodes.get(name)?.frozen) this.cluster.thaw(name);
    this.cluster.pass(2_000);
    this.checkViews();
  }

  live(): string[] {
    return [...this.model.values()].flatMap((mine) => [...mine.values()].map(({ ref }) => ref)).sort();
  }

  async #start(name: string): Promise<void> {
    this.model.set(name, new Map());
    await this.cluster.start(name);
  }
}

/** Runs random steps on a faulty network, ends the faults, and then checks the result. */
function afterRandomSteps(
  {
    runs,
    stepsMax = 100,
    options = {},
  }: { runs: number; stepsMax?: number; options?: Partial<TrackerOptions> },
  check: (model: ClusterModel) => void,
): Promise<void> {
  const steps = fc.array(step, { maxLength: stepsMax, size: "max" });
  const property = fc.asyncProperty(steps, networkFaults, async (played, faults) => {
    const model = new ClusterModel(options, faults);
    await model.play(played);
    check(model);
  });
  return checkAsync(property, runs);
}

describe("trackers after lost, repeated and reordered messages, partitions and restarts", () => {
  test.each<[string, Partial<TrackerOptions>]>([
    ["default sizes", {}],
    ["small messages", { messageBytesMax: 400 }],
    ["small messages and few kept removals", { messageBytesMax: 400, removalsMax: 2 }],
  ])("have the presences of all running nodes (%s)", (_name, options) =>
    afterRandomSteps({ runs: 60, options }, (model) => {
      const live = model.live();
      for (const node of model.cluster.nodes.values()) expect(node.refs()).toEqual(live);
    }),
  );

  test("have one replica for each other running node", () =>
    afterRandomSteps({ runs: 40 }, (model) => {
      model.cluster.pass(5_000);
      for (const { tracker } of model.cluster.nodes.values()) {
        expect(tracker.replicaCount).toBe(model.cluster.nodes.size - 1);
      }
    }));

  test("send only empty messages when they have the same presences", () =>
    afterRandomSteps({ runs: 40, stepsMax: 60 }, (model) => {
      const since = model.cluster.now + 1;
      model.cluster.pass(2_000);
      for (const node of model.cluster.nodes.values()) {
        expect(node.sent("request", since)).toEqual([]);
        const changes = node.sent("changes", since);
        expect(changes.length).toBeLessThanOrEqual(7);
        expect(changes.flatMap(({ entries, removed }) => [...entries, ...removed])).toEqual([]);
      }
    }));
});
