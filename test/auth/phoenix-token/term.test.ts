import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeTerm, encodeTuple } from "../../../src/auth/phoenix-token/term.js";
import type { Json } from "../../../src/shared/json.js";
import { rounds } from "../../support/rounds.js";
import { expectedTerms, vectors } from "./vectors.js";

const fromHex = (hex: string) => Uint8Array.from(Buffer.from(hex, "hex"));
const decodeHex = (hex: string) => decodeTerm(fromHex(hex));

/** Terms that Erlang encodes differently before release 26, or that are decoded to another type. */
const encodedDifferently =
  /^(unsafe.*|big|yes|no|nothing|atom.*|module|.*list|nested|empty_tuple|tuple|atom_map|struct|odd_map)$/;

describe("terms encoded by Erlang", () => {
  it.each(Object.entries(vectors.terms))("are decoded: %s", (name, hex) => {
    expect(decodeHex(hex)).toEqual(expectedTerms[name]);
  });

  it.each(
    Object.entries(vectors.terms).filter(
      ([name]) => expectedTerms[name] !== undefined && !encodedDifferently.test(name),
    ),
  )("have the same bytes when they are encoded again: %s", (name, hex) => {
    const tuple = encodeTuple([expectedTerms[name] ?? null]);
    expect(Buffer.from(tuple).toString("hex")).toBe(`836801${hex.slice(2)}`);
  });
});

describe("terms that are not allowed in a token", () => {
  it.each(Object.entries(vectors.refused).filter(([name]) => name !== "same_name"))(
    "are refused: %s",
    (_name, hex) => {
      expect(decodeHex(hex)).toBeUndefined();
    },
  );
});

describe("invalid bytes of a term", () => {
  it.each([
    ["no bytes", ""],
    ["only a version", "83"],
    ["another version", "8261ff"],
    ["a truncated integer", "8362000001"],
    ["a truncated binary", "836d0000000561"],
    ["a binary of four billion bytes", "836dffffffff"],
    ["a list of four billion elements", "836cffffffff"],
    ["a tuple of four billion elements", "8369ffffffff"],
    ["a map of four billion pairs", "8374ffffffff"],
    ["a list without a tail", "836c000000016101"],
    ["a bignum of four billion digits", "836fffffffff00"],
    ["an atom with invalid UTF-8", "837702fffe"],
    ["an unknown tag", "83ff"],
    ["a term for the same Erlang node only", "837900000000"],
    ["a compressed term", vectors.compressedTerms.large ?? ""],
  ])("are refused: %s", (_what, hex) => {
    expect(decodeHex(hex)).toBeUndefined();
  });

  it("cause no exception", () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodeTerm(Uint8Array.from([131, ...bytes]));
      }),
      { numRuns: rounds(20_000) },
    );
    expect(decodeHex(`83${"6801".repeat(30_000)}6101`)).toBeUndefined();
  });

  it("are refused if a valid term is truncated at any byte", () => {
    for (const hex of Object.values(vectors.terms)) {
      for (let end = 0; end < Math.min(hex.length, 400); end += 2) {
        expect(decodeHex(hex.slice(0, end))).toBeUndefined();
      }
    }
  });
});

describe("any JSON value", () => {
  it("is equal after encoding and decoding", () => {
    fc.assert(
      fc.property(fc.jsonValue(), (json) => {
        // Without -0, which JSON does not have, and without the prototype of `json`.
        const data = JSON.parse(JSON.stringify(json)) as Json;
        expect(decodeTerm(encodeTuple([data]))).toEqual([data]);
      }),
      { numRuns: rounds(2_000) },
    );
  });

  it("is decoded to objects without a prototype", () => {
    const [record] = decodeTerm(encodeTuple([JSON.parse('{"__proto__":1}')])) as [object];
    expect(Object.entries(record)).toEqual([["__proto__", 1]]);
  });
});
