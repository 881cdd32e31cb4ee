import fc from "fast-check";
import { Presence } from "phoenix";
import { describe, expect, test } from "vitest";
import { presenceDiff, presenceMeta, presenceState } from "../../src/channels/protocol/presence.js";
import type { TopicPolicy } from "../../src/presence/delivery.js";
import { Room } from "./room.js";
import { check, TestState } from "./state/support.js";

describe("presence payloads", () => {
  test("contain each meta with its refs", () => {
    const set = new TestState("a");
    const [first, second] = [set.add("k"), set.replace("k")];
    expect(presenceMeta({ ...first, meta: { at: 1 } })).toEqual({ at: 1, phx_ref: first.ref });
    expect(presenceMeta(second)).toEqual({ phx_ref: second.ref, phx_ref_prev: first.ref });
  });

  test("contain all metas by key", () => {
    const set = new TestState("a");
    const entries = [set.add("k"), set.add("l"), set.add("k", "other")];
    const [k, l, other] = entries.map(({ ref }) => ({ phx_ref: ref }));
    const state = JSON.parse(JSON.stringify(presenceState(set.all.list("t"))));
    expect(state).toEqual({ k: { metas: [k, other] }, l: { metas: [l] } });
    expect(presenceState(set.all.list("empty"))).toEqual({});
  });

  test("of a diff always have joins and leaves, with only the changed metas", () => {
    const set = new TestState("a");
    const [old, other] = [set.add("k"), set.add("k", "other")];
    const diff = presenceDiff({ joins: [other], leaves: [old] });
    expect(JSON.parse(JSON.stringify(diff))).toEqual({
      joins: { k: { metas: [{ phx_ref: other.ref }] } },
      leaves: { k: { metas: [{ phx_ref: old.ref }] } },
    });
    expect(JSON.stringify(presenceDiff({ joins: [], leaves: [] }))).toBe('{"joins":{},"leaves":{}}');
  });

  test("support names such as __proto__ as keys and in metas", () => {
    const set = new TestState("a");
    const meta = JSON.parse('{"__proto__":1}');
    const entry = { ...set.add("__proto__"), meta };
    const text = JSON.stringify(presenceState(new Map([["__proto__", [entry]]])));
    expect(text).toBe(`{"__proto__":{"metas":[{"__proto__":1,"phx_ref":"${entry.ref}"}]}}`);
  });
});

describe("the Presence of phoenix.js", () => {
  const step = fc.record({
    kind: fc.constantFrom("join", "join", "leave", "update", "enter"),
    key: fc.constantFrom("a", "b", "c", "__proto__", "constructor"),
    owner: fc.constantFrom("1", "2"),
    wait: fc.constantFrom(0, 0, 30, 60),
  });
  /** Returns a payload as the client decodes it. */
  const sent = (payload: object) => JSON.parse(JSON.stringify(payload));

  test.each<[string, Partial<TopicPolicy>]>([
    ["every diff", {}],
    ["a large topic", { keysMax: 3, windowMs: 50 }],
  ])("has the same presences as the server, whenever the client joins (%s)", (_name, policy) => {
    check(
      fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
        const room = new Room(policy);
        const clients: object[] = [];
        const deliver = () => {
          for (const { diff } of room.takeUpdates()) {
            if (diff === undefined) continue;
            const payload = sent(presenceDiff(diff));
            clients.forEach((client, i) => {
              clients[i] = Presence.syncDiff(client, structuredClone(payload));
            });
          }
        };
        const shown = () => sent(presenceState(room.delivery.stateFor("t").entries));
        for (const { kind, key, owner, wait } of steps) {
          room.pass(wait);
          deliver();
          if (kind === "enter") clients.push(Presence.syncState(Object.create(null), shown()));
          else room[kind](key, owner);
          deliver();
          // Clients have the same presences before the end, too.
          const [first] = clients;
          if (first !== undefined && wait > 0) expect(byRef(first)).toEqual(byRef(shown()));
        }
        room.pass(2_000);
        deliver();
        for (const client of clients) expect(byRef(client)).toEqual(byRef(shown()));
      }),
      100,
    );
  });
});

/** Returns the refs of each key in a presence state. */
function byRef(state: object): Map<string, string[]> {
  const entries: [string, { metas: { phx_ref: string }[] }][] = Object.entries(state);
  return new Map(entries.map(([key, { metas }]) => [key, metas.map((meta) => meta.phx_ref).sort()]));
}
