import type {
  JobDetails,
  MemberDetails,
  RoomDetails,
  RoomSummary,
} from "../../rooms/admin/stored-rooms-types.js";
import { asOneLine } from "../../system/output.js";
import { table } from "../commands/fleet.js";

export function listTable(rooms: readonly RoomSummary[]): string {
  const rows = rooms.map(
    ({ topic, hasEnded, isOnHold, bytes, stateVersion, revision, changedAtMs, givenUp }) => [
      topic + (hasEnded ? " (ended)" : "") + (isOnHold ? " (on hold)" : ""),
      bytes,
      stateVersion,
      revision,
      timeOf(changedAtMs),
      givenUp,
    ],
  );
  return safeTable(["TOPIC", "BYTES", "VERSION", "REVISION", "CHANGED", "GIVEN UP"], rows);
}

export function detailTables(room: RoomDetails): string {
  const parts = [listTable([room])];
  if (room.members.length > 0) parts.push(memberTable(room.members));
  if (room.jobs.length > 0) parts.push(jobTable(room.jobs));

  return [...parts, stateText(room)].join("\n");
}

export function stateText({ state }: RoomDetails): string {
  return `${JSON.stringify(state, null, 2)}\n`;
}

function memberTable(members: readonly MemberDetails[]): string {
  const rows = members.map(({ id, user = "-", leavesAtMs, assigns }) => [
    id,
    user,
    leavesAtMs === null ? "connected" : `leaves at ${timeOf(leavesAtMs)}`,
    JSON.stringify(assigns),
  ]);
  return safeTable(["MEMBER", "USER", "STATUS", "ASSIGNS"], rows);
}

function jobTable(jobs: readonly JobDetails[]): string {
  const rows = jobs.map(({ name, key, status, atMs, attempts, lastError }) => [
    name,
    key || "-",
    status,
    atMs === null ? "-" : timeOf(atMs),
    attempts,
    lastError ?? "-",
  ]);
  return safeTable(["TIMER OR TASK", "KEY", "STATUS", "AT", "ATTEMPTS", "LAST ERROR"], rows);
}

/** A timer can be due later than a date can tell. */
function timeOf(atMs: number): string {
  return new Date(atMs).toJSON()?.replace(/\.\d+Z$/, "Z") ?? "never";
}

/** A line break in a cell would look like another row. */
function safeTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  return table([head, ...rows.map((row) => row.map((cell) => asOneLine(String(cell))))]);
}
