import {
  appendFileSync,
  cpSync,
  Dir,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { fileStore } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  createRooms,
  firstPage,
  listAll,
  newStoreFolder,
  openRooms,
  skipFlushes,
  writeAfter,
} from "../support/stores/room-stores.js";

function filesWith(text: string, folder: string): string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  return files
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => readFileSync(path).includes(text));
}

describe("the store in files", () => {
  it("erases what a dead writer has left: a record, its due link and half an entry", async () => {
    const folder = newStoreFolder();
    const rooms = await openRooms(fileStore({ folder }));
    const first = writeAfter(undefined, { record: '"private"', dueAtMs: 4e12 });
    await rooms.write(first);
    const copies = filesWith("private", folder);

    await rooms.write(writeAfter(first));
    for (const path of copies) writeFileSync(path, first.record);
    for (const path of filesWith(first.entry, folder)) appendFileSync(path, '\n1 90 "private');
    expect(filesWith("private", folder)).toHaveLength(3);

    await rooms.eraseLog?.(first.room, 2);
    expect(filesWith("private", folder)).toEqual([]);
  });

  it("keeps an entry that is appended during an erasure", async () => {
    skipFlushes();
    const rooms = await openRooms(fileStore({ folder: newStoreFolder() }));

    for (let write = writeAfter(); write.version < 30; write = writeAfter(write)) {
      await Promise.all([rooms.write(write), rooms.eraseLog?.(write.room, write.version)]);
      expect(await rooms.log(write.room, 0)).toEqual([write.entry]);
    }
  });

  it("begins again if the last rooms of a page were made again, because their folders may have moved", async () => {
    const store = fileStore({ folder: newStoreFolder() });
    const rooms = await openRooms(store);
    const writes = await createRooms(rooms, 10);
    const { names, cursor } = await firstPage(rooms, 3);

    const listed = writes.filter(({ room }) => names.includes(room));
    for (const { room, tag } of listed) await rooms.remove(room, tag);
    for (const { room } of listed) await rooms.write(writeAfter(undefined, { room }));

    expect((await listAll(await openRooms(store), 3, cursor)).names).toEqual(writes.map(({ room }) => room));
  });

  it("names each room if a copy replaces the folder during a list", async () => {
    const [folder, copy] = [newStoreFolder(), newStoreFolder()];
    const rooms = await openRooms(fileStore({ folder }));
    await createRooms(rooms, 10);
    const { cursor } = await firstPage(rooms, 3);

    cpSync(folder, copy, { recursive: true });
    rmSync(join(folder, "rooms"), { recursive: true });
    renameSync(join(copy, "rooms"), join(folder, "rooms"));

    expect(new Set((await listAll(rooms, 3, cursor)).names).size).toBe(10);
  });

  it("fills a page although stray files lie among the rooms", async () => {
    const folder = newStoreFolder();
    const rooms = await openRooms(fileStore({ folder }));
    await createRooms(rooms, 10);
    writeFileSync(join(folder, "rooms", ".DS_Store"), "");

    const { names, cursor } = await firstPage(rooms, 100);

    expect(names).toHaveLength(10);
    expect(cursor).toBeUndefined();
  });

  it("keeps few abandoned lists open, and none after it is closed", async () => {
    const rooms = await openRooms(fileStore({ folder: newStoreFolder() }));
    await createRooms(rooms, 3);
    const close = vi.spyOn(Dir.prototype, "closeSync");
    onTestFinished(() => close.mockRestore());

    for (let lists = 0; lists < 20; lists++) await firstPage(rooms, 1);
    expect(close).toHaveBeenCalledTimes(12);

    await Promise.all([firstPage(rooms, 1), rooms.close()]);
    expect(close).toHaveBeenCalledTimes(21);
  });

  it("does not list a missing folder as empty", async () => {
    const folder = join(newStoreFolder(), "store");
    const rooms = await openRooms(fileStore({ folder }));
    renameSync(folder, `${folder}.away`);

    await expect(listAll(rooms)).rejects.toThrow("is gone");
  });
});
