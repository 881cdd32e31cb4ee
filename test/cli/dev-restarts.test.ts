import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Restarts } from "../../src/cli/dev/restarts.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns a function that runs one node, changes a file this long after the node listens, and tells whether it restarts. */
function watching() {
  const restarts = new Restarts(() => {});

  return async (file: string, afterMs: number, end: "nodeListens" | "nodeExited" = "nodeListens") => {
    const restarted = restarts.nodeStarts();
    restarts[end]();
    vi.advanceTimersByTime(afterMs);
    restarts.fileWritten(file);
    vi.advanceTimersByTime(100);

    return (await Promise.race([restarted, "runs on"])) === file;
  };
}

it("restarts for each save of an editor that keeps saving while the node starts", async () => {
  const change = watching();
  expect(await change("page.ts", 60_000)).toBe(true);

  for (let save = 0; save < 10; save++) expect(await change("page.ts", 500)).toBe(true);
});

it("restarts for each save while the program fails at its start", async () => {
  const change = watching();

  for (let save = 0; save < 10; save++) expect(await change(`${save % 2}.ts`, 500, "nodeExited")).toBe(true);
});

it("ignores a file that changes in each start, until it changes later", async () => {
  const change = watching();
  const restarts = [];
  for (const afterMs of [0, 0, 0, 0, 0, 0, 60_000, 0]) restarts.push(await change("page.js", afterMs));

  expect(restarts).toEqual([true, true, true, true, false, false, true, true]);
});

it("forgets early saves after a complete start", async () => {
  const change = watching();

  for (let round = 0; round < 5; round++) {
    expect(await change("app.ts", 60_000)).toBe(true);
    expect(await change("rules.ts", 500)).toBe(true);
  }
});

it("ends a loop that has begun with a change after a complete start", async () => {
  const change = watching();
  const restarts = [await change("page.js", 60_000)];
  for (let start = 0; start < 30; start++) restarts.push(await change("page.js", 0));

  expect(restarts.lastIndexOf(true)).toBe(20);
});
