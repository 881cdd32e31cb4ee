/** What is particular to the history in files. `contracts/history.test.ts` has what all histories do. */

import fs, { readFileSync, renameSync, statSync, truncateSync, utimesSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FileLog } from "../../src/adapters/files/history/file-log.js";
import { createTombstone } from "../../src/history/log/gaps.js";
import { defaultLimits, type HistoryLimits } from "../../src/options/history-limits.js";
import { systemRandom } from "../../src/system/random.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { FakeClock } from "../support/fake-clock.js";
import { historyFiles, isOnDisk, newFolder } from "../support/history/file-history.js";
import { until } from "../support/wait.js";

const keyOf = (n: number) => String(n).padStart(32, "0");
const KEY = keyOf(0);
const DAY_MS = 86_400_000;

function setUp(limits: Partial<HistoryLimits> = {}) {
  const [folder, clock, logger] = [newFolder(), new FakeClock(), new MemoryLogger()];

  /** As a new process does. */
  async function open() {
    const host = { clock, logger, random: systemRandom, limits: { ...defaultLimits, ...limits } };
    const log = await FileLog.open(folder, host);
    onTestFinished(() => log.close());

    const add = (id: string, text = `text of ${id}`, key = KEY) => log.append(key, id, Buffer.from(text));
    const ids = async (after?: number) =>
      (await log.read(KEY, after)).entries.map(({ id }) => (id.startsWith("gap:") ? "gap" : id));
    return { log, add, ids };
  }

  const path = () => historyFiles(folder)[0] ?? expect.fail("no file");
  return { folder, clock, logger, open, path };
}

