import fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  type ClientUpdate,
  type Delivery,
  metasShownMax,
  type TopicPolicy,
} from "../../src/presence/delivery.js";
import type { Count } from "../../src/presence/state/topic-index.js";
import { Room } from "./room.js";
import { check } from "./state/support.js";

const diff = (joins: string[], leaves: string[], count?: number) => ({ joins, leaves, count });

describe("a small topic", () => {
  test.each<[string, Partial<TopicPolicy>]>([
    ["without a limit", { keysMax: Number.POSITIVE_INFINITY }],
    ["below the limit", {}],
  ])("sends every diff immediately (%s)", (_name, policy) => {
    const room = new Room(policy).join("a").join("b").leave("a");
    expect(room.received()).toEqual([diff(["a"], []), diff(["b"], []), diff([], ["a"])]);
    expect(room.delivery.waiting).toBe(0);
    expect(room.state()).toEqual({ keys: ["b"], count: undefined });
  });
});

describe("a topic with more than keysMax metas", () => {
  const policy = { keysMax: 4, windowMs: 100 };
  const onlyCount = (keys: number) => ({ joins: undefined, leaves: undefined, count: keys });
  const metas = (keys: number) => ({ keys, metas: keys });
  const grown = () => {
    const room = new Room(policy).joinAll(["a", "b", "c", "d"]).join("e");
    expect(room.received()).toEqual([diff(["a", "b", "c", "d"], [])]);
    return room;
  };

  test("keeps the keys that clients have, and sends the count after windowMs", () => {
    const room = grown();
    expect(room.state()).toEqual({ keys: ["a", "b", "c", "d"], count: metas(4) });
    expect(room.pass(100).received()).toEqual([onlyCount(5)]);
    expect(room.join("f").received()).toEqual([]);
    expect(room.state()).toEqual({ keys: ["a", "b", "c", "d"], count: metas(5) });
    expect(room.pass(100).received()).toEqual([onlyCount(6)]);
  });

  test("sends keysMax keys if many clients join at the same time", () => {
    const room = new Room(policy).join("a");
    room.received();
    const keys = Array.from({ length: 2_000 }, (_, i) => `k${i}`);
    expect(room.joinAll(keys).received()).toEqual([]);
    expect(room.pass(100).received()).toEqual([diff(["k0", "k1", "k2"], [], 2_001)]);
    const { entries } = room.delivery.stateFor("t");
    expect(entries.size).toBe(4);
    // New clients share these entries, so that a join costs as little as in a small topic.
    expect(room.join("late").delivery.stateFor("t").entries).toBe(entries);
  });

  test("sends all presences again at half of the limit", () => {
    const room = grown().pass(100);
    room.received();
    expect(room.leave("a").leave("e").pass(100).received()).toEqual([diff([], ["a"], 3)]);
    expect(room.join("f").received()).toEqual([]);
    expect(room.leaveAll(["b", "c"]).pass(100).received()).toEqual([diff(["f"], ["b", "c"], 2)]);
    expect(room.state()).toEqual({ keys: ["d", "f"], count: undefined });
    expect(room.join("g").received()).toEqual([diff(["g"], [])]);
    expect(room.delivery.waiting).toBe(0);
  });

  test("sends at most metasShownMax metas of one key", () => {
    const room = new Room(policy);
    for (let i = 0; i < 500; i++) room.join("a", `o${i}`);
    room.pass(100);
    const { entries, count } = room.delivery.stateFor("t");
    expect([entries.get("a")?.length, count]).toEqual([metasShownMax, { keys: 1, metas: 500 }]);
  });
});

describe("a topic with a keysMax of 0", () => {
  const policy = { keysMax: 0, windowMs: 100 };
  const count = (keys: number) => ({ joins: undefined, leaves: undefined, count: keys });

  test("sends the count once per window", () => {
    const room = new Room(policy).join("a").join("b").join("b", "b2");
    expect(room.pass(100).received()).toEqual([count(2)]);
    expect(room.state()).toEqual({ keys: [], count: { keys: 2, metas: 3 } });
    expect(room.leave("a").leave("b").pass(100).received()).toEqual([count(1)]);
  });

  test("sends nothing if the count has not changed", () => {
    const room = new Room(policy).join("a").pass(100);
    room.received();
    expect(room.update("a").leave("a").join("b").pass(100).received()).toEqual([]);
    expect(room.leave("b").pass(100).received()).toEqual([count(0)]);
  });
});

