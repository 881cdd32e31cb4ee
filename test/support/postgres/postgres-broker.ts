import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { type PostgresEngineOptions, postgresEngine } from "../../../src/postgres.js";
import type { Broker } from "../brokers/brokers.js";
import { freePort } from "../http.js";
import { descendants } from "../program.js";
import { psql, startPostgres } from "./postgres.js";

export function urlAt(port: number | string, login = "postgres"): string {
  return `postgresql://${login}@127.0.0.1:${port}/postgres`;
}

export function engineAt(port: number | string, options: PostgresEngineOptions = {}): PubSubAdapter {
  return postgresEngine({ url: urlAt(port), createTables: true, ...options });
}

/** Starts PostgreSQL on a free port, without any tables. */
export async function startPostgresBroker(settings: readonly string[] = []): Promise<Broker> {
  const port = await freePort();
  const server = await startPostgres([`port=${port}`, "listen_addresses=127.0.0.1", ...settings]);
  const { folder } = server;

  const pid = () => Number.parseInt(readFileSync(join(folder, "data/postmaster.pid"), "utf8"), 10);
  const frozen: number[] = [];
  const thaw = () => {
    for (const one of frozen.splice(0)) process.kill(one, "SIGCONT");
  };

  return {
    port,
    folder,
    get pid() {
      return pid();
    },
    get output() {
      return readFileSync(join(folder, "log"), "utf8");
    },
    kill: () => server.stop(),
    restart: () => server.start(),
    freeze() {
      // Each session is a process. The suspended parent starts no further one.
      process.kill(pid(), "SIGSTOP");
      frozen.push(...descendants(pid()), pid());
      for (const one of frozen) process.kill(one, "SIGSTOP");
    },
    thaw,
    end() {
      thaw();
      return server.end();
    },
  };
}

/** Accepts only the user `ada` with the password `lovelace`, who owns the database and is no superuser. */
export async function startLockedPostgres(): Promise<Broker> {
  const broker = await startPostgresBroker();
  await psql(
    urlAt(broker.port),
    "create role ada login password 'lovelace'; alter database postgres owner to ada; checkpoint;",
  );

  writeFileSync(join(broker.folder, "data/pg_hba.conf"), "host all all 127.0.0.1/32 md5\n");
  await broker.kill();
  await broker.restart();
  return broker;
}
