import { error } from "simurgh";
import { db } from "../setup/database.js";
import { databaseAway } from "../shared.js";

const outage = error({ reason: databaseAway });

/**
 * Turns a failure into a reply if the database is away, and otherwise lets the handler crash.
 * The page waits for as long as an outage lasts, but gives up after a few crashes.
 */
export async function replyIfOutage(cause: unknown): Promise<typeof outage> {
  try {
    await db.query("select 1");
  } catch (probeFailure) {
    console.warn(`database unavailable: ${cause}, then ${probeFailure}`);
    return outage;
  }
  throw cause;
}
