import { postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { Dialer } from "../../../src/adapters/postgres/connection/dialer.js";
import { Pool } from "../../../src/adapters/postgres/connection/pool.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { createDatabase } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { openRooms, writeAfter } from "../../support/stores/room-stores.js";

const pgbouncer = requireServer("pgbouncer");

/** Whether a frequent statement is prepared while it runs. */
async function prepares(url: string): Promise<boolean> {
  const dropped = new AbortController();
  onTestFinished(() => dropped.abort());

  const pool = new Pool(new Dialer({ url, client: undefined }, "store"), {
    ...systemParts,
    dropped: dropped.signal,
    onDead() {},
  });
  return (await pool.call("select $1::int from pg_prepared_statements", ["1"])).length > 0;
}

async function openStore() {
  const database = await createDatabase();
  onTestFinished(() => database.end());
  const rooms = await openRooms(postgresStore({ url: database.url }));

  let last: ReturnType<typeof writeAfter> | undefined;
  const write = () => {
    last = writeAfter(last);
    return rooms.write(last);
  };
  return { client: database.client, write };
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("prepared statements", () => {
  it.skipIf(pgbouncer.missing)("are used on a direct connection, but not through PgBouncer", async () => {
    const database = await createDatabase(undefined, "");
    onTestFinished(() => database.end());
    const { port, end } = await startPgBouncer(pgbouncer, database);
    onTestFinished(end);
    const { url } = database;

    expect(await prepares(url)).toBe(true);
    expect(await prepares(`${url}&port=${port}`)).toBe(false);
  });

  it("fail no write if the session keeps losing them", async () => {
    const { client, write } = await openStore();
    await client.query(`
      create function forget() returns trigger language plpgsql as $$ begin execute 'deallocate all'; return null; end $$;
      create trigger forget after insert on simurgh.room_log execute function forget()`);

    for (let count = 0; count < 3; count++) expect(await write()).toBe(true);
  });

  it("write nothing once a restore has dropped a key", async () => {
    const { client, write } = await openStore();
    // PostgreSQL keeps a plan from the sixth run on.
    for (let count = 0; count < 8; count++) await write();

    await client.query("alter table simurgh.topics drop constraint topics_pkey");
    await expect(write()).rejects.toThrow("topics_pkey");
  });
});
