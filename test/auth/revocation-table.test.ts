import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Revocable,
  type RevocationEntry,
  RevocationTable,
  revocationEntry,
  type SocketNames,
} from "../../src/auth/revocation-table.js";

const NOW_S = 1_000;

const create = (entriesMax = 1_000) => new RevocationTable({ entriesMax, lifetimeMaxS: 500 });

function tableOf(entries: readonly RevocationEntry[], entriesMax?: number): RevocationTable {
  const table = create(entriesMax);
  for (const entry of entries) table.add(entry, NOW_S);
  table.fold();
  return table;
}

const token = (about: Partial<Revocable>): Revocable => ({
  subject: "ada",
  tokenId: "t1",
  issuedAtS: 900,
  fingerprint: "f1",
  ...about,
});

describe("a table of revocations", () => {
  it.each<[RevocationEntry, Partial<Revocable & SocketNames>, boolean]>([
    [{ key: "user:ada", issuedBeforeS: 901 }, {}, true],
    [{ key: "user:ada", issuedBeforeS: 900 }, {}, false],
    [{ key: "user:ada", issuedBeforeS: 901 }, { subject: "grace" }, false],
    [{ key: "user:ada", issuedBeforeS: 901 }, { issuedAtS: undefined }, true],
    [{ key: "user:undefined", issuedBeforeS: 901 }, { subject: undefined }, false],
    [{ key: "socket:user:ada", issuedBeforeS: 901 }, {}, true],
    [{ key: "socket:user:ada", issuedBeforeS: 900 }, {}, false],
    [{ key: "socket:ada", issuedBeforeS: 901 }, { id: undefined }, false],
    [{ key: "token:t1", issuedBeforeS: 800 }, {}, true],
    [{ key: "token:t1", issuedBeforeS: 901 }, { tokenId: "t2" }, false],
  ])("with %j revokes the token %j: %s", (entry, about, revoked) => {
    const table = tableOf([entry]);
    const names = { id: "user:ada", ...about };
    expect(table.revokes(token(about)) || table.revokesAs("socket", names.id, token(about))).toBe(revoked);
  });

  it("revokes no token while it is empty", () => {
    for (const issuedAtS of [undefined, Number.NaN, -1, 0, 900])
      expect(create().revokes(token({ issuedAtS }))).toBe(false);
  });

  it("revokes all tokens issued before a time", () => {
    const table = create();
    expect([table.addEveryone(900), table.addEveryone(900)]).toEqual([true, false]);
    expect(table.revokes(token({ issuedAtS: 899 }))).toBe(true);
    expect(table.revokes(token({ issuedAtS: 900 }))).toBe(false);
    for (const issuedAtS of [undefined, Number.NaN, -1])
      expect(table.revokes(token({ issuedAtS }))).toBe(true);
  });

  it("deletes an entry when all tokens that it revokes have expired", () => {
    const table = tableOf([{ key: "user:ada", issuedBeforeS: 901 }]);
    table.prune(1_400);
    expect(table.size).toBe(1);
    table.prune(1_401);
    expect([table.size, table.digest]).toEqual([0, create().digest]);
    expect(table.add({ key: "user:ada", issuedBeforeS: 901 }, 1_401)).toBe(false);
  });

  it("replaces its oldest entries at the limit with a revocation of all older tokens", () => {
    const entries = [901, 902, 902, 903, 904].map((issuedBeforeS, i) => ({
      key: `user:${i}`,
      issuedBeforeS,
    }));
    const table = tableOf(entries, 3);
    expect([table.size, table.everyoneBeforeS]).toEqual([2, 902]);
    for (const { key, issuedBeforeS } of entries)
      expect(table.revokes(token({ subject: key.slice(5), issuedAtS: issuedBeforeS - 1 }))).toBe(true);
    expect(table.revokes(token({ subject: "grace", issuedAtS: 902 }))).toBe(false);
  });

  it("still revokes a token by id after a revocation of all tokens, in any order", () => {
    const entry = revocationEntry("token", "t1", 901);
    const [first, last] = [tableOf([entry]), create()];
    first.addEveryone(950);
    last.addEveryone(950);
    last.add(entry, NOW_S);
    for (const table of [first, last]) expect(table.revokes(token({ issuedAtS: 955 }))).toBe(true);
    expect(first.digest).toEqual(last.digest);
  });

  it("changes times in the future to the current time", () => {
    const table = create();
    table.addEveryone(90_000);
    table.add({ key: "user:grace", issuedBeforeS: 95_000 }, 90_000);
    table.prune(NOW_S);
    expect(table.everyoneBeforeS).toBe(NOW_S);
    expect(table.revokes(token({ subject: "grace", issuedAtS: NOW_S }))).toBe(false);
  });
});

describe("revocations that nodes exchange", () => {
  const entry = fc.record({
    key: fc.constantFrom("user:a", "user:b", "user:c", "socket:a", "socket:b", "token:a", "token:b"),
    issuedBeforeS: fc.integer({ min: 900, max: 910 }),
  });
  const entries = fc.array(entry, { maxLength: 20 });

  it("have the same result in any order, also with duplicates", () => {
    fc.assert(
      fc.property(entries, entries, fc.integer({ min: 1, max: 8 }), (a, b, max) => {
        expect(tableOf([...b, ...a, ...b], max).digest).toEqual(tableOf([...a, ...b], max).digest);
      }),
    );
  });

  it("are never lost at the limit", () => {
    const shown = fc.record({
      subject: fc.constantFrom("a", "b", "c"),
      id: fc.constantFrom("a", "b", undefined),
      userId: fc.constantFrom("a", "b", undefined),
      fingerprint: fc.constant("f"),
      tokenId: fc.constantFrom("a", "b", undefined),
      issuedAtS: fc.option(fc.integer({ min: 890, max: 912 }), { nil: undefined }),
    });
    fc.assert(
      fc.property(entries, fc.integer({ min: 1, max: 8 }), shown, (received, max, revocable) => {
        // At the limit, a revocation by id can be replaced. Tokens that were issued after it are then valid again.
        const lasting = received.filter(
          ({ key, issuedBeforeS }) => !key.startsWith("token:") || (revocable.issuedAtS ?? 0) < issuedBeforeS,
        );
        const revokes = (table: RevocationTable) =>
          table.revokes(revocable) ||
          table.revokesAs("socket", revocable.id, revocable) ||
          table.revokesAs("user", revocable.userId, revocable);
        if (revokes(tableOf(lasting))) expect(revokes(tableOf(received, max))).toBe(true);
      }),
    );
  });
});
