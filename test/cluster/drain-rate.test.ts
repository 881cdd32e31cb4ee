import { expect, it } from "vitest";
import { nextDrainRate } from "../../src/cluster/drain.js";

it.each([
  ["stays if the load of the other nodes is unknown", 400, undefined, 400],
  ["doubles while the other nodes have capacity", 400, 0.3, 800],
  ["does not exceed its maximum", 4_000, 0.3, 5_000],
  ["stays while the load of the busiest node is 75 %", 400, 0.75, 400],
  ["halves when the busiest node is overloaded", 400, 0.9, 200],
  ["does not fall below an eighth of the first rate", 60, 1, 50],
])("the rate of a drain %s", (_name, rate, busiest, next) => {
  expect(nextDrainRate(rate, 400, busiest, 390, 400)).toBe(next);
});

it("the rate of a drain halves if closed clients do not reconnect", () => {
  expect(nextDrainRate(400, 400, 0.1, 190, 400)).toBe(200);
});
