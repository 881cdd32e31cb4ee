import type { DueRoom, RoomStore } from "../store.js";

const FIRST_LIMIT = 1_000;

/** All rooms that are due between two times. The limit grows instead of paging, because any number of rooms can share one time. */
export async function allDueRooms(
  store: RoomStore,
  fromMs: number,
  untilMs: number,
): Promise<readonly DueRoom[]> {
  for (let limit = FIRST_LIMIT; ; limit *= 4) {
    const rooms = await store.due(fromMs, untilMs, limit);
    if (rooms.length < limit) return rooms;
  }
}
