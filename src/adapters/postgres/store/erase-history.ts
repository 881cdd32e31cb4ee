import { createTombstone } from "../../../history/log/gaps.js";
import { defaultLimits } from "../../../options/history-limits.js";
import { systemRandom } from "../../../system/random.js";
import { hostWithoutNode } from "../../shared/host-without-node.js";
import { cannotOpen } from "../../shared/store-errors.js";
import { hasCode, sqlStates, unwrapped } from "../connection/postgres-errors.js";
import { Database, type DatabaseSettings } from "./database.js";
import { PostgresLog } from "./postgres-log.js";

/** Appends a tombstone, if the database has the topic. Rejects with `store_unusable`. */
export async function eraseHistory(settings: DatabaseSettings, stream: string): Promise<void> {
  const database = await openIfInstalled(settings);
  if (database === undefined) return;

  const log = new PostgresLog(database, settings, { limits: defaultLimits });
  const { id, data } = createTombstone(systemRandom);

  try {
    if (await log.has(stream)) await log.append(stream, id, Buffer.from(data));
  } catch (cause) {
    throw cannotOpen("postgres", cause);
  } finally {
    log.close();
  }
}

async function openIfInstalled(settings: DatabaseSettings): Promise<Database | undefined> {
  try {
    return await Database.open({ ...settings, createTables: false }, hostWithoutNode);
  } catch (error) {
    if (hasCode(sqlStates.missing, unwrapped(error))) return undefined;
    throw error;
  }
}
