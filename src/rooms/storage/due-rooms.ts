import type { DueRoom, RoomStore } from "../store.js";

const FIRST_LIMIT = 1_000;

/** All rooms that are due between two times. */
export async function allDueRooms(
  store: RoomStore,
  fromMs: number,
  untilMs: number,
): Promise<readonly DueRoom[]> {
  const found = new Map<string, DueRoom>();

  for (let limit = FIRST_LIMIT, pageFromMs = fromMs; ; ) {
    const page = await store.due(pageFromMs, untilMs, limit);
    for (const due of page) found.set(due.room, due);
    if (page.length < limit) return [...found.values()];

    // Any number of rooms can share one time, and then only a longer page gets past it.
    const lastMs = page.at(-1)?.dueAtMs ?? pageFromMs;
    if (lastMs === pageFromMs) limit *= 4;
    pageFromMs = lastMs;
  }
}
