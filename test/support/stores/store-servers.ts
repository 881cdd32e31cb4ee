/** The stores that have a server, each at a port, so that a relay can be in between. */

import type { Store } from "simurgh";
import { natsStore } from "simurgh/nats";
import { postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { startRedis } from "../brokers/brokers.js";
import { startJetStream } from "../brokers/jetstream.js";
import { freePort } from "../http.js";
import { startPostgres } from "../postgres/postgres.js";
import { requireServer } from "../servers.js";

export interface RunningServer {
  readonly port: number;
  end(): Promise<void>;
}

interface StoreWithServer {
  readonly name: string;
  readonly missing: boolean;
  start(): Promise<RunningServer>;
  storeAt(address: string, prefix: string): Store;
}

const natsServer = requireServer("nats-server");
const redisServer = requireServer("redis-server");

export const inNats: StoreWithServer = {
  name: "NATS",
  missing: natsServer.missing,
  start: () => startJetStream(natsServer),
  storeAt: (servers, prefix) => natsStore({ servers, prefix, client: { ignoreClusterUpdates: true } }),
};

const inRedis: StoreWithServer = {
  name: "Redis",
  missing: redisServer.missing,
  start: () => startRedis(redisServer),
  storeAt: (address, prefix) => redisStore({ url: `redis://${address}`, prefix }),
};

const inPostgres: StoreWithServer = {
  name: "PostgreSQL",
  missing: requireServer("pg_ctlcluster").missing,
  async start() {
    const port = await freePort();
    const { end } = await startPostgres(["listen_addresses=127.0.0.1", `port=${port}`]);
    return { port, end };
  },
  storeAt: (address, prefix) =>
    postgresStore({ url: `postgresql://postgres@${address}/postgres`, prefix, createTables: true }),
};

/** Those whose programs are installed. */
export const storesWithServers = [inNats, inRedis, inPostgres].filter(({ missing }) => !missing);
