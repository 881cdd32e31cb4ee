import { plainMessageOf } from "../../shared/errors.js";
import type { RoomRecord } from "../record.js";
import { DamagedRoom } from "../storage/damaged-room.js";
import { finalTaskRoomsOf } from "../storage/final-task-rooms.js";
import { RoomStorage } from "../storage/room-storage.js";
import type { AdminHost } from "./admin-host.js";
import { requirePattern, requireWhole } from "./input-checks.js";
import { matchingNames, PAGE_MAX } from "./room-names.js";
import type { RoomPage, RoomPageOptions } from "./stored-rooms-types.js";

const PAGE = 100;

/** Rooms that are read or written at the same time. Each can take megabytes of memory. */
export const ROOMS_AT_ONCE = 20;

/** How long the search for one page may take. If it has not found enough matching rooms by then, the page stays short. */
const SEARCH_MS = 1_000;

const UNNAMED =
  "a room has no readable topic: its file is damaged, or Simurgh 0.3.0 stored only a hash, until the room's next change";

/** An open room, or a room of final tasks. */
export interface FoundRoom {
  readonly name: string;
  readonly record: RoomRecord;
}

/** The room of a name if it is open, and the final tasks in its record that no node has moved to a room of their own yet. */
export async function readRooms(host: AdminHost, name: string): Promise<FoundRoom[]> {
  const { record } = await new RoomStorage(host.store, name, host).read();
  if (record === undefined) return [];

  const found = record.status === "open" ? [{ name, record }] : [];
  for (const final of finalTaskRoomsOf(name, record, host.ids)) {
    const [tag] = await host.store.tags([final.name]);
    if (tag === undefined && final.record !== undefined)
      found.push({ name: final.name, record: final.record });
  }
  return found;
}

/** A page has what `describe` makes of each room. */
export async function readPage<Room>(
  host: AdminHost,
  pattern: string,
  { cursor: start, limit = PAGE }: RoomPageOptions,
  describe: (found: FoundRoom) => Room,
): Promise<RoomPage<Room>> {
  requirePattern(pattern);
  requireWhole("limit", limit, 1, PAGE_MAX);

  const { store, clock, pacer } = host;
  const untilMs = clock.monotonic() + SEARCH_MS;
  const rooms: Room[] = [];
  const unreadable: string[] = [];
  let cursor = start;

  const readOrNote = (name: string): Promise<FoundRoom[]> =>
    readRooms(host, name).catch((cause: unknown) => {
      if (!(cause instanceof DamagedRoom)) throw cause;

      unreadable.push(plainMessageOf(cause));
      return [];
    });

  do {
    const page = await matchingNames(store, pattern, { cursor, limit: limit - rooms.length });
    unreadable.push(...Array.from({ length: page.unnamed ?? 0 }, () => UNNAMED));

    for (let at = 0; at < page.names.length; at += ROOMS_AT_ONCE) {
      const found = await Promise.all(page.names.slice(at, at + ROOMS_AT_ONCE).map(readOrNote));
      await pacer.forEach(found.flat(), (room) => rooms.push(describe(room)));
    }
    cursor = page.cursor;
  } while (cursor !== undefined && rooms.length < limit && clock.monotonic() < untilMs);

  return { rooms, cursor: cursor ?? null, unreadable };
}
