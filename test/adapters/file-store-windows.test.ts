import { closeSync, constants, openSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileStore } from "simurgh";
import { describe, expect, it } from "vitest";
import { lasting } from "../support/lasting.js";
import { outsideWindows } from "../support/skips.js";
import { newStoreFolder, openRooms, writeAfter } from "../support/stores/room-stores.js";

/** Opens a file so that nobody else can, as a virus scanner does. */
const hold = (path: string) => openSync(path, constants.O_CREAT | constants.O_WRONLY | 0x1000_0000);

async function storeWithRoom() {
  const root = newStoreFolder();
  const store = await openRooms(fileStore({ folder: root }));
  const first = writeAfter();
  await store.write(first);

  const [key = ""] = readdirSync(join(root, "rooms"));
  const folder = join(root, "rooms", key);
  const [name = ""] = readdirSync(join(folder, "head"));
  const files = { head: join(folder, "head", name), record: join(folder, name), lock: join(folder, "lock") };
  return { store, first, files };
}

describe.skipIf(outsideWindows())("the file store on Windows", () => {
  it.each(["head", "record"] as const)(
    "commits although another program holds the %s for a moment",
    async (held) => {
      const { store, first, files } = await storeWithRoom();
      const second = writeAfter(first);
      const file = hold(files[held]);

      const [isWritten] = await Promise.all([store.write(second), lasting(200).then(() => closeSync(file))]);

      expect(isWritten).toBe(true);
      expect((await store.read("room:1")).record).toBe(second.record);
    },
  );

  it("changes no head while another process is in the middle of doing so", async () => {
    const { store, first, files } = await storeWithRoom();
    const file = hold(files.lock);

    const refused = { code: "store_refused" };
    await expect(store.write(writeAfter(first))).rejects.toMatchObject(refused);
    closeSync(file);

    expect(await store.tags(["room:1"])).toEqual([first.tag]);
    expect(await store.write(writeAfter(first))).toBe(true);
  });
});
