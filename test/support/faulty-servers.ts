/** The servers of the stores, and the faults that each of them can have. Nodes reach them through a relay, which counts connections. */

import pg from "pg";
import { createClient } from "redis";
import type { Store } from "simurgh";
import { natsStore } from "simurgh/nats";
import { postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { onTestFinished } from "vitest";
import { type Broker, startNats, startRedis } from "./brokers.js";
import { freePort } from "./http.js";
import { askJetStream } from "./jetstream.js";
import { startPostgres } from "./postgres.js";
import { Relay } from "./relay.js";
import { requireServer, type ServerName } from "./servers.js";

/** Ends a fault. */
type Heal = () => Promise<unknown>;

export interface FaultyServer {
  readonly relay: Relay;
  /** The variable of the commands, with the address. */
  readonly env: Readonly<Record<string, string>>;
  readonly store: Store;
  /** The server does not know the login of this one. */
  readonly storeOfStranger: Store;
  /** The server answers reads, and refuses writes. */
  refuseWrites(): Promise<Heal>;
  /** Requests wait. */
  lock(): Promise<Heal>;
  /** Stops the server. It returns with its data. */
  stop(): Promise<Heal>;
}

export interface FaultyStore {
  /** As for `--store`. */
  readonly name: string;
  readonly program: ServerName;
  /** The server ends with the test. */
  start(): Promise<FaultyServer>;
}

async function startPostgresServer(): Promise<FaultyServer> {
  const port = await freePort();
  const server = await startPostgres(["listen_addresses=127.0.0.1", `port=${port}`, "synchronous_commit=on"]);
  onTestFinished(() => server.end());
  const relay = await Relay.start(`127.0.0.1:${port}`);
  const urlOf = (role: string) => `postgresql://${role}@${relay.address}/postgres`;

  async function session(sql: string): Promise<pg.Client> {
    const client = new pg.Client(`postgresql://postgres@127.0.0.1:${port}/postgres`);
    client.on("error", () => {});
    await client.connect();
    await client.query(sql);
    return client;
  }

  return {
    relay,
    env: { DATABASE_URL: urlOf("postgres") },
    store: postgresStore({ url: urlOf("postgres"), createTables: true }),
    storeOfStranger: postgresStore({ url: urlOf("stranger") }),

    // As a hosted database does when its disk is full.
    async refuseWrites() {
      const admin = await session("alter database postgres set default_transaction_read_only = on");
      await admin.query(
        "select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'simurgh%'",
      );
      return () => admin.query("alter database postgres reset all").then(() => admin.end());
    },

    async lock() {
      const admin = await session("begin; lock table simurgh.rooms, simurgh.topics");
      return () => admin.end();
    },

    async stop() {
      await server.stop("fast");
      return () => server.start();
    },
  };
}

async function faultsOf(server: Broker): Promise<Pick<FaultyServer, "relay" | "lock" | "stop">> {
  onTestFinished(() => server.end());

  return {
    relay: await Relay.start(`127.0.0.1:${server.port}`),

    async lock() {
      server.freeze();
      return async () => server.thaw();
    },

    async stop() {
      await server.kill();
      return () => server.restart();
    },
  };
}

async function startRedisServer(): Promise<FaultyServer> {
  const server = await startRedis(requireServer("redis-server"), ["--appendonly", "yes"]);
  const faults = await faultsOf(server);
  const url = `redis://${faults.relay.address}`;

  async function limitMemory(bytes: number): Promise<void> {
    const admin = await createClient({ url: `redis://127.0.0.1:${server.port}` }).connect();
    await admin.configSet("maxmemory", String(bytes));
    admin.destroy();
  }

  return {
    ...faults,
    env: { REDIS_URL: url },
    store: redisStore({ url }),
    storeOfStranger: redisStore({ url: `redis://stranger:wrong@${faults.relay.address}` }),

    async refuseWrites() {
      await limitMemory(1);
      return () => limitMemory(0);
    },
  };
}

async function startNatsServer(): Promise<FaultyServer> {
  const login = "authorization { users: [{ user: app, password: right }] }\nno_auth_user: app";
  const server = await startNats(requireServer("nats-server"), `jetstream { store_dir: data }\n${login}`);
  const faults = await faultsOf(server);
  const servers = faults.relay.address;

  async function limitMessages(bytes: number): Promise<void> {
    for (const stream of ["simurgh_log", "simurgh_history"]) {
      const { config } = await askJetStream<{ config: object }>(server, `STREAM.INFO.${stream}`);
      await askJetStream(server, `STREAM.UPDATE.${stream}`, { ...config, max_msg_size: bytes });
    }
  }

  return {
    ...faults,
    env: { NATS_URL: servers },
    // Otherwise the node would learn the address of the server itself.
    store: natsStore({ servers, client: { ignoreClusterUpdates: true } }),
    storeOfStranger: natsStore({ servers, client: { user: "app", pass: "wrong" } }),

    async refuseWrites() {
      await limitMessages(1);
      return () => limitMessages(-1);
    },
  };
}

export const faultyStores: readonly FaultyStore[] = [
  { name: "postgres", program: "pg_ctlcluster", start: startPostgresServer },
  { name: "redis", program: "redis-server", start: startRedisServer },
  { name: "nats", program: "nats-server", start: startNatsServer },
];
