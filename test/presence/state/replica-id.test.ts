import { describe, expect, test } from "vitest";
import { isReplicaId, nameOf, replicaId } from "../../../src/presence/state/replica-id.js";
import { rid } from "./support.js";

describe("a replica id", () => {
  test("contains the name of the node, with any characters", () => {
    for (const name of ["n1", "n1@127.0.0.1", "a@b@c", "__proto__", "é"]) {
      expect([nameOf(rid(name)), isReplicaId(rid(name))]).toEqual([name, true]);
    }
  });

  test("is invalid without a time, a salt and a name", () => {
    const tooLong = rid("n".repeat(600));
    for (const bad of [1, null, "", "n1", "@n1", "x@n1", "000000001-@n1", "1-1@n", "000000001-1@", tooLong]) {
      expect(isReplicaId(bad)).toBe(false);
    }
  });

  test("of a later start is sorted after earlier ones", () => {
    const times = [0, 5, 36 ** 8 - 1, 36 ** 8, Date.UTC(2001, 1), Date.UTC(2030, 1)].sort((a, b) => a - b);
    const ids = times.map((time, at) => replicaId("n", time, at % 2 === 0 ? "z" : "a"));
    expect(ids.toSorted()).toEqual(ids);
  });
});
