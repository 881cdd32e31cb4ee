/** The memory store ends with its node, so that node saves its rooms before it stops. */

import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Clock } from "../../shared/clock.js";
import { settlesWithin } from "../../shared/settles-within.js";
import type { RoomMaintenance } from "../maintenance.js";
import { hasFinalTasks, type Job } from "../record.js";

const LAST_SAVES_MS = 5_000;

/** A save that has failed already isn't worth a wait. */
export function isUntriedSave({ name, lastError }: Job, { save }: RoomDefinition): boolean {
  return name === save?.task && lastError === undefined;
}

/** Waits for commits and not for timers, which a test may have stopped. */
export async function finishSaves(openRooms: () => Iterable<RoomMaintenance>, clock: Clock): Promise<void> {
  const untilMs = clock.monotonic() + LAST_SAVES_MS;

  while (clock.monotonic() < untilMs) {
    const rooms = [...openRooms()].filter(isUnsaved);
    if (rooms.length === 0) return;

    const commits = rooms.map((maintenance) => maintenance.nextAdvance());
    for (const { room } of rooms) room.runDueWork();

    await settlesWithin(clock, untilMs - clock.monotonic(), Promise.all(commits));
  }
}

function isUnsaved({ room: { record, definition } }: RoomMaintenance): boolean {
  if (record === undefined || definition.save === undefined) return false;
  return hasFinalTasks(record) || record.jobs.some((job) => isUntriedSave(job, definition));
}
