import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Changes, noProgress, type Progress } from "../../../src/presence/state/message.js";
import { check, refsOf, TestState } from "./support.js";

const at = (clock: number, upTo = clock): Progress => ({ clock, upTo });

const changes = (of: TestState, since: Progress) => of.own.changesSince(since, 1_000_000);

/** The refs that have joined and left. */
function diffOf(state: TestState) {
  const { joins, leaves } = state.diff().get("t") ?? { joins: [], leaves: [] };
  return { joins: refsOf(joins), leaves: refsOf(leaves) };
}

describe("a node's own presences", () => {
  test("increase the clock by one with each addition, removal and update", () => {
    const a = new TestState("a");
    expect([a.add("x").clock, a.add("y").clock]).toEqual([2, 3]);
    a.remove("x");
    expect([a.own.clock, a.refs()]).toEqual([4, ["a3"]]);
    expect([a.replace("y").clock, a.refs()]).toEqual([5, ["a5"]]);
  });

  test("report an update as a join and a leave in one diff", () => {
    const a = new TestState("a");
    a.add("x");
    a.diff();
    a.replace("x");
    expect([a.refs(), diffOf(a)]).toEqual([["a3"], { joins: ["a3"], leaves: ["a2"] }]);
  });
});

describe("the copy of another node's presences", () => {
  const pair = () => [new TestState("a"), new TestState("b")] as const;

  test("gets additions, updates and removals", () => {
    const [a, b] = pair();
    a.add("x");
    a.add("y");
    b.pull(a);
    expect(diffOf(b)).toEqual({ joins: ["a2", "a3"], leaves: [] });
    a.remove("x");
    a.replace("y");
    b.pull(a);
    expect(diffOf(b)).toEqual({ joins: ["a5"], leaves: ["a2", "a3"] });
    expect(b.refs()).toEqual(["a5"]);
  });

  test("is behind until the first changes arrive, even if these are empty", () => {
    const [a, b] = pair();
    expect(b.copyOf(a).isBehind).toBe(true);
    b.pull(a);
    expect([b.copyOf(a).isBehind, b.copyOf(a).known]).toEqual([false, at(1)]);
  });

  test("waits for earlier changes that are missing", () => {
    const [a, b] = pair();
    a.add("x");
    const first = changes(a, noProgress);
    a.add("y");
    expect(b.merge(a, changes(a, at(2)))).toBe(false);
    expect([b.refs(), b.copyOf(a).isBehind]).toEqual([[], true]);
    b.merge(a, first);
    b.pull(a);
    expect([b.refs(), b.copyOf(a).isBehind]).toEqual([["a2", "a3"], false]);
  });

  test("does not restore removed entries when an old message arrives late", () => {
    const [a, b] = pair();
    a.add("x");
    const late = changes(a, noProgress);
    a.remove("x");
    b.pull(a);
    expect(b.merge(a, late)).toBe(false);
    expect(b.refs()).toEqual([]);
  });

  test("receives all entries if the removals are no longer kept", () => {
    const a = new TestState("a", 1);
    const b = new TestState("b");
    for (const key of ["u", "v", "w", "x", "y"]) a.add(key);
    b.pull(a);
    for (const key of ["u", "v", "w"]) a.remove(key);
    expect(changes(a, at(6))).toMatchObject({ after: noProgress, removed: [] });
    b.pull(a, 0);
    expect(b.refs()).toEqual(["a5", "a6"]);
  });

  test("can be cleared", () => {
    const [a, b] = pair();
    a.add("x");
    b.pull(a);
    b.diff();
    b.copyOf(a).clear();
    expect([b.refs(), diffOf(b)]).toEqual([[], { joins: [], leaves: ["a2"] }]);
  });
});

/** Local changes, and messages that are lost, repeated, reordered and split. */
const step = fc.record({
  kind: fc.constantFrom("add", "add", "remove", "replace", "broadcast", "request", "request", "repeat"),
  pick: fc.nat(1_000),
  bytes: fc.constantFrom(0, 800, 1_200, 100_000),
});

class History {
  readonly source: TestState;
  readonly copy = new TestState("b");
  /** The live refs by entry clock, after each local clock. The first one is 1. */
  readonly #live: ReadonlyMap<number, string>[] = [new Map(), new Map()];
  readonly #sent: Changes[] = [];
  #keys: string[] = [];
  #flushed = noProgress;

  constructor(removalsMax: number) {
    this.source = new TestState("a", removalsMax);
  }

  run({ kind, pick, bytes }: { kind: string; pick: number; bytes: number }): void {
    const key = this.#keys[pick % Math.max(1, this.#keys.length)];
    if (kind === "broadcast" || kind === "request") {
      const known = kind === "broadcast" ? this.#flushed : this.copy.copyOf(this.source).known;
      const sent = this.source.own.changesSince(known, bytes);
      if (kind === "broadcast") this.#flushed = sent.known;
      this.#sent.push(sent);
      if (pick % 3 > 0) this.#receive(sent);
    } else if (kind === "repeat") this.#receive(this.#sent[pick % Math.max(1, this.#sent.length)]);
    else this.#change(kind, key ?? "");
  }

  #change(kind: string, key: string): void {
    const live = new Map(this.#live.at(-1));
    const old = this.source.find(key);
    if (old !== undefined && kind !== "add") live.delete(old.clock);
    if (kind === "remove" && old !== undefined) {
      this.source.remove(key);
      this.#keys = this.#keys.filter((each) => each !== key);
    } else {
      const isNew = kind !== "replace" || old === undefined;
      const entry = isNew ? this.source.add(`k${this.source.own.clock}`) : this.source.replace(key);
      if (isNew) this.#keys.push(entry.key);
      live.set(entry.clock, entry.ref);
    }
    this.#live.push(live);
  }

  /** Checks that the copy contains exactly the entries that its progress includes. */
  #receive(changes: Changes | undefined): void {
    if (changes === undefined) return;
    this.copy.merge(this.source, changes);
    const { clock, upTo } = this.copy.copyOf(this.source).known;
    const expected = [...(this.#live[clock] ?? [])].filter(([each]) => each <= upTo).sort();
    const listed = [...this.copy.all.list("t").values()].flat();
    const found = listed.filter((each) => each.clock <= upTo).map((each) => [each.clock, each.ref]);
    expect(found.sort()).toEqual(expected);
  }
}

describe("a copy with lost, repeated, reordered and split messages", () => {
  test.each([10_000, 3, 1])(
    "matches its progress, and is complete after all messages have arrived (%i removals)",
    (removalsMax) => {
      check(
        fc.property(
          fc.array(step, { maxLength: 120, size: "max" }),
          fc.constantFrom(0, 1_000, 100_000),
          (steps, bytes) => {
            const history = new History(removalsMax);
            for (const each of steps) history.run(each);
            history.copy.pull(history.source, bytes);
            expect(history.copy.refs()).toEqual(history.source.refs());
          },
        ),
        500,
      );
    },
  );
});
