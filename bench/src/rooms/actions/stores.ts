/** The stores, as the process that measures sees them. */

import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { listenersAt, postgresCpuS, processCpuS } from "../../support/cpu.js";

export const STORE_NAMES = ["postgres", "files", "memory", "redis", "nats"] as const;

export type StoreName = (typeof STORE_NAMES)[number];

export interface BenchStore {
  readonly name: StoreName;
  /** Empty if the store has no server. */
  readonly url: string;
  /** Names an unused schema, prefix or folder. So each version creates its store, in its own format. */
  newPlace(): string;
  removePlace(place: string): Promise<unknown>;
  /** The CPU time of the store's server. NaN if that runs elsewhere. */
  cpuS(): Promise<number>;
  close(): Promise<void>;
}

const LOOPBACK = ["localhost", "127.0.0.1", "[::1]"];

const newName = () => `simurgh_bench_${randomBytes(4).toString("hex")}`;

const defaults: Omit<BenchStore, "name"> = {
  url: "",
  newPlace: newName,
  removePlace: async () => {},
  cpuS: async () => 0,
  close: async () => {},
};

export async function withStore<Result>(
  name: StoreName,
  use: (store: BenchStore) => Promise<Result>,
): Promise<Result> {
  const store = await openStore(name);

  try {
    if (Number.isNaN(await store.cpuS()))
      throw new Error(`the CPU time of ${name} is unknown: run its server on this machine, with Linux`);

    return await use(store);
  } finally {
    await store.close();
  }
}

async function openStore(name: StoreName): Promise<BenchStore> {
  switch (name) {
    case "postgres":
      return openPostgres(urlIn("DATABASE_URL"));
    case "redis":
      return openBroker(name, urlIn("REDIS_URL"), 6379);
    case "nats":
      return openBroker(name, urlIn("NATS_URL"), 4222);
    case "files":
      return {
        ...defaults,
        name,
        newPlace: () => join(tmpdir(), newName()),
        removePlace: (folder) => rm(folder, { recursive: true, force: true }),
      };
    case "memory":
      return { ...defaults, name };
  }
}

async function openPostgres(url: string): Promise<BenchStore> {
  const admin = new pg.Client(url);
  await admin.connect();

  return {
    name: "postgres",
    url,
    newPlace: newName,
    removePlace: (schema) => admin.query(`drop schema if exists ${schema} cascade`),
    cpuS: () => postgresCpuS(admin),
    close: () => admin.end(),
  };
}

/** The rooms stay in the broker after the run. */
function openBroker(name: StoreName, url: string, defaultPort: number): BenchStore {
  const { hostname, port } = new URL(url);
  const [pid] = LOOPBACK.includes(hostname) ? listenersAt(port === "" ? defaultPort : Number(port)) : [];

  return { ...defaults, name, url, cpuS: async () => processCpuS(pid) };
}

function urlIn(variable: string): string {
  const url = process.env[variable];
  if (!url) throw new Error(`set ${variable} to a server without data, or choose the store files`);
  return url;
}
