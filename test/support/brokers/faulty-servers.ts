/** The lasting stores, and the faults that each of them can have. Nodes reach a server through a relay, which counts connections. */

import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { createClient } from "redis";
import { fileStore, type Store } from "simurgh";
import { natsStore } from "simurgh/nats";
import { postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { onTestFinished } from "vitest";
import { freePort } from "../http.js";
import { pgDump, psql, startPostgres } from "../postgres/postgres.js";
import { fixture, startProgram } from "../program.js";
import { Relay } from "../relay.js";
import { requireServer, type ServerName } from "../servers.js";
import { newStoreFolder } from "../stores/room-stores.js";
import { type Broker, durableRedis, startNats, startRedis } from "./brokers.js";
import { askJetStream, backUpStreams } from "./jetstream.js";

/** Ends a fault. */
type Heal = () => Promise<unknown>;

export interface FaultyServer {
  /** The connections of the nodes: all so far, and those that are open. */
  readonly relay: Pick<Relay, "accepted" | "connections">;
  /** The variable of the commands, with the address. */
  readonly env: Readonly<Record<string, string>>;
  readonly store: Store;
  /** The server does not know the login of this one. */
  readonly storeOfStranger?: Store;
  /** The server answers reads, and refuses writes. */
  refuseWrites(): Promise<Heal>;
  /** Requests wait. */
  lock(): Promise<Heal>;
  /** Stops the server. It returns with its data. */
  stop(): Promise<Heal>;
  /** Makes a backup as the manual says. Resolves with the function that puts it back. */
  backUp(): Promise<() => Promise<unknown>>;
}

export interface FaultyStore {
  /** As for `--store`. */
  readonly name: string;
  /** What the store or its faults need. */
  readonly program: ServerName;
  /** The server ends with the test. */
  start(): Promise<FaultyServer>;
}

async function startFolder(): Promise<FaultyServer> {
  const parent = newStoreFolder();
  const [folder, elsewhere] = [join(parent, "store"), join(parent, "elsewhere")];
  const limitFileSize = (bytes: string) =>
    execFileSync("prlimit", [`--pid=${process.pid}`, `--fsize=${bytes}:`]);

  return {
    relay: { accepted: 0, connections: 0 },
    env: { SIMURGH_STORE_FOLDER: folder },
    store: fileStore({ folder }),

    // As a quota does. The nodes run in this process.
    async refuseWrites() {
      const heal = async () => void limitFileSize("unlimited");
      onTestFinished(heal);
      limitFileSize("0");
      return heal;
    },

    async lock() {
      const holder = startProgram(requireServer("python3").path, [fixture("hold-leases.py"), folder]);
      onTestFinished(() => void holder.child.kill());
      await holder.line("held");
      return async () => holder.child.kill();
    },

    // As when its disk is unmounted.
    async stop() {
      renameSync(folder, elsewhere);
      return async () => renameSync(elsewhere, folder);
    },

    // The file `store` keeps its inode, as after the snapshot of a disk is rolled back.
    async backUp() {
      cpSync(folder, elsewhere, { recursive: true });

      return async () => {
        for (const name of readdirSync(folder))
          if (name !== "store") rmSync(join(folder, name), { recursive: true });
        cpSync(elsewhere, folder, { recursive: true, force: false });
      };
    },
  };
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

    async backUp() {
      const dump = await pgDump(urlOf("postgres"), "--schema=simurgh", "--clean");
      return () => psql(urlOf("postgres"), dump);
    },
  };
}

async function faultsOf(server: Broker): Promise<Pick<FaultyServer, "lock" | "stop"> & { relay: Relay }> {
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
  const server = await startRedis(requireServer("redis-server"), durableRedis);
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

    async backUp() {
      const [files, copy] = [join(server.folder, "appendonlydir"), join(server.folder, "copy")];
      cpSync(files, copy, { recursive: true });

      return async () => {
        await server.kill();
        rmSync(files, { recursive: true });
        renameSync(copy, files);
        await server.restart();
      };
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

    backUp: () => backUpStreams(server),
  };
}

export const faultyPostgres: FaultyStore = {
  name: "postgres",
  program: "pg_ctlcluster",
  start: startPostgresServer,
};

/** The stores on a server. They keep the history, too. */
export const faultyServers: readonly FaultyStore[] = [
  faultyPostgres,
  { name: "redis", program: "redis-server", start: startRedisServer },
  { name: "nats", program: "nats-server", start: startNatsServer },
];

export const faultyStores: readonly FaultyStore[] = [
  { name: "files", program: "python3", start: startFolder },
  ...faultyServers,
];
