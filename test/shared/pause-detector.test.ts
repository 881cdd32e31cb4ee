import { expect, it } from "vitest";
import { PauseDetector } from "../../src/shared/pause-detector.js";

it("reports a gap between two ticks that is longer than the threshold", () => {
  const pauses = new PauseDetector(0);

  expect([100, 200, 301, 302].map((nowMs) => pauses.tick(nowMs, 100))).toEqual([0, 0, 101, 0]);
  expect(pauses.resumedAtMs).toBe(301);
});

it("measures the time before the first tick only if it was given a start", () => {
  expect(new PauseDetector().tick(500, 100)).toBe(0);
  expect(new PauseDetector(0).tick(500, 100)).toBe(500);
});

it("does not count a check as a tick", () => {
  const pauses = new PauseDetector(0);

  expect(pauses.check(90, 100)).toBe(0);
  expect(pauses.tick(150, 100)).toBe(150);
});

it("reports a pause once, also if a check comes before the overdue tick", () => {
  const pauses = new PauseDetector(0);

  expect([pauses.check(500, 100), pauses.check(700, 100), pauses.tick(900, 100)]).toEqual([500, 0, 0]);
  expect(pauses.resumedAtMs).toBe(500);
  expect(pauses.tick(1_100, 100)).toBe(200);
});