/** A client that keeps the refs of each key like phoenix.js, and counts keys as in `docs/protocol.md`. */
class Client {
  readonly keys = new Map<string, Set<string>>();
  #unseen = 0;

  constructor({ entries, count }: ReturnType<Delivery["stateFor"]>) {
    for (const [key, list] of entries) this.keys.set(key, new Set(list.map(({ ref }) => ref)));
    this.#take(count);
  }

  get total(): number {
    return this.keys.size + this.#unseen;
  }

  /** The number of keys and all refs, as text. */
  get summary(): string {
    const refs = [...this.keys.values()].flatMap((of) => [...of]);
    return `${this.total}: ${refs.sort()}`;
  }

  /** Applies an update. Throws for a repeated join and for a leave without a join. */
  apply({ diff: changes, count }: ClientUpdate): void {
    for (const { key, ref } of changes?.joins ?? []) {
      const refs = this.keys.get(key) ?? new Set();
      if (refs.has(ref)) throw new Error(`${ref} joins again`);
      this.keys.set(key, refs.add(ref));
    }
    for (const { key, ref } of changes?.leaves ?? []) {
      if (!this.keys.get(key)?.delete(ref)) throw new Error(`${ref} leaves without a join`);
      if (this.keys.get(key)?.size === 0) this.keys.delete(key);
    }
    this.#take(count);
  }

  #take(count: Count | undefined): void {
    if (count !== undefined) this.#unseen = count.keys - this.keys.size;
  }
}

describe("the clients of a topic", () => {
  const names = ["a", "b", "c", "d", "e", "f", "g", "__proto__"];
  const step = fc.record({
    kind: fc.constantFrom("join", "join", "joinAll", "leave", "leaveAll", "update", "enter"),
    key: fc.constantFrom(...names),
    owner: fc.constantFrom("1", "2"),
    wait: fc.constantFrom(0, 0, 20, 60),
  });

  test.each<[string, Partial<TopicPolicy>]>([
    ["every change", { keysMax: Number.POSITIVE_INFINITY }],
    ["4 keys", { keysMax: 4, windowMs: 50 }],
    ["counts", { keysMax: 0, windowMs: 50 }],
  ])("always have the same keys and count, even if they join at different times (%s)", (_name, policy) => {
    check(
      fc.property(fc.array(step, { maxLength: 80, size: "max" }), (steps) => {
        const room = new Room(policy);
        const clients: Client[] = [];
        const enter = () => new Client(room.delivery.stateFor("t"));
        const deliver = () => {
          for (const change of room.takeUpdates()) for (const client of clients) client.apply(change);
          const newClient = enter();
          for (const client of clients) {
            expect(client.keys).toEqual(newClient.keys);
            expect(client.total).toBe(newClient.total);
          }
        };
        clients.push(enter());
        for (const { kind, key, owner, wait } of steps) {
          room.pass(wait);
          deliver();
          if (kind === "enter") clients.push(enter());
          else if (kind === "join") room.join(key, owner);
          else if (kind === "leave") room.leave(key, owner);
          else if (kind === "update") room.update(key, owner);
          else if (kind === "joinAll") room.joinAll(names, owner);
          else room.leaveAll(names, owner);
          deliver();
        }
        room.pass(1_000);
        deliver();
        const { keys: present } = room.set.all.count("t");
        for (const client of clients) expect(client.total).toBe(present);
        const shown = room.delivery.stateFor("t").entries.size;
        expect(shown).toBe(Math.min(policy.keysMax ?? present, present));
        expect(room.delivery.waiting).toBe(0);
      }),
      100,
    );
  });
});
