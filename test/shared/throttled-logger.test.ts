import { describe, expect, it } from "vitest";
import { ThrottledLogger } from "../../src/shared/throttled-logger.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeClock } from "../support/fake-clock.js";

function throttled() {
  const clock = new FakeClock();
  const memory = new MemoryLogger();
  return { clock, memory, logger: new ThrottledLogger(memory, clock) };
}

const stack = (site: string): string => `Error: boom\n    at ${site} (app.js:1:1)\n    at run (app.js:9:9)`;

describe("the throttled logger", () => {
  it.each(["warn", "error"] as const)(
    "writes one %s in ten seconds, and then the number of suppressed lines",
    async (level) => {
      const { clock, memory, logger } = throttled();
      for (let i = 0; i < 100; i++) logger[level]("origin refused", { origin: `o${i}` });
      await clock.advance(9_999);
      logger[level]("origin refused", { origin: "late" });
      expect(memory.lines).toEqual([{ level, message: "origin refused", fields: { origin: "o0" } }]);
      await clock.advance(1);
      logger[level]("origin refused", { origin: "next" });
      expect(memory.lines.slice(1)).toEqual([
        { level, message: "origin refused", fields: { origin: "next", times: 101 } },
      ]);
    },
  );

  it("distinguishes lines by message, path, limit and location of the error", () => {
    const { memory, logger } = throttled();
    for (let i = 0; i < 3; i++) {
      logger.error("channel crashed", { error: stack("one"), topic: `${i}` });
      logger.error("channel crashed", { error: stack("two"), topic: `${i}` });
      logger.warn("limit exceeded", { limit: "a" });
      logger.warn("limit exceeded", { limit: "b" });
      logger.warn("origin refused", { path: "/a" });
      logger.warn("origin refused", { path: "/b" });
    }
    expect(memory.lines).toHaveLength(6);
  });

  it("does not throttle debug and info", () => {
    const { memory, logger } = throttled();
    for (const level of ["debug", "info", "debug", "info"] as const) logger[level]("drain cancelled");
    expect(memory.lines).toHaveLength(4);
  });

  it("limits the number of different lines, and accepts new ones after ten seconds", async () => {
    const { clock, memory, logger } = throttled();
    for (let i = 0; i < 5_000; i++) logger.error("channel crashed", { error: stack(`f${i}`) });
    expect(memory.lines.length).toBeLessThan(300);
    await clock.advance(10_000);
    const before = memory.lines.length;
    logger.error("channel crashed", { error: stack("new") });
    logger.error("channel crashed", { error: stack("other") });
    expect(memory.lines).toHaveLength(before + 2);
  });
});
