import { appendFileSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileStore } from "simurgh";
import { describe, expect, it } from "vitest";
import { listAll, newStoreFolder, openRooms, writeAfter } from "../support/room-stores.js";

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
    const rooms = await openRooms(fileStore({ folder: newStoreFolder() }));

    for (let write = writeAfter(); write.version < 30; write = writeAfter(write)) {
      await Promise.all([rooms.write(write), rooms.eraseLog?.(write.room, write.version)]);
      expect(await rooms.log(write.room, 0)).toEqual([write.entry]);
    }
  });

  it("does not list a missing folder as empty", async () => {
    const folder = join(newStoreFolder(), "store");
    const rooms = await openRooms(fileStore({ folder }));
    renameSync(folder, `${folder}.away`);

    await expect(listAll(rooms)).rejects.toThrow("is gone");
  });
});
