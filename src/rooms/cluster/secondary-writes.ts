import type { RoomDefinition } from "../../channels/room-definition.js";
import { leaveAndFinalTaskTimes } from "../jobs/due-work.js";
import type { RoomRecord } from "../record.js";

/** How long a secondary cluster leaves a due timer to the primary cluster. After that, its own clients would wait in vain. */
const TIMER_WAIT_MS = 3_000;

/** The interval at which a secondary cluster reads the room meanwhile, because it hears no commits of the primary. */
export const SECONDARY_POLL_MS = 20;

/** Whether a secondary cluster must not write a room yet. No action may overtake a due timer, so the commit would fire it. */
export function awaitsTimer(
  record: RoomRecord | undefined,
  definition: RoomDefinition,
  nowMs: number,
): boolean {
  if (record?.status !== "open") return false;

  const timers = record.jobs.filter(({ name }) => definition.timers.has(name));
  const times = [...timers.map(({ dueAtMs }) => dueAtMs), ...leaveAndFinalTaskTimes(record, definition)];

  const dueTimes = times.filter((atMs) => atMs <= nowMs);
  return dueTimes.length > 0 && dueTimes.every((atMs) => nowMs - atMs < TIMER_WAIT_MS);
}
