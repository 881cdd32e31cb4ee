/** A node with the rooms of the workloads. Arguments: the version's module, the store's name, its URL, a place in it, and the other nodes. */

import type { Store } from "simurgh";
import { importVersion } from "../../versions.js";
import { QUIET_LOGGER, serveNode } from "../serve-node.js";
import { createApp } from "./app.js";

const [entry = "", storeName, url = "", place = "", ...peers] = process.argv.slice(2);
const simurgh = await importVersion();

/** The bundle of a release has all entries in one module. */
const entryOf = (name: string) => (entry === "simurgh" ? `simurgh/${name}` : entry);

async function createStore(): Promise<Store> {
  switch (storeName) {
    case "postgres": {
      const { postgresStore }: typeof import("simurgh/postgres") = await import(entryOf("postgres"));
      return postgresStore({ url, schema: place, createTables: true });
    }
    case "redis": {
      const { redisStore }: typeof import("simurgh/redis") = await import(entryOf("redis"));
      return redisStore({ url, prefix: place });
    }
    case "nats": {
      const { natsStore }: typeof import("simurgh/nats") = await import(entryOf("nats"));
      return natsStore({ servers: url, prefix: place });
    }
    case "files":
      return simurgh.fileStore({ folder: place });
    default:
      return simurgh.memoryStore();
  }
}

// One client sends as fast as the node answers, which can exceed the default rates, and its share of the memory.
const limits = { messagesPerS: Number.POSITIVE_INFINITY, bytesPerS: Number.POSITIVE_INFINITY };
const rooms = entry === "simurgh" ? { memoryBytesMax: 2 ** 34 } : {};
const pubsub = simurgh.mesh({ secret: "the secret of a bench", peers });

const endpoint = simurgh.createEndpoint({
  sockets: { "/socket": { socket: createApp(simurgh), limits } },
  pubsub,
  rooms,
  store: await createStore(),
  logger: QUIET_LOGGER,
});

serveNode(endpoint, pubsub);
