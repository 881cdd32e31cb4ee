import fs, { mkdtempSync, type NoParamCallback, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RoomNames, RoomStore, RoomWrite, Store } from "simurgh";
import type { OpenRoomStores } from "simurgh/testing";
import { onTestFinished, vi } from "vitest";
import type { Clock } from "../../../src/shared/clock.js";
import { systemParts } from "../engines/pubsub-engines.js";
import { isThorough } from "../rounds.js";

let lastId = 0;

/** Separates the data of one test from that of the others on the same server. */
export function newPrefix(): string {
  lastId++;
  return `test${lastId}`;
}

/** An empty folder for a file store, until the test ends. */
export function newStoreFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** The file store flushes folders with `fsync`, and files with `fdatasync`. This replaces one of them until the test ends. */
export function replaceFlush(
  name: "fsync" | "fdatasync",
  flush: (file: number, done: NoParamCallback) => void,
): void {
  const spy = vi.spyOn(fs, name).mockImplementation(flush);
  syncBuiltinESMExports();

  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

/**
 * Lets the file store commit without waiting for the disk, until the test ends. A commit flushes four to ten times, a laptop can take 20 ms
 * for each, and only a power failure would show the difference. Use it in a test with more than ten rooms or twenty commits. `test:release`
 * keeps the flushes.
 */
export function skipFlushes(): void {
  if (isThorough) return;

  for (const name of ["fsync", "fdatasync"] as const)
    replaceFlush(name, (_file, done) => setImmediate(done, null));
}

/** For `roomStoreCases`: each case gets a prefix of its own. */
export function openerOf(createStore: (prefix: string) => Store): OpenRoomStores {
  return (count, logMs) => {
    const store = createStore(newPrefix());
    return Promise.all(Array.from({ length: count }, () => store.rooms({ ...systemParts, logMs })));
  };
}

/** The clock of this machine, with a wrong time of day. */
export function clockAheadBy(aheadMs: number): Clock {
  return { ...systemParts.clock, now: () => Date.now() + aheadMs };
}

/** Opens the rooms of a store until the test ends. */
export async function openRooms(
  store: Store,
  logMs = 150_000,
  clock = systemParts.clock,
): Promise<RoomStore> {
  const rooms = await store.rooms({ ...systemParts, clock, logMs });
  onTestFinished(() => rooms.close());
  return rooms;
}

/** The write after `previous`, or the first one of a room. */
export function writeAfter(previous?: RoomWrite, changes: Partial<RoomWrite> = {}): RoomWrite {
  lastId++;
  const tag = `tag-${lastId}`;

  return {
    room: previous?.room ?? "room:1",
    expectedTag: previous?.tag,
    tag,
    version: (previous?.version ?? 0) + 1,
    record: `"record ${tag}"`,
    entry: `"entry ${tag}"`,
    dueAtMs: undefined,
    ...changes,
  };
}

/** Creates `room:0` and so on. Resolves with the writes, sorted by room. */
export async function createRooms(rooms: RoomStore, count: number): Promise<RoomWrite[]> {
  const names = Array.from({ length: count }, (_, index) => `room:${index}`).sort();
  const writes = names.map((room) => writeAfter(undefined, { room }));

  await Promise.all(writes.map((write) => rooms.write(write)));
  return writes;
}

export async function firstPage(rooms: RoomStore, limit: number, prefix = ""): Promise<RoomNames> {
  if (rooms.list === undefined) throw new Error("the store has no list");
  return rooms.list({ prefix, cursor: undefined, limit });
}

/** All pages of a list from a cursor on, sorted. */
export async function listAll(
  rooms: RoomStore,
  limit = 1_000,
  start?: string,
): Promise<{ names: string[]; unnamed: number }> {
  const names: string[] = [];
  let unnamed = 0;
  let cursor = start;

  do {
    const page = await rooms.list?.({ prefix: "", cursor, limit });
    if (page === undefined) throw new Error("the store has no list");

    names.push(...page.names);
    unnamed += page.unnamed ?? 0;
    cursor = page.cursor;
  } while (cursor !== undefined);
  return { names: names.sort(), unnamed };
}
