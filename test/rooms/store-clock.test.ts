import { expect, it, vi } from "vitest";
import { StoreClock } from "../../src/rooms/storage/store-clock.js";
import { systemClock } from "../../src/system/clock.js";

async function start() {
  const time = { storeMs: 1_000_000, wallMs: 1_000_000, monotonicMs: 0, answerMs: 0 };
  const warn = vi.fn();
  const own = { ...systemClock, now: () => time.wallMs, monotonic: () => time.monotonicMs };
  const clock = new StoreClock(own, { ...console, warn });

  clock.follow({
    async now() {
      const { storeMs, answerMs } = time;
      time.storeMs += answerMs;
      time.wallMs += answerMs;
      time.monotonicMs += answerMs;
      return storeMs;
    },
  });
  await clock.refresh();
  return { time, clock, warn };
}

it("does not go back for a slow answer", async () => {
  const { time, clock } = await start();
  time.answerMs = 3_000;

  await clock.refresh();
  expect([clock.now(), clock.lagMsMax]).toEqual([time.storeMs, 0]);
});

it("notices a suspension during which the monotonic clock has stood still", async () => {
  const { time, clock } = await start();
  expect(clock.needsRefresh(1_000)).toBe(false);

  time.storeMs += 190_000;
  time.wallMs += 190_000;
  expect(clock.needsRefresh(1_000)).toBe(true);

  await clock.refresh();
  expect([clock.now(), clock.elapsed()]).toEqual([time.storeMs, 190_000]);
});

it("is not ahead of the store after both clocks of the node have jumped, and warns once", async () => {
  const { time, clock, warn } = await start();
  time.wallMs += 300_000;
  time.monotonicMs += 300_000;
  time.answerMs = 100;
  expect(clock.needsRefresh(1_000)).toBe(true);

  await clock.refresh();
  await clock.refresh();
  expect([clock.now(), clock.lagMsMax]).toEqual([time.storeMs - 100, 100]);
  expect(warn).toHaveBeenCalledOnce();
});

it("keeps its time if the store answers with no number", async () => {
  const { time, clock } = await start();
  time.storeMs = Number.NaN;

  await expect(clock.refresh()).rejects.toThrow("a number of milliseconds");
  expect(clock.now()).toBe(1_000_000);
});
