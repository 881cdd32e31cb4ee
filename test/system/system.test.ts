import { describe, expect, it } from "vitest";
import { systemClock } from "../../src/system/clock.js";
import { formatLine, lineLogger, silentLogger } from "../../src/system/logger.js";
import { systemRandom } from "../../src/system/random.js";
import { until } from "../support/wait.js";

describe("the system clock", () => {
  it("runs a timer once, never early and never synchronously", async () => {
    for (let i = 0; i < 50; i++) {
      const startMs = systemClock.monotonic();
      let firedMs = 0;
      let fired = 0;
      systemClock.after(3.5, () => {
        firedMs = systemClock.monotonic();
        fired += 1;
      });
      expect(fired).toBe(0);
      await until(() => fired > 0, "the timer has run");
      expect(firedMs - startMs).toBeGreaterThanOrEqual(3.5);
      expect(fired).toBe(1);
    }
  });

  it("does not run a cancelled timer, and allows cancelling twice", async () => {
    let ran = false;
    const cancel = systemClock.after(1, () => {
      ran = true;
    });
    const stop = systemClock.every(1, () => {
      ran = true;
    });
    for (const one of [cancel, stop, cancel, stop]) one();
    let later = false;
    systemClock.after(10, () => {
      later = true;
    });
    await until(() => later, "a later timer has run");
    expect(ran).toBe(false);
  });

  it("repeats until it is cancelled", async () => {
    let count = 0;
    const stop = systemClock.every(1, () => {
      count += 1;
    });
    await until(() => count >= 5, "the timer has run five times");
    stop();
    const stoppedAt = count;
    let later = false;
    systemClock.after(20, () => {
      later = true;
    });
    await until(() => later, "a later timer has run");
    expect(count).toBe(stoppedAt);
  });

  it("supports delays above the maximum of Node's timers", async () => {
    let early = false;
    const cancel = systemClock.after(2 ** 31 + 1_000, () => {
      early = true;
    });
    let later = false;
    systemClock.after(20, () => {
      later = true;
    });
    await until(() => later, "a later timer has run");
    expect(early).toBe(false);
    cancel();
  });
});

describe("the random source of the system", () => {
  it("returns fractions from 0 to 1, and bytes that share no memory", () => {
    const fraction = systemRandom.fraction();
    expect(fraction).toBeGreaterThanOrEqual(0);
    expect(fraction).toBeLessThan(1);
    const bytes = systemRandom.bytes(32);
    expect(bytes).toHaveLength(32);
    expect(bytes.buffer.byteLength).toBe(32);
    expect(systemRandom.bytes(32)).not.toEqual(bytes);
  });
});

describe("the line logger", () => {
  it("writes time, level, message and fields of lines at or above its level", () => {
    const lines: string[] = [];
    const logger = lineLogger({ level: "info", write: (line) => void lines.push(line) });
    logger.debug("not written");
    logger.info("node up", { node: "n2@host", port: 7000, first: true, gone: null, unknown: undefined });
    logger.error("node lost");
    expect(Date.parse(lines[0]?.slice(0, 24) ?? "")).toBeCloseTo(Date.now(), -4);
    expect(lines.map((line) => line.slice(25))).toEqual([
      "INFO  node up node=n2@host port=7000 first=true gone=null\n",
      "ERROR node lost\n",
    ]);
  });

  it("adds the fields of its options to all lines", () => {
    const lines: string[] = [];
    const logger = lineLogger({ fields: { node: "n1" }, write: (line) => void lines.push(line) });
    logger.warn("a", { b: 1 });
    logger.warn("c");
    expect(lines.map((line) => line.slice(25))).toEqual(["WARN  a node=n1 b=1\n", "WARN  c node=n1\n"]);
  });

  it("writes JSON, in which fields cannot replace the time, the level or the message", () => {
    const lines: string[] = [];
    const logger = lineLogger({ format: "json", write: (line) => void lines.push(line) });
    logger.warn("message\nwith break", { level: "debug", count: 2, absent: undefined });
    const own = { time: expect.any(String), level: "warn", message: "message\nwith break" };
    expect(lines.map((line) => JSON.parse(line))).toEqual([{ ...own, count: 2 }]);
  });

  it("escapes line breaks and control characters", () => {
    const special = 'x\ny="1" \u001b[31m\u2028\\';
    const line = formatLine(0, "warn", "message\nwith break", { special, empty: "" });
    expect(line.split("\n")).toHaveLength(2);
    expect([...line].some((letter) => letter < " " && letter !== "\n")).toBe(false);
    expect(line).toContain('empty=""');
  });

  it("writes nothing at level silent", () => {
    const lines: string[] = [];
    lineLogger({ level: "silent", write: (line) => void lines.push(line) }).error("nothing");
    silentLogger.error("nothing");
    expect(lines).toEqual([]);
  });
});
