import { describe, expect, it, vi } from "vitest";
import { RestingClock } from "../../src/cluster/resting-clock.js";
import { FakeClock } from "../support/fake-clock.js";

describe.each(["before", "during"])("periodic work that begins %s a rest", (when) => {
  function startResting() {
    const time = new FakeClock();
    const clock = new RestingClock(time);
    const work = vi.fn();

    if (when === "during") clock.rest(1_000);
    const cancel = clock.every(100, work);
    if (when === "before") clock.rest(1_000);

    function runsWithin(durationMs: number): number {
      work.mockClear();
      time.pass(durationMs);
      return work.mock.calls.length;
    }
    return { clock, cancel, runsWithin };
  }

  it("has the period of the rest, and its own afterwards", () => {
    const { clock, runsWithin } = startResting();
    expect(runsWithin(2_000)).toBe(2);

    clock.wake();
    expect(runsWithin(2_000)).toBe(20);
  });

  it("stays cancelled through later rests", () => {
    const { clock, cancel, runsWithin } = startResting();
    clock.wake();
    cancel();
    expect(runsWithin(2_000)).toBe(0);

    clock.rest(1_000);
    expect(runsWithin(2_000)).toBe(0);

    clock.wake();
    expect(runsWithin(2_000)).toBe(0);
  });
});
