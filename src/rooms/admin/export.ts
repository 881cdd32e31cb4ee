import { SimurghError } from "../../shared/errors.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { lineOf } from "./export-format.js";
import { readPage } from "./room-pages.js";
import type { RoomPage } from "./stored-rooms-types.js";

/** Maximum unreadable rooms that an error names. */
const NAMED_MAX = 20;

export async function exportPage(
  host: AdminHost,
  pattern: string,
  cursor: string | undefined,
): Promise<RoomPage<{ readonly name: string; readonly line: string }>> {
  const nowMs = await nowMsOf(host);
  return readPage(host, pattern, { cursor }, (found) => ({ name: found.name, line: lineOf(found, nowMs) }));
}

export async function* exportRooms(host: AdminHost, pattern: string): AsyncIterable<string> {
  // A store may list a room twice.
  const exported = new Set<string>();
  const unreadable: string[] = [];
  let cursor: string | undefined;

  do {
    const page = await exportPage(host, pattern, cursor);
    for (const { name, line } of page.rooms) {
      if (!exported.has(name)) yield line;
      exported.add(name);
    }

    unreadable.push(...page.unreadable);
    cursor = page.cursor ?? undefined;
  } while (cursor !== undefined);

  if (unreadable.length === 0) return;
  const summary = `the export lacks ${unreadable.length} of the rooms, but contains all the others`;
  throw new SimurghError("store_refused", [summary, ...unreadable.slice(0, NAMED_MAX)].join("\n  "));
}
