import fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Entry } from "../../../src/presence/state/entry.js";
import { TopicIndex } from "../../../src/presence/state/topic-index.js";
import { check } from "./support.js";

let clock = 0;

function entry(key: string, topic = "t"): Entry {
  clock += 1;
  return { topic, key, clock, ref: `r${clock}`, meta: {} };
}

function filled(keys: readonly string[]): TopicIndex {
  const index = new TopicIndex();
  for (const key of keys) index.add(entry(key));
  return index;
}

describe("the index of topics", () => {
  test("lists, finds and counts the entries that were added and not removed", () => {
    const step = fc.record({ key: fc.constantFrom("a", "b", "c", "__proto__"), remove: fc.boolean() });
    check(
      fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
        const index = new TopicIndex();
        const model = new Map<string, Entry[]>();
        for (const { key, remove } of steps) {
          const list = model.get(key) ?? [];
          const gone = remove ? list.pop() : undefined;
          const added = remove ? undefined : entry(key);
          if (gone !== undefined) index.remove(gone);
          if (added !== undefined) index.add(added);
          if (added !== undefined) list.push(added);
          model.set(key, list);
          if (list.length === 0) model.delete(key);
        }
        expect(new Map(index.list("t"))).toEqual(model);
        for (const [at, list] of model) expect(index.getByKey("t", at)).toEqual(list);
        const metas = [...model.values()].flat().length;
        expect(index.count("t")).toEqual({ keys: model.size, metas });
        expect(index.topicCount).toBe(metas === 0 ? 0 : 1);
      }),
    );
  });

  test("is empty for unknown topics and keys", () => {
    const index = filled(["a"]);
    expect(index.getByKey("t", "z")).toEqual([]);
    expect(index.getByKey("other", "a")).toEqual([]);
    expect(index.list("other").size).toBe(0);
    expect(index.count("other")).toEqual({ keys: 0, metas: 0 });
    expect(index.page("other", 5)).toMatchObject({ next: undefined, count: { keys: 0 } });
    index.remove(entry("a"));
    expect(index.count("t")).toEqual({ keys: 1, metas: 1 });
  });

  test("keeps the position of a key if its new entry is added before the old one is removed", () => {
    const index = new TopicIndex();
    const old = entry("a");
    for (const each of [old, entry("b"), entry("a")]) index.add(each);
    index.remove(old);
    expect([...index.keys("t")]).toEqual(["a", "b"]);
  });

  test("returns every key once, in order, with any page size", () => {
    const keys = Array.from({ length: 1_000 }, (_, i) => `k${i}`);
    const index = filled(keys);
    for (const limit of [1, 7, 1_000, 5_000]) {
      const seen: string[] = [];
      for (let after: string | undefined; ; ) {
        const page = index.page("t", limit, after);
        expect(page.entries.size).toBeLessThanOrEqual(limit);
        expect(page.count).toEqual({ keys: 1_000, metas: 1_000 });
        seen.push(...page.entries.keys());
        after = page.next;
        if (after === undefined) break;
      }
      expect(seen).toEqual([...keys].sort());
    }
  });

  test("includes changes since the first page in later pages", () => {
    const index = filled(["a", "c", "e"]);
    index.page("t", 1);
    index.add(entry("b"));
    for (const gone of index.getByKey("t", "c")) index.remove(gone);
    const page = index.page("t", 3);
    expect([[...page.entries.keys()], page.next]).toEqual([["a", "b", "e"], undefined]);
  });

  test("includes all keys that exist during the whole pagination", () => {
    const keys = Array.from({ length: 300 }, (_, i) => `k${i}`);
    const index = filled(keys);
    const seen: string[] = [];
    for (let after: string | undefined, round = 0; ; round++) {
      const page = index.page("t", 10, after);
      seen.push(...page.entries.keys());
      after = page.next;
      if (after === undefined) break;
      index.add(entry(`x${round}`));
      if (after !== undefined) for (const gone of index.getByKey("t", after)) index.remove(gone);
    }
    expect(seen.filter((key) => key.startsWith("k"))).toEqual([...keys].sort());
  });
});

test("takeChanges omits joins and leaves of the same ref, and topics without changes", () => {
  const index = new TopicIndex();
  const [gone, stays, other] = [entry("a"), entry("b"), entry("c", "__proto__")];
  for (const each of [gone, stays]) index.add(each);
  index.remove(gone);
  expect(index.takeChanges()).toEqual(new Map([["t", { joins: [stays], leaves: [] }]]));
  index.remove(stays);
  index.add({ ...stays });
  index.add(other);
  expect(index.takeChanges()).toEqual(new Map([["__proto__", { joins: [other], leaves: [] }]]));
  expect(index.takeChanges().size).toBe(0);
});
