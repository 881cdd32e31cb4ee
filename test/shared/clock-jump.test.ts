import { expect, it } from "vitest";
import { jumpMsBetween, readClocks } from "../../src/shared/clock-jump.js";
import { systemClock } from "../../src/system/clock.js";

const readAt = (wallMs: number, monotonicMs: number) =>
  readClocks({ ...systemClock, now: () => wallMs, monotonic: () => monotonicMs });

it.each([
  { what: "both clocks advance", wallMs: 15_000, monotonicMs: 5_020, jumpMs: 0 },
  { what: "the wall clock is set back", wallMs: 7_000, monotonicMs: 20, jumpMs: 3_000 },
  { what: "the monotonic clock stands still", wallMs: 15_000, monotonicMs: 20, jumpMs: 5_000 },
])("the jump is $jumpMs ms if $what", ({ wallMs, monotonicMs, jumpMs }) => {
  expect(jumpMsBetween(readAt(10_000, 20), readAt(wallMs, monotonicMs))).toBe(jumpMs);
});
