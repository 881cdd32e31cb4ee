import { isStoreRefusal, plainMessageOf, SimurghError } from "../../shared/errors.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { lineOf, lineOfRevocations, NO_ROOMS_LINE } from "./export-format.js";
import { readRevocations } from "./revocations.js";
import { readPage } from "./room-pages.js";
import type { RoomPage } from "./stored-rooms-types.js";

/** Maximum unreadable rooms that an error names. */
const NAMED_MAX = 20;

interface ExportPage extends RoomPage<{ readonly name: string; readonly line: string }> {
  /** The lines that follow the rooms. */
  readonly revocations: readonly string[];
}

/** The last page of all rooms has the revocations. They name users, so an export of some rooms, as for one customer, has none. */
export async function exportPage(
  host: AdminHost,
  pattern: string,
  cursor: string | undefined,
): Promise<ExportPage> {
  const nowMs = await nowMsOf(host);
  const page = await readPage(host, pattern, { cursor }, (found) => ({
    name: found.name,
    line: lineOf(found, nowMs),
  }));
  if (pattern !== "*" || page.cursor !== null) return { ...page, revocations: [] };

  try {
    return { ...page, revocations: (await readRevocations(host)).map(lineOfRevocations) };
  } catch (cause) {
    if (!isStoreRefusal(cause)) throw cause;
    return {
      ...page,
      revocations: [],
      unreadable: [...page.unreadable, `revocations: ${plainMessageOf(cause)}`],
    };
  }
}

export async function* exportRooms(host: AdminHost, pattern: string): AsyncIterable<string> {
  // A store may list a room twice.
  const exported = new Set<string>();
  const unreadable: string[] = [];
  let hasLines = false;
  let cursor: string | undefined;

  do {
    const page = await exportPage(host, pattern, cursor);
    for (const { name, line } of page.rooms) {
      if (!exported.has(name)) yield line;
      exported.add(name);
    }
    yield* page.revocations;
    hasLines ||= page.rooms.length + page.revocations.length > 0;

    unreadable.push(...page.unreadable);
    cursor = page.cursor ?? undefined;
  } while (cursor !== undefined);

  if (unreadable.length > 0) {
    const summary = `the export lacks ${unreadable.length} of the rooms, but contains all the others`;
    throw new SimurghError("store_refused", [summary, ...unreadable.slice(0, NAMED_MAX)].join("\n  "));
  }
  if (!hasLines) yield NO_ROOMS_LINE;
}
