import { chmodSync, mkdtempSync, rmSync, symlinkSync, unlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lasting } from "../../support/lasting.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { copyServer, psql, startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { until } from "../../support/wait.js";
import type { Ends, Network } from "../network.js";
import type { Stage } from "../scene.js";
import { installed } from "./programs.js";

/** The PostgreSQL of a run. The engine, the store and the outbox share it, so its faults hit them together. */
export interface SharedPostgres {
  /** A direct address, which stays the same in a failover. */
  readonly url: string;
  /** The address for nodes: that of the pooler, if the run has one. */
  readonly nodeUrl: string;
  urlThrough(network: Network, ends: Ends): Promise<string>;
  /** A clean restart, which excuses nothing. */
  restart(downMs: number): Promise<void>;
  crash(downMs: number): Promise<void>;
  failOver(downMs: number): Promise<void>;
}

/** An acknowledged commit must survive the crash of the server. */
const durable = ["fsync=on", "synchronous_commit=on"];

const servers = new WeakMap<Stage, SharedPostgres>();

/** The first set-up that asks starts the server. */
export async function postgresOf(stage: Stage): Promise<SharedPostgres> {
  const server = servers.get(stage) ?? (await start(stage));
  servers.set(stage, server);
  return server;
}

async function start({ plan, journal, atEnd }: Stage): Promise<SharedPostgres> {
  const isStore = plan.setups.some(({ name, role }) => name === "postgres" && role === "store");
  let primary = await startPostgres(durable);
  atEnd(primary.end);

  // The link stands for the host name that a provider moves to the new primary.
  const folder = mkdtempSync(join(tmpdir(), "simurgh-primary-"));
  atEnd(() => rmSync(folder, { recursive: true }));
  const link = join(folder, "primary");
  symlinkSync(primary.folder, link);
  const url = urlOf(link, "postgres");

  // PgBouncer runs as another user.
  chmodSync(folder, 0o755);
  const pooler = plan.hasPooler
    ? await startPgBouncer(installed("pgbouncer"), { folder: link }, "transaction", [
        "default_pool_size = 20",
      ])
    : undefined;
  if (pooler !== undefined) atEnd(pooler.end);
  const nodeUrl = pooler === undefined ? url : urlAt(pooler.port);

  async function stopFor(downMs: number, mode: "fast" | "immediate"): Promise<void> {
    if (isStore) journal.storeStopsFor(downMs);
    await primary.stop(mode);
    await lasting(downMs);
  }

  return {
    url,
    nodeUrl,

    async urlThrough(network, ends) {
      if (!network.isRelayed) return nodeUrl;

      const target =
        pooler === undefined
          ? { path: join(link, ".s.PGSQL.5432") }
          : { host: "127.0.0.1", port: pooler.port };
      return urlAt(await network.relay(ends, target));
    },

    async restart(downMs) {
      journal.note(`stop PostgreSQL for ${downMs} ms`);
      await stopFor(downMs, "fast");
      await primary.start();
    },

    async crash(downMs) {
      const crashedAtMs = Date.now();
      journal.note(`crash PostgreSQL for ${downMs} ms`);
      await stopFor(downMs, "immediate");
      await primary.start();

      if (isStore) journal.excuse("the store crashed", crashedAtMs);
    },

    async failOver(downMs) {
      const standby = await copyServer(primary, durable);
      atEnd(standby.end);
      await makeStandbySynchronous(url);

      const crashedAtMs = Date.now();
      journal.note(`crash PostgreSQL, and promote its standby after ${downMs} ms`);
      // The address moves first, so that the nodes also meet a server that is read-only.
      unlinkSync(link);
      symlinkSync(standby.folder, link);
      await stopFor(downMs, "immediate");
      await standby.promote();
      primary = standby;
      journal.note("the standby is promoted");

      if (isStore) journal.excuse("the store failed over", crashedAtMs);
    },
  };
}

/** Afterwards, the standby has every commit that is acknowledged. */
async function makeStandbySynchronous(primaryUrl: string): Promise<void> {
  await psql(primaryUrl, "alter system set synchronous_standby_names = '*'; select pg_reload_conf();");

  const check =
    "do $$ begin assert exists (select from pg_stat_replication where sync_state = 'sync'); end $$";
  await until(() => psql(primaryUrl, check).then(() => true), "the standby is synchronous");

  // Commits wait only when the checkpointer has read the setting. These then wait for all before them.
  await psql(primaryUrl, "checkpoint; create table replicated (); drop table replicated;");
}
