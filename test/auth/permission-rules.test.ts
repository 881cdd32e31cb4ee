import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  permissionFault as fault,
  type Permissions,
  permissionLimits,
  permissionsFor,
} from "../../src/auth/permissions.js";

function permitted(permissions: object, topic: string) {
  expect(fault(permissions)).toBeUndefined();
  return permissionsFor(topic, permissions as Permissions);
}

/** The permissions, the topic, and what they allow there. */
const grants: readonly (readonly [what: object, topic: string, may: string])[] = [
  [{}, "room:1", ""],
  // The empty object of PHP.
  [[], "room:1", ""],
  [{ "room:*": [] }, "room:1", ""],
  [{ "room:1": ["join"] }, "room:1", "join"],
  [{ "room:1": ["join"] }, "room:12", ""],
  [{ "room:1": ["join"] }, "room:", ""],
  [{ "room:*": ["join"] }, "room:", "join"],
  [{ "room:*": ["join"] }, "room:a:b", "join"],
  [{ "room:*": ["join"] }, "Room:1", ""],
  [{ "*": ["join"] }, "anything", "join"],
  [{ "room:*": ["*"] }, "room:1", "join presence push:msg push:typing_on"],
  [{ "room:*": ["push"] }, "room:1", "push:msg push:typing_on"],
  [{ "room:*": ["push:*"] }, "room:1", "push:msg push:typing_on"],
  [{ "room:*": ["push:typing*"] }, "room:1", "push:typing_on"],
  [{ "room:*": ["push:msg"] }, "room:1", "push:msg"],
  [{ "room:*": ["join"], "room:1": ["presence"], "*": ["push:msg"] }, "room:1", "join presence push:msg"],
  [{ "room:*": ["join"], "room:1": ["presence"] }, "room:2", "join"],
  [{ __proto__: null, constructor: ["join"] }, "constructor", "join"],
];

describe("permissions", () => {
  it.each(grants)("%j allow in the topic %s: %s", (permissions, topic, may) => {
    const { mayJoin, mayTrack, mayPush } = permitted(permissions, topic);
    const events = ["msg", "typing_on"].filter((event) => mayPush(event)).map((event) => `push:${event}`);
    expect([...(mayJoin ? ["join"] : []), ...(mayTrack ? ["presence"] : []), ...events].join(" ")).toBe(may);
  });

  it("do not come from inherited properties", () => {
    for (const topic of ["__proto__", "constructor", "toString"]) {
      const { mayJoin, mayPush } = permitted({}, topic);
      expect([mayJoin, mayPush("__proto__"), mayPush("constructor")]).toEqual([false, false, false]);
    }
  });

  it.each([
    [undefined],
    [null],
    ["room:*"],
    [["room:*"]],
    [{ "room:*": "join" }],
    [{ "room:*": { join: true } }],
    [{ "room:*": [1] }],
    [{ "room:*": ["Join"] }],
    [{ "room:*": ["push:"] }],
    [{ "room:*": ["push:a*b"] }],
    [{ "ro*m": ["join"] }],
    [{ "": ["join"] }],
    [{ ["x".repeat(permissionLimits.patternLengthMax + 1)]: ["join"] }],
    [{ "room:*": [`push:${"x".repeat(permissionLimits.patternLengthMax + 1)}`] }],
    [{ "room:*": Array.from({ length: permissionLimits.perTopicMax + 1 }, () => "join") }],
    [
      Object.fromEntries(
        Array.from({ length: permissionLimits.topicsMax + 1 }, (_, i) => [`t${i}`, ["join"]]),
      ),
    ],
  ])("are refused if one of them is invalid: %j", (permissions) => {
    expect(fault(permissions)).toMatch(/./);
  });

  it("are refused with an error that does not contain their text", () => {
    expect(fault({ ok: ["*"], "secret*x": ["*"] })).toBe("topic 2: `*` may only be the last character");
    expect(fault({ secret: ["secret"] })).not.toContain("secret");
  });

  it("are refused if a list is invalid", () => {
    const wrong = fc.anything().filter((list) => !Array.isArray(list));
    fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.constant(["join"])), wrong, (good, list) => {
        expect(fault({ ...good, room: list })).toMatch(/^topic \d+: /);
      }),
    );
  });

  it("cause no exception, with any value", () => {
    fc.assert(
      fc.property(fc.anything(), (value) => {
        const isValid = fault(value) === undefined;
        const { mayJoin, mayTrack } = permissionsFor("room:1", isValid ? (value as Permissions) : {});
        expect([mayJoin, mayTrack]).toEqual([false, false]);
      }),
    );
  });

  it("of two merged sets allow everything that either set allows", () => {
    const permission = fc.constantFrom("join", "push", "push:a", "push:a*", "presence", "*");
    const topics = fc.constantFrom("room:1", "room:*", "room:12", "*", "r*");
    const some = fc.dictionary(topics, fc.array(permission, { maxLength: 3 }));
    fc.assert(
      fc.property(some, some, fc.constantFrom("room:1", "room:12", "x"), (first, second, topic) => {
        const both: Record<string, string[]> = { ...first };
        for (const [pattern, list] of Object.entries(second))
          both[pattern] = [...(first[pattern] ?? []), ...list];
        const may = (permissions: object) => {
          const { mayJoin, mayTrack, mayPush } = permitted(permissions, topic);
          return [mayJoin, mayTrack, mayPush("a"), mayPush("ab"), mayPush("b")];
        };
        const [one, other] = [may(first), may(second)];
        expect(may(both)).toEqual(one.map((granted, i) => granted || other[i]));
      }),
    );
  });
});
