import { chmodSync, existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileStore } from "simurgh";
import { describe, expect, it } from "vitest";
import { isRoot } from "../../support/postgres/postgres-user.js";
import { fixture, main, startProgram } from "../../support/program.js";
import { requireMounts } from "../../support/servers.js";
import { newStoreFolder, openRooms, writeAfter } from "../../support/stores/room-stores.js";

describe.skipIf(requireMounts().missing)("the file store on a full disk", () => {
  it.each(["size=512k", "nr_inodes=100", "nr_inodes=103", "nr_inodes=106"])(
    "leaves nothing of a failed write, with %s",
    async (limit) => {
      const script = 'mount -t tmpfs -o "$1" tmpfs "$2" && exec "$3" "$4" "$2"';
      const args = [limit, newStoreFolder(), process.execPath, fixture("full-disk.mjs")];
      const program = startProgram("unshare", ["--mount", "sh", "-c", script, "sh", ...args]);
      await program.ended;
      expect(program.stderr).toBe("");

      // A room has its folder, its record, the folder of its head, and the head.
      const { written, ...left } = JSON.parse(program.stdout);
      expect(written).toBeGreaterThan(0);
      expect(left).toEqual({
        failures: ["store_refused"],
        roomEntries: 4 * written,
        dueFiles: written,
        emptyDueFolders: 0,
      });
    },
  );
});

// Root may open any file.
describe.skipIf(!isRoot)("the file store in a folder of another user", () => {
  /** Runs `work` with the permissions of the user nobody. */
  async function asNobody(work: () => Promise<unknown>): Promise<unknown> {
    process.seteuid?.(65_534);
    try {
      return await work().catch((cause: unknown) => cause);
    } finally {
      process.seteuid?.(0);
    }
  }

  const fix = expect.stringContaining("the owner of the folder and its files");

  it("says what to change at the start", async () => {
    const folder = newStoreFolder();
    await openRooms(fileStore({ folder }));
    chmodSync(folder, 0o755);

    expect(await asNobody(() => openRooms(fileStore({ folder })))).toMatchObject({
      code: "store_unusable",
      message: fix,
    });
  });

  it("refuses a room whose record it may not read, and is not away", async () => {
    const folder = newStoreFolder();
    const rooms = await openRooms(fileStore({ folder }));
    const write = writeAfter();
    await rooms.write(write);
    chmodSync(folder, 0o755);

    expect(await asNobody(() => rooms.read(write.room))).toMatchObject({
      code: "store_refused",
      message: fix,
    });
  });
});

describe("SIMURGH_STORE_FOLDER", () => {
  async function markRestored(SIMURGH_STORE_FOLDER: string, workFolder: string) {
    const program = startProgram(
      process.execPath,
      [main, "restored", "--store", "files"],
      { SIMURGH_STORE_FOLDER },
      workFolder,
    );
    await program.ended;
    return program.stderr;
  }

  it.each(['"rooms"', "'rooms'", " rooms", "rooms "])("names the same folder as %j", async (given) => {
    const workFolder = newStoreFolder();
    await openRooms(fileStore({ folder: join(workFolder, "rooms") }));

    expect(await markRestored(given, workFolder)).toBe("");
    expect(existsSync(join(workFolder, "rooms", "restored"))).toBe(true);
  });

  it("keeps its quotes if release 0.3.0 has stored rooms there", async () => {
    const workFolder = newStoreFolder();
    mkdirSync(join(workFolder, "rooms"));
    await openRooms(fileStore({ folder: join(workFolder, '"rooms"') }));

    expect(await markRestored('"rooms"', workFolder)).toBe("");
    expect(await markRestored("rooms", workFolder)).toContain("there is no store in");
  });
});
