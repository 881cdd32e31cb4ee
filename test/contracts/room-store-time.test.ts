/** The rules of `RoomStore` that take minutes. `roomStoreCases` cannot test them, because it does not control the clock of a store. */

import { readdirSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { fileStore, memoryStore, type RoomStore, type Store } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { Clock } from "../../src/shared/clock.js";
import { systemParts } from "../support/engines/pubsub-engines.js";
import { FakeClock } from "../support/fake-clock.js";
import {
  clockAheadBy,
  newStoreFolder,
  openRooms,
  skipFlushes,
  writeAfter,
} from "../support/stores/room-stores.js";

const logMs = 150_000;

/** Lets a node use a store and close it, which waits for the store's own work. */
async function withNode<Result>(
  store: Store,
  clock: Clock,
  work: (rooms: RoomStore) => Promise<Result>,
): Promise<Result> {
  const rooms = await store.rooms({ clock, logger: systemParts.logger, logMs });
  try {
    return await work(rooms);
  } finally {
    await rooms.close();
  }
}

/** Files have the real time, so they get older only in this way. */
function ageFiles(folder: string, byMs: number): void {
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = join(folder, name);
    const time = new Date(statSync(path).mtimeMs - byMs);
    utimesSync(path, time, time);
  }
}

describe.each([
  ["memory", () => memoryStore()],
  ["files", (folder: string) => fileStore({ folder })],
])("the room store in %s", (_name, createStore) => {
  function setUp() {
    const folder = newStoreFolder();
    const store = createStore(folder);
    const clock = new FakeClock();
    clock.skip(Date.now() - clock.now());

    /** No timer runs. */
    function skip(byMs: number): void {
      clock.skip(byMs);
      ageFiles(folder, byMs);
    }

    const use = <Result>(work: (rooms: RoomStore) => Promise<Result>) => withNode(store, clock, work);

    /** A node runs until this time, and asks for due rooms as nodes do. */
    const runUntil = (timeMs: number) =>
      use(async (rooms) => {
        skip(timeMs - clock.now());
        clock.pass(0);
        await rooms.due(0, timeMs, 10);
      });

    return { store, clock, use, skip, runUntil };
  }

  it("leaves out an entry a few seconds after logMs, and not a younger one, before it has tidied", async () => {
    const { clock, use, skip } = setUp();
    const old = writeAfter();
    const young = writeAfter(old);

    // Both are written in the first seconds of a minute.
    skip(60_000 - (clock.now() % 60_000));
    await use((rooms) => rooms.write(old));
    skip(15_000);
    await use((rooms) => rooms.write(young));
    skip(logMs - 8_000);

    expect(await use((rooms) => rooms.log("room:1", 0))).toEqual([young.entry]);
  });

  it("keeps a young entry on a node whose clock is ahead", async () => {
    const { store, clock } = setUp();
    const ahead = { ...clockAheadBy(3_600_000), every: clock.every.bind(clock) };
    const write = writeAfter();

    await withNode(store, ahead, async (rooms) => {
      await rooms.write(write);
      clock.pass(60_000);
    });
    expect(await withNode(store, ahead, (rooms) => rooms.log("room:1", 0))).toEqual([write.entry]);
  });

  it("keeps an entry for logMs, removes it within a minute more, and keeps the record", async () => {
    const { clock, use, runUntil } = setUp();
    const write = writeAfter();
    const beforeWriteMs = clock.now();
    await use((rooms) => rooms.write(write));
    const afterWriteMs = Date.now();

    // Some file systems round their times.
    await runUntil(beforeWriteMs + logMs - 3_000);
    expect(await use((rooms) => rooms.log("room:1", 0))).toEqual([write.entry]);

    await runUntil(afterWriteMs + logMs + 60_000);
    expect(await use((rooms) => rooms.log("room:1", 0))).toEqual([]);
    expect(await use((rooms) => rooms.read("room:1"))).toMatchObject({ record: write.record });
  });

  it("does not name a removed room, or the time of a refused write, as due for ever", async () => {
    const { clock, use, runUntil } = setUp();
    await use(async (rooms) => {
      const removed = writeAfter(undefined, { room: "room:removed", dueAtMs: 5 });
      await rooms.write(removed);
      await rooms.remove(removed.room, removed.tag);

      await rooms.write(writeAfter());
      expect(await rooms.write(writeAfter(undefined, { dueAtMs: 5 }))).toBe(false);
    });

    await runUntil(clock.now() + 3_600_000);
    expect(await use((rooms) => rooms.due(0, 10, 10))).toEqual([]);
  });

  it("does not look at each room that is not due", async () => {
    skipFlushes();
    const { use } = setUp();
    const laterRooms = 50;
    let comparisons = 0;
    const counted = (timeMs: number) => {
      const count = () => {
        comparisons++;
        return timeMs;
      };
      // A store only compares its limits, and calculates with them. Both call `valueOf`.
      return { valueOf: count } as unknown as number;
    };

    await use(async (rooms) => {
      await rooms.write(writeAfter(undefined, { room: "room:due", dueAtMs: 5 }));
      for (let index = 0; index < laterRooms; index++)
        await rooms.write(writeAfter(undefined, { room: `room:${index}`, dueAtMs: 3_600_000 + index }));

      expect(await rooms.due(counted(0), counted(10), 10)).toEqual([{ room: "room:due", dueAtMs: 5 }]);
    });
    expect(comparisons).toBeLessThan(laterRooms / 2);
  });

  it("leaves no timer after close", async () => {
    const { clock, use } = setUp();

    await use((rooms) => rooms.write(writeAfter()));
    expect(clock.pending).toBe(0);
  });
});

describe("the room store in files, when the clock of the machine jumps ahead", () => {
  it("keeps its entries for logMs more", async () => {
    const folder = newStoreFolder();
    const clock = new FakeClock();
    const rooms = await openRooms(fileStore({ folder }), logMs, clock);
    const write = writeAfter();
    await rooms.write(write);

    const realNow = Date.now;
    const jumped = vi.spyOn(Date, "now").mockImplementation(() => realNow() + 3_600_000);
    onTestFinished(() => jumped.mockRestore());
    ageFiles(folder, 3_600_000);
    expect(await rooms.log("room:1", 0)).toEqual([write.entry]);

    clock.skip(logMs + 1);
    expect(await rooms.log("room:1", 0)).toEqual([]);
  });
});