describe("the history in files", () => {
  it("opens what its first format has stored", async () => {
    const { clock, open, path } = setUp();
    await (await open()).ids();
    const lines = [
      '{"at":0,"format":1,"base":{"epoch":"e1","offset":4}}',
      `{"at":53,"timeMs":${clock.now()},"first":{"epoch":"e2","offset":5},"messages":[["a"],["b","AQI="]]}`,
      '{"at":1,"next":null}',
    ];
    writeFileSync(path(), lines.map((line) => `\n${line}`).join(""));

    const { log, add } = await open();
    const at = { epoch: "e2", offset: 6 };
    expect(await log.read(KEY)).toEqual({
      last: at,
      entries: [{ before: "e2", at, id: "b", data: Buffer.from([1, 2]) }],
    });
    expect((await add("a")).entry).toBeUndefined();
  });

  it("refuses a later format, and leaves its file alone", async () => {
    const { open, path } = setUp();
    await (await open()).add("m1");
    const later = readFileSync(path(), "utf8").replace('"format":1', '"format":2');
    writeFileSync(path(), later);

    await expect((await open()).add("m2")).rejects.toThrow("upgrade this node");
    expect(readFileSync(path(), "utf8")).toBe(later);
  });

  it("goes on after a write that is torn at any byte", async () => {
    const { open, path } = setUp();
    const first = await open();
    await first.add("m1");
    const intactBytes = statSync(path()).size;
    await first.add("torn");
    const whole = readFileSync(path());

    for (let bytes = intactBytes; bytes < whole.length; bytes++) {
      writeFileSync(path(), whole.subarray(0, bytes));
      const [writer, reader] = [await open(), await open()];
      expect(await reader.ids()).toEqual(["m1"]);

      await writer.add("m2");
      expect(await reader.ids(), `${bytes} bytes`).toEqual(["m1", "m2"]);
    }
  });

  const crashes: Record<string, (path: string, firstBytes: number) => void> = {
    nothing: () => {},
    "the end of a file": (path, firstBytes) => truncateSync(path, firstBytes),
    "the middle of a file": (path, at) => writeFileSync(path, readFileSync(path).fill(0, at + 1, at + 9)),
    "a whole file": (path) => truncateSync(path, 0),
  };

  it.each([
    ["nothing", ["m1", "m2", "m3", "gap", "m4"]],
    ["the end of a file", ["m1", "gap", "m4"]],
    ["the middle of a file", ["m1", "gap", "m4"]],
    ["a whole file", ["m4"]],
  ])("uses no position again after a restart of the machine that has lost %s", async (lost, expected) => {
    const { open, path } = setUp();
    const before = await open();
    await before.add("m1");
    const firstBytes = statSync(path()).size;
    const { position } = await before.add("m2");
    await before.add("m3");

    crashes[lost]?.(path(), firstBytes);
    utimesSync(path(), 1, 1);
    const [one, other] = [await open(), await open()];
    await one.ids();

    expect((await other.add("m4")).position.epoch).not.toBe(position.epoch);
    expect(await one.ids()).toEqual(expected);
  });

  it("has a gap after a restore, but none after a restart of all processes", async () => {
    const { folder, open, path } = setUp();
    await (await open()).add("m1");
    expect(await (await open()).ids()).toEqual(["m1"]);

    const { mtime } = statSync(path());
    writeFileSync(`${folder}/restored`, "");
    utimesSync(path(), mtime, new Date(mtime.getTime() - 10));
    expect(await (await open()).ids()).toEqual(["m1", "gap"]);
  });

  it("is unreachable, and not empty, while its folder is gone", async () => {
    const { folder, open } = setUp();
    const { log, add, ids } = await open();
    await add("m1");

    renameSync(`${folder}/history`, `${folder}/away`);
    for (const request of [() => add("m2"), ids, () => log.lastPositions([])])
      await expect(request()).rejects.toMatchObject({ code: "ENOENT" });

    renameSync(`${folder}/away`, `${folder}/history`);
    expect(await ids()).toEqual(["m1"]);
  });

  it("takes erased messages off the disk at once, and still knows their ids", async () => {
    const { folder, open } = setUp();
    const [one, other] = [await open(), await open()];
    await one.add("m1", "secret");
    expect(isOnDisk(folder, "secret")).toBe(true);

    await other.log.erase(KEY);
    expect(isOnDisk(folder, "secret")).toBe(false);
    expect((await one.add("m1", "secret")).entry).toBeUndefined();
    expect(await one.ids()).toEqual(["gap"]);
  });

  it("keeps a message that comes with a tombstone, behind it", async () => {
    const { log, add, ids } = await setUp().open();
    const { id, data } = createTombstone(systemRandom);

    await Promise.all([add("m1"), log.append(KEY, id, Buffer.from(data)), add("m2")]);
    expect(await ids()).toEqual(["gap", "m2"]);
  });

  it("takes expired messages off the disk, and later the topic, although nobody uses it", async () => {
    const { folder, clock, open } = setUp();
    const { log, add } = await open();
    const { position } = await add("m1", "old");
    const pass = async (ms: number, isDone: () => boolean) => {
      await clock.advance(ms, turn);
      await until(() => clock.advance(60_000, turn).then(isDone), "the folder is tidy");
    };

    await pass(defaultLimits.ttlMs, () => !isOnDisk(folder, "old"));
    expect(await log.read(KEY)).toEqual({ last: position, entries: [] });

    await pass(DAY_MS, () => historyFiles(folder).length === 0);
    expect((await log.read(KEY)).last.epoch).not.toBe(position.epoch);
  });

  it("is read on a full disk, and makes room by removing the topics whose messages have expired", async () => {
    const { clock, folder, open } = setUp({ ttlMs: 10_000 });
    const { log, add, ids } = await open();
    await add("expires", "x".repeat(1_000), keyOf(1));
    await add("expires", "x".repeat(1_000));
    await clock.advance(4_000);
    await add("stays");

    for (const name of ["writeFileSync", "writeSync"] as const) {
      const spy = vi.spyOn(fs, name).mockImplementation((file: unknown) => {
        throw Object.assign(new Error(`ENOSPC: no space left on device, open '${file}'`), { code: "ENOSPC" });
      });
      onTestFinished(() => {
        spy.mockRestore();
        syncBuiltinESMExports();
      });
    }
    syncBuiltinESMExports();
    await clock.advance(7_000);

    expect(await ids()).toEqual(["stays"]);
    // The log repeats a line whose reason differs, so the file's random name is left out.
    await expect(log.read(keyOf(1))).rejects.toThrow(/^store_refused: ENOSPC: no space left.* in .*history$/);
    expect(historyFiles(folder)).toHaveLength(1);
  });

  it("keeps the position of a quiet topic for as long as it's read", async () => {
    const { clock, open } = setUp();
    const { log } = await open();
    const { last } = await log.read(KEY);

    for (let reads = 0; reads < 8; reads++) {
      await clock.advance(DAY_MS / 4, turn);
      expect((await log.read(KEY)).last).toEqual(last);
    }
  });

  it.each([100, 20_000])("limits the file of a topic with messages of %i bytes", async (bytes) => {
    const limits = { messages: 20, topicBytes: 50_000 };
    const { open, path } = setUp(limits);
    const nodes = [await open(), await open()];

    let largest = 0;
    for (let n = 1; n <= 1_000; n++) {
      await nodes[n % 2]?.add(`m${n}`, "x".repeat(bytes));
      largest = Math.max(largest, statSync(path()).size);
    }

    const late = await open();
    expect(largest).toBeLessThan(10 * limits.topicBytes);
    expect((await late.ids()).slice(-2)).toEqual(["m999", "m1000"]);
    expect((await late.add("m801")).entry).toBeUndefined();
  });

  it("limits its folder, and removes topics without messages first", async () => {
    const { folder, clock, logger, open } = setUp({ nodeBytes: 10_000 });
    const { log, add, ids } = await open();
    await add("m1");

    for (let n = 1; n <= 100; n++) await log.read(keyOf(n));
    await until(
      () => clock.advance(1, turn).then(() => historyFiles(folder).length < 20),
      "topics are removed",
    );

    expect(await ids()).toEqual(["m1"]);
    expect(logger.at("warn")).toContainEqual(expect.stringContaining("history is full"));
  });
});
