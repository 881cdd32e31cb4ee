import fc from "fast-check";
import { expect, it } from "vitest";
import { Fifo } from "../../src/shared/fifo.js";

it("Fifo returns elements in order, like an array", () => {
  const steps = fc.array(fc.oneof(fc.integer(), fc.constant("shift" as const)), { maxLength: 600 });
  fc.assert(
    fc.property(steps, (commands) => {
      const queue = new Fifo<number>();
      const model: number[] = [];
      for (const command of commands) {
        if (command === "shift") expect(queue.shift()).toBe(model.shift());
        else {
          queue.push(command);
          model.push(command);
        }
        expect(queue.length).toBe(model.length);
      }
    }),
  );
});

it("Fifo keeps the order when it grows and shrinks repeatedly", () => {
  const queue = new Fifo<number>();
  const shifted: unknown[] = [];
  let pushed = 0;
  for (let round = 0; round < 50; round++) {
    for (let i = 0; i < 1_000; i++) queue.push(pushed++);
    for (let i = 0; i < 900; i++) shifted.push(queue.shift());
  }
  while (queue.length > 0) shifted.push(queue.shift());

  expect(shifted).toHaveLength(pushed);
  expect(shifted.filter((value, index) => value !== index)).toEqual([]);
  expect(queue.shift()).toBeUndefined();
});
