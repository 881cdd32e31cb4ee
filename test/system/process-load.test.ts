import { expect, it, vi } from "vitest";
import { systemLoad, watchEventLoopDelay } from "../../src/system/process-load.js";
import { until } from "../support/wait.js";

/** An event loop with given active and idle times. */
function eventLoop() {
  const loop = { active: 1_000, idle: 9_000, utilization: 0.1 };
  const pass = (activeMs: number, idleMs: number) => {
    loop.active += activeMs;
    loop.idle += idleMs;
  };
  return { processLoad: systemLoad(() => ({ ...loop })), pass };
}

it("eventLoop() returns the utilization since the last measurement", () => {
  const { processLoad, pass } = eventLoop();
  pass(250, 750);
  expect(processLoad.eventLoop()).toBe(0.25);
  pass(900, 100);
  expect(processLoad.eventLoop()).toBe(0.9);
});

it("eventLoop() returns the previous value if the measured time is too short", () => {
  const { processLoad, pass } = eventLoop();
  pass(250, 750);
  processLoad.eventLoop();
  pass(10, 0);
  expect(processLoad.eventLoop()).toBe(0.25);
  pass(90, 900);
  expect(processLoad.eventLoop()).toBe(0.1);
});

it("systemLoad() measures this process by default", () => {
  expect(systemLoad().rssBytes()).toBeGreaterThan(1_000_000);
  expect(systemLoad().eventLoop(), "nothing was measured yet").toBe(0);
});

it("eventLoop() detects a busy event loop", async () => {
  const processLoad = systemLoad();
  await until(() => {
    const endMs = performance.now() + 100;
    while (performance.now() < endMs) Math.sqrt(endMs);
    return processLoad.eventLoop() > 0.05;
  }, "the event loop is busy");
});

it("the tests run on the runtime in SIMURGH_RUNTIME", () => {
  expect(process.versions.bun === undefined ? "node" : "bun").toBe(process.env.SIMURGH_RUNTIME ?? "node");
});

it("rssBytes() returns the last value if the process cannot open more files", () => {
  const processLoad = systemLoad();
  const before = processLoad.rssBytes();
  const rss = vi.spyOn(process.memoryUsage, "rss").mockImplementation(() => {
    throw Object.assign(new Error("EMFILE: too many open files"), { code: "EMFILE" });
  });
  try {
    expect(processLoad.rssBytes()).toBe(before);
  } finally {
    rss.mockRestore();
  }
});

it("longestMs() returns the longest turn of the event loop", async () => {
  const turns = watchEventLoopDelay();
  await until(() => {
    const untilMs = performance.now() + 120;
    while (performance.now() < untilMs);
    return turns.longestMs() >= 100;
  }, "a turn of at least 100 ms is measured");
  turns.stop();
});
