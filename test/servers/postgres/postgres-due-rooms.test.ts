import { installSql, postgresStore } from "simurgh/postgres";
import { describe, expect, it } from "vitest";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { startCluster } from "../../support/postgres/postgres-cluster.js";
import { requireServer } from "../../support/servers.js";
import { startNotesNode } from "../../support/stores/notes-app.js";
import { until } from "../../support/wait.js";

/** As many as 100 rooms leave in ten minutes, if each ticks five times a second. */
const OLD_VERSIONS = 300_000;

describe.skipIf(requireServer("pg_ctlcluster").missing)("beside an open snapshot", () => {
  it("the poll for due rooms skips their old versions, also if a room stays due", {
    timeout: 90_000,
  }, async () => {
    const { server, admin, openSession, select } = await startCluster();
    await admin.query(`${installSql()}; create table orders ()`);
    await openSession("begin isolation level repeatable read; select from orders");

    const insert = (key: string, dueAtMs: string, from = "") =>
      admin.query(`insert into simurgh.rooms
        select 'simurgh:t:' || ${key}, 'simurgh', to_json(${key}), 'tag', '{"format": 1}', ${dueAtMs} ${from}`);
    await insert(
      "'old:' || n",
      `${Date.now() - 60_000} - 2 * n`,
      `from generate_series(1, ${OLD_VERSIONS}) n`,
    );
    await admin.query("delete from simurgh.rooms");
    await insert("'no-channel:1'::text", String(Date.now() - 3_600_000));

    const ofIndex = (column: string) =>
      select(`select ${column} from pg_stat_user_indexes where indexrelname = 'rooms_prefix_due_at_ms_idx'`);
    await admin.query("analyze simurgh.rooms");
    await startNotesNode(postgresStore({ url: urlAt(server.port) }));
    await until(async () => (await ofIndex("idx_scan")) >= 6, "the first rounds", 30_000);

    const [scans, entries] = [await ofIndex("idx_scan"), await ofIndex("idx_tup_read")];
    await until(async () => (await ofIndex("idx_scan")) >= scans + 20, "further rounds", 30_000);

    // The rounds may include a full search or two.
    expect((await ofIndex("idx_tup_read")) - entries).toBeLessThan(3 * OLD_VERSIONS);
  });
});
