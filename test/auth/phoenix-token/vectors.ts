import { readFileSync } from "node:fs";
import {
  createPhoenixToken,
  type PhoenixTokenOptions,
} from "../../../src/auth/phoenix-token/phoenix-token.js";
import type { Json } from "../../../src/shared/json.js";

/** Terms and tokens that `vectors.exs` created with Elixir. Terms are in hex. */
export const vectors: Readonly<
  Record<"terms" | "compressedTerms" | "refused" | "signed" | "foreign", Readonly<Record<string, string>>>
> = JSON.parse(readFileSync(new URL("vectors.json", import.meta.url), "utf8"));

/** The decoded terms of the vectors. Terms with `undefined` are refused. */
export const expectedTerms: Readonly<Record<string, Json | undefined>> = {
  zero: 0,
  byte: 255,
  int: 256,
  int32_max: 2 ** 31 - 1,
  int32_min: -(2 ** 31),
  minus_one: -1,
  beyond_int32: 2 ** 31,
  below_int32: -(2 ** 31) - 1,
  safe_max: Number.MAX_SAFE_INTEGER,
  unsafe: String(2n ** 53n),
  unsafe_negative: String(-(2n ** 53n) - 1n),
  big: String(2n ** 200n + 1n),
  large_big: undefined,
  large_big_negative: undefined,
  float: 1.5,
  float_tiny: 5e-324,
  float_big: -Number.MAX_VALUE,
  string: "hełło",
  empty_string: "",
  nul_string: "\0",
  bom_string: "\uFEFFx",
  bytes: undefined,
  yes: true,
  no: false,
  nothing: null,
  atom: "admin",
  atom_utf8: "zażółć",
  module: "Elixir.Foo.Bar",
  empty_list: [],
  bytes_list: [1, 2, 255],
  list: [1, 256, "x", null],
  nested: [[[]], [["deep"]]],
  empty_tuple: [],
  tuple: ["user", 42, "ada"],
  large_tuple: undefined,
  empty_map: {},
  map: { id: 1, roles: ["a", "b"] },
  atom_map: { id: 7, name: "ada" },
  struct: { __struct__: "Elixir.User", id: 7 },
  odd_map: { 1: "one" },
  proto_map: Object.fromEntries([
    ["__proto__", 1],
    ["constructor", 2],
  ]),
};

/** When the vectors were signed, in seconds. */
export const signedAt = 1_700_000_000;

/** The secret of the vectors. */
export const secret = "abcdefgh".repeat(8);

/** Creates tokens with the secret and salt of the vectors. The clock is `nowMs` after `signedAt`. */
export function tokenAt(nowMs: number, options: Partial<PhoenixTokenOptions> = {}) {
  return createPhoenixToken({
    secret,
    salt: "user auth",
    clock: { now: () => signedAt * 1000 + nowMs },
    ...options,
  });
}
