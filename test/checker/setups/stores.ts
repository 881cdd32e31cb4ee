/** The stores. Each has a server of its own, which answers a write only when it would survive its death. No split separates a node from it. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Broker, startNats, startRedis } from "../../support/brokers.js";
import { lasting } from "../../support/lasting.js";
import { startPostgres, urlOf } from "../../support/postgres.js";
import type { Journal } from "../journal.js";
import type { Setup } from "../scene.js";
import { installed } from "./programs.js";

/** Nodes cannot know that a crash has lost nothing, so they tell the clients of a history. */
const CRASHED = "the store crashed";

async function restartBroker(broker: Broker, journal: Journal, downMs: number): Promise<void> {
  const killedAtMs = Date.now();
  journal.note(`kill the store for ${downMs} ms`);
  await broker.kill();
  await lasting(downMs);
  await broker.restart();
  journal.excuse(CRASHED, killedAtMs);
}

const files: Setup = {
  name: "files",
  role: "store",
  isServerless: true,

  async start({ atEnd }) {
    const folder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
    atEnd(() => rmSync(folder, { recursive: true }));

    return { partsFor: async () => ({ "files-store": { folder } }) };
  },
};

const postgres: Setup = {
  name: "postgres",
  role: "store",

  async start({ storeNetwork, journal, atEnd }) {
    const server = await startPostgres(["fsync=on", "synchronous_commit=on"]);
    atEnd(() => server.end());

    async function urlFor(node: string): Promise<string> {
      if (!storeNetwork.isRelayed) return urlOf(server.folder, "postgres");

      const path = join(server.folder, ".s.PGSQL.5432");
      const port = await storeNetwork.relay({ from: node, to: "store" }, { path });
      return `postgresql://postgres@127.0.0.1:${port}/postgres`;
    }

    return {
      storesHistory: true,
      partsFor: async (node) => ({ "postgres-store": { url: await urlFor(node) } }),

      async restart(downMs) {
        const crashedAtMs = Date.now();
        journal.note(`crash the store for ${downMs} ms`);
        await server.stop("immediate");
        await lasting(downMs);
        await server.start();
        journal.excuse(CRASHED, crashedAtMs);
      },
    };
  },
};

const redis: Setup = {
  name: "redis",
  role: "store",

  async start({ storeNetwork, journal, atEnd }) {
    const broker = await startRedis(installed("redis-server"), [
      "--appendonly",
      "yes",
      "--appendfsync",
      "always",
    ]);
    atEnd(() => broker.end());

    return {
      storesHistory: true,
      partsFor: async (node) => ({
        "redis-store": { port: await storeNetwork.route({ from: node, to: "store" }, broker.port) },
      }),
      restart: (downMs) => restartBroker(broker, journal, downMs),
    };
  },
};

const nats: Setup = {
  name: "nats",
  role: "store",

  async start({ storeNetwork, journal, atEnd }) {
    const broker = await startNats(installed("nats-server"), "jetstream { store_dir: data }");
    atEnd(() => broker.end());

    return {
      storesHistory: true,
      partsFor: async (node) => ({
        "nats-store": { port: await storeNetwork.route({ from: node, to: "store" }, broker.port) },
      }),
      restart: (downMs) => restartBroker(broker, journal, downMs),
    };
  },
};

export const stores: readonly Setup[] = [files, postgres, redis, nats];
