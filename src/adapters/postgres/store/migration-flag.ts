import type { HandoverMark } from "../../../history/store.js";
import { positionMs } from "../../../history/stored/stream-link.js";
import { type Database, type DatabaseSettings, literal } from "./database.js";

/** The migration flag is a row of `topics` that no topic can have, and expires like the others. */
export function postgresMigrationFlag(
  database: Database,
  { schema, prefix }: DatabaseSettings,
): HandoverMark {
  const key = literal(`${prefix}:handed-over`);

  return {
    async isSet() {
      const rows = await database.query(
        `select key from ${schema}.topics where key = ${key} and expires_at > now()`,
      );
      return rows.length > 0;
    },
    async set() {
      await database.query(`insert into ${schema}.topics (key, epoch, number, bytes, store_epoch, expires_at)
        values (${key}, '', 0, 0, '', now() + ${positionMs} * interval '1 ms')
        on conflict (key) do update set expires_at = excluded.expires_at`);
    },
    async clear() {
      await database.query(`delete from ${schema}.topics where key = ${key}`);
    },
  };
}
