import { expect, it } from "vitest";
import { SingleFlight } from "../../src/shared/single-flight.js";

it("shares the work that is in flight, and starts new work afterwards", async () => {
  const flight = new SingleFlight<number>();
  let starts = 0;
  const start = async () => ++starts;

  const results = [flight.run(start), flight.run(start), flight.current];
  expect(await Promise.all(results)).toEqual([1, 1, 1]);

  expect(flight.current).toBeUndefined();
  expect(await flight.run(start)).toBe(2);
});

it("gives an error to all callers, and does not keep it", async () => {
  const flight = new SingleFlight<string>();
  const failing = flight.run(() => Promise.reject(new Error("no")));
  const sharing = flight.run(async () => "not started");

  await expect(failing).rejects.toThrow("no");
  await expect(sharing).rejects.toThrow("no");
  expect(await flight.run(async () => "yes")).toBe("yes");
});
