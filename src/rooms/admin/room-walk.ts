import { plainMessageOf, SimurghError } from "../../shared/errors.js";
import { DamagedRoom } from "../storage/damaged-room.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { requirePattern, requireTopic } from "./input-checks.js";
import { finalTaskNames, matchingNames, PAGE_MAX } from "./room-names.js";
import { ROOMS_AT_ONCE } from "./room-pages.js";

/** Changes each room of a pattern, also those of final tasks, and adds up the counts. `counted` says in an error what they are. */
export async function countInRooms(
  host: AdminHost,
  pattern: string,
  counted: string,
  change: (room: string, nowMs: number) => Promise<number>,
): Promise<number> {
  let sum = 0;
  let damage: DamagedRoom | undefined;

  // A damaged room must not hold up the rooms after it.
  const postponeDamage = (cause: unknown): number => {
    if (!(cause instanceof DamagedRoom)) throw cause;
    damage = cause;
    return 0;
  };

  for await (const names of pagesOf(host, requirePattern(pattern))) {
    while (names.length > 0) {
      const nowMs = await nowMsOf(host);
      const changes = names.splice(0, ROOMS_AT_ONCE).map((name) => change(name, nowMs).catch(postponeDamage));
      for (const count of await Promise.all(changes)) sum += count;
    }
  }

  if (damage === undefined) return sum;
  throw new SimurghError(damage.code, `${counted}: ${sum}, but ${plainMessageOf(damage)}`);
}

async function* pagesOf({ store }: AdminHost, pattern: string): AsyncIterable<string[]> {
  if (!pattern.endsWith("*")) {
    yield [requireTopic(pattern), ...(await finalTaskNames(store, pattern))];
    return;
  }

  let cursor: string | undefined;
  do {
    const page = await matchingNames(store, pattern, { cursor, limit: PAGE_MAX });
    yield [...page.names];
    cursor = page.cursor;
  } while (cursor !== undefined);
}
