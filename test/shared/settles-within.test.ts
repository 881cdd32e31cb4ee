import { expect, it } from "vitest";
import { settlesWithin } from "../../src/shared/settles-within.js";
import { FakeClock } from "../support/fake-clock.js";

it("within returns whether the promise resolved in time, and rejects if the promise rejects", async () => {
  const clock = new FakeClock();
  expect(await settlesWithin(clock, 10, Promise.resolve())).toBe(true);
  await expect(settlesWithin(clock, 10, Promise.reject(new Error("no")))).rejects.toThrow("no");
  const late = settlesWithin(clock, 10, new Promise(() => {}));
  await clock.advance(10);
  expect(await late).toBe(false);
});
