/** `idleMs` reaches a room only with a commit. These commands find and erase the rooms that get none any more. */

import { isExpired } from "../jobs/failed-jobs.js";
import { hasJobsOrMembers } from "../record.js";
import { endedTopicOf } from "../storage/system-keys.js";
import { type AdminHost, lacksMethod, nowMsOf } from "./admin-host.js";
import { summaryOf } from "./describe.js";
import { eraseIfUnchanged } from "./erase.js";
import { requireWhole } from "./input-checks.js";
import { type FoundRoom, ROOMS_AT_ONCE, readPage } from "./room-pages.js";
import type { RoomPage, RoomPageOptions, RoomSummary } from "./stored-rooms-types.js";

/** The lowest `idleForMs`, which is also the lowest `idleMs`. */
export const IDLE_FOR_MS_MIN = 1_000;

interface IdleRoom {
  readonly summary: RoomSummary;
  readonly tag: string;
}

export async function listIdleRooms(
  host: AdminHost,
  pattern: string,
  options: RoomPageOptions,
): Promise<RoomPage> {
  const page = await findIdleRooms(host, pattern, options);
  return { ...page, rooms: page.rooms.map(({ summary }) => summary) };
}

export async function eraseIdleRooms(
  host: AdminHost,
  pattern: string,
  options: RoomPageOptions,
): Promise<RoomPage> {
  if (host.store.eraseLog === undefined) throw lacksMethod("eraseLog");

  const page = await findIdleRooms(host, pattern, options);
  const erased: RoomSummary[] = [];

  for (let at = 0; at < page.rooms.length; at += ROOMS_AT_ONCE) {
    const rooms = page.rooms.slice(at, at + ROOMS_AT_ONCE);
    const nowMs = await nowMsOf(host);
    const isErased = await Promise.all(
      rooms.map(({ summary, tag }) => eraseIfUnchanged(host, summary.topic, tag, nowMs)),
    );
    erased.push(...rooms.filter((_, index) => isErased[index]).map(({ summary }) => summary));
  }
  return { ...page, rooms: erased };
}

async function findIdleRooms(
  host: AdminHost,
  pattern: string,
  options: RoomPageOptions,
): Promise<RoomPage<IdleRoom>> {
  const idleForMs = requireWhole("idleForMs", options.idleForMs, IDLE_FOR_MS_MIN);
  const nowMs = await nowMsOf(host);

  const page = await readPage(host, pattern, options, (found) =>
    isIdle(found, idleForMs, nowMs) ? [{ summary: summaryOf(found, nowMs), tag: found.record.tag }] : [],
  );
  return { ...page, rooms: page.rooms.flat() };
}

/** Failed jobs count as work as long as an operator can retry them. */
function isIdle({ name, record }: FoundRoom, idleForMs: number, nowMs: number): boolean {
  const hasEnded = endedTopicOf(name) !== undefined;
  const hasFailedJobs = record.failedJobs.some((job) => !isExpired(job, nowMs));
  const hasWork = record.outbox.length > 0 || hasJobsOrMembers(record) || hasFailedJobs;
  return !hasEnded && !hasWork && nowMs - record.committedAtMs >= idleForMs;
}
