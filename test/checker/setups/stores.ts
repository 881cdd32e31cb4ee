/** The stores. Their servers answer a write only when it would survive their death. No split separates a node from them. */

import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import { lasting } from "../../support/lasting.js";
import type { Journal } from "../journal.js";
import type { Setup } from "../scene.js";
import { postgresOf } from "./postgres-server.js";
import { installed } from "./programs.js";

/** Nodes cannot know that a crash has lost nothing, so they tell the clients of a history. */
const CRASHED = "the store crashed";

async function restartBroker(broker: Broker, journal: Journal, downMs: number): Promise<void> {
  const killedAtMs = Date.now();
  journal.note(`kill the store for ${downMs} ms`);
  journal.storeStopsFor(downMs);
  await broker.kill();
  await lasting(downMs);
  await broker.restart();
  journal.excuse(CRASHED, killedAtMs);
}

const files: Setup = {
  name: "files",
  role: "store",
  isServerless: true,

  async start({ journal, atEnd }) {
    const parent = mkdtempSync(join(tmpdir(), "simurgh-store-"));
    const [folder, elsewhere] = [join(parent, "store"), join(parent, "elsewhere")];
    atEnd(() => rmSync(parent, { recursive: true }));

    return {
      partsFor: async () => ({ "files-store": { folder } }),

      // As when its disk is unmounted.
      async restart(downMs) {
        journal.note(`take the folder of the store away for ${downMs} ms`);
        journal.storeStopsFor(downMs);
        // Nodes that keep nothing there have not created it.
        mkdirSync(folder, { recursive: true });
        renameSync(folder, elsewhere);
        await lasting(downMs);

        // A write that was under way may have left files at the path, which a mount would cover.
        rmSync(folder, { recursive: true, force: true });
        renameSync(elsewhere, folder);
      },
    };
  },
};

export const postgresStore: Setup = {
  name: "postgres",
  role: "store",

  async start(stage) {
    const server = await postgresOf(stage);

    return {
      partsFor: async (node) => ({
        "postgres-store": { url: await server.urlThrough(stage.storeNetwork, { from: node, to: "store" }) },
      }),
      restart: server.crash,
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
      partsFor: async (node) => ({
        "nats-store": { port: await storeNetwork.route({ from: node, to: "store" }, broker.port) },
      }),
      restart: (downMs) => restartBroker(broker, journal, downMs),
    };
  },
};

export const stores: readonly Setup[] = [files, postgresStore, redis, nats];
