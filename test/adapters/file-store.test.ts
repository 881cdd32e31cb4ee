import fs, {
  appendFileSync,
  cpSync,
  fstatSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { fileStore } from "simurgh";
import { describe, expect, it } from "vitest";
import { list, removeIfEmpty } from "../../src/adapters/files/disk.js";
import { onWindows } from "../support/skips.js";
import { newStoreFolder, openRooms, replaceFlush, writeAfter } from "../support/stores/room-stores.js";
import { until } from "../support/wait.js";

function filesIn(folder: string): string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => join(folder, name));
  return paths.filter((path) => statSync(path).isFile());
}

const countOpenFiles = () => readdirSync("/dev/fd").length;

describe("the file store", () => {
  it("returns no entry whose writer has died in the middle, and all entries around it", async () => {
    const folder = newStoreFolder();
    const store = await openRooms(fileStore({ folder }));
    const first = writeAfter();
    await store.write(first);

    const [log = ""] = filesIn(join(folder, "logs"));
    appendFileSync(log, readFileSync(log).subarray(0, -1));
    const second = writeAfter(first);
    await store.write(second);

    expect((await store.log("room:1", 0)).toSorted()).toEqual([first.entry, second.entry].toSorted());
  });

  it.each([
    ["a replaced record", ["rooms", "due"], true],
    ["a replaced record that is only in the due index", ["due"], true],
    ["a first record that was never committed", ["rooms", "due"], false],
  ])("removes what a dead writer has left: %s", async (_, folders, isReplaced) => {
    const [folder, copy] = [newStoreFolder(), newStoreFolder()];
    const writer = await openRooms(fileStore({ folder }));
    const first = { ...writeAfter(), record: '"deleted card"', dueAtMs: Date.now() + 86_400_000 };
    await writer.write(first);
    cpSync(folder, copy, { recursive: true, filter: (path) => basename(path) !== "head" });

    if (isReplaced) await writer.write(writeAfter(first));
    else await writer.remove(first.room, first.tag);
    for (const name of folders) cpSync(join(copy, name), join(folder, name), { recursive: true });
    // The entry comes with the record.
    cpSync(join(copy, "logs"), join(folder, "logs"), { recursive: true, filter: () => !isReplaced });

    const hasCard = () => filesIn(folder).some((path) => readFileSync(path, "utf8").includes("deleted card"));
    expect(hasCard()).toBe(true);
    await openRooms(fileStore({ folder }), 200);
    await until(() => !hasCard(), "the removal");
  });

  it.skipIf(onWindows("Windows has no /dev/fd"))("leaves no file open", async () => {
    const folder = newStoreFolder();
    const store = await openRooms(fileStore({ folder }));
    let write = writeAfter();
    await store.write(write);
    const before = countOpenFiles();

    for (let count = 0; count < 10; count++) {
      write = writeAfter(write);
      await store.write(write);
    }

    // The process may open a few for its own purposes.
    expect(countOpenFiles()).toBeLessThan(before + 10);
  });

  it.skipIf(onWindows("Windows cannot sync a folder"))(
    "syncs each folder in which a commit has created a name",
    async () => {
      const parent = newStoreFolder();
      const synced = new Set<number>();
      const { fsync } = fs;

      replaceFlush("fsync", (file, done) => {
        synced.add(fstatSync(file).ino);
        fsync(file, done);
      });

      const store = await openRooms(fileStore({ folder: join(parent, "new", "store") }));
      await store.write(writeAfter(undefined, { dueAtMs: 5 }));

      const paths = ["", ...readdirSync(parent, { recursive: true, encoding: "utf8" })];
      const folders = paths.filter((path) => statSync(join(parent, path)).isDirectory());
      expect(folders.filter((path) => !synced.has(statSync(join(parent, path)).ino))).toEqual([]);
    },
  );

  it("syncs the record and the log entry of a commit", async () => {
    const folder = newStoreFolder();
    const store = await openRooms(fileStore({ folder }));
    const synced: string[] = [];
    const { fdatasync } = fs;

    replaceFlush("fdatasync", (file, done) => {
      const { ino } = fstatSync(file, { bigint: true });
      synced.push(...filesIn(folder).filter((path) => statSync(path, { bigint: true }).ino === ino));
      fdatasync(file, done);
    });

    const write = writeAfter();
    await store.write(write);

    const texts = synced.map((path) => readFileSync(path, "utf8"));
    expect(texts.sort()).toEqual([
      expect.stringContaining(write.entry),
      expect.stringContaining(write.record),
    ]);
  });

  it.skipIf(onWindows("Windows cannot sync a folder"))(
    "commits although another node removes empty folders during each sync",
    async () => {
      const folder = newStoreFolder();
      const store = await openRooms(fileStore({ folder }));
      const logs = join(folder, "logs");
      const { fsync } = fs;

      replaceFlush("fsync", (file, done) => {
        const tidy = async () => {
          for (const name of await list(logs)) await removeIfEmpty(join(logs, name));
        };
        tidy().then(() => fsync(file, done), done);
      });
      const write = writeAfter();

      expect(await store.write(write)).toBe(true);
      expect(await store.log("room:1", 0)).toEqual([write.entry]);
    },
  );

  it.skipIf(onWindows("Windows cannot sync a folder"))(
    "refuses a commit, and leaves no file open, if it cannot sync a new folder",
    async () => {
      const store = await openRooms(fileStore({ folder: newStoreFolder() }));
      const before = countOpenFiles();
      replaceFlush("fsync", (_file, done) => done(new Error("the disk has failed")));

      for (let count = 0; count < 10; count++)
        await expect(store.write(writeAfter(undefined, { room: `room:${count}` }))).rejects.toThrow(
          "the disk has failed",
        );

      expect(countOpenFiles()).toBeLessThan(before + 10);
    },
  );

  it("refuses a folder that a later release has written", async () => {
    const folder = newStoreFolder();
    writeFileSync(join(folder, "store"), JSON.stringify({ layout: 99, id: "later" }));

    await expect(openRooms(fileStore({ folder }))).rejects.toThrow("upgrade Simurgh");
  });

  it("has its rooms, its identity and its epoch again after a restart", async () => {
    const folder = newStoreFolder();
    const before = await openRooms(fileStore({ folder }));
    const write = writeAfter(undefined, { dueAtMs: 5 });
    await before.write(write);
    const { epoch } = await before.read("room:1");
    await before.close();

    const after = await openRooms(fileStore({ folder }));
    expect(after.identity).toBe(before.identity);
    expect(await after.read("room:1")).toEqual({ record: write.record, epoch });
    expect(await after.log("room:1", 0)).toEqual([write.entry]);
    expect(await after.due(0, 10, 10)).toEqual([{ room: "room:1", dueAtMs: 5 }]);
  });

  it("has another identity and epoch in a copy of its folder, which may lack writes", async () => {
    const [folder, backup] = [newStoreFolder(), newStoreFolder()];
    const original = await openRooms(fileStore({ folder }));
    cpSync(folder, backup, { recursive: true });

    const copy = await openRooms(fileStore({ folder: backup }));
    expect(copy.identity).not.toBe(original.identity);
    expect((await copy.read("room:1")).epoch).not.toBe((await original.read("room:1")).epoch);
  });
});
