import { expect, it } from "vitest";
import { sizeLimitsOf } from "../../src/rooms/limits/size-limits.js";

it.each([
  // The option, the state, output and members, keys and containers, a payload's pieces.
  [undefined, 1_000_000, 256_000, 50_000, 30_000],
  [100_000, 100_000, 100_000, 50_000, 30_000],
  [256_001, 256_001, 256_001, 50_000, 30_000],
  [1_000_000, 1_000_000, 1_000_000, 50_000, 30_000],
  [2_500_000, 2_500_000, 2_500_000, 125_000, 75_000],
])("resolves stateBytesMax: %s", (option, state, bytes, count, pieces) => {
  expect(sizeLimitsOf(option)).toEqual({
    stateBytesMax: state,
    outputBytesMax: bytes,
    membersBytesMax: bytes,
    keysMax: count,
    containersMax: count,
    payloadPiecesMax: pieces,
    integerKeyBytesMax: count * 2_000,
  });
});
