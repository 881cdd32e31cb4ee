import type { Store } from "../contracts/store.js";
import { natsStore } from "../edges/nats/store/nats-store.js";
import { postgresStore } from "../edges/postgres/store/postgres-store.js";
import { redisStore } from "../edges/redis/store/redis-store.js";
import { fileStore } from "../edges/stores/files/file-store.js";
import { memoryStore } from "../edges/stores/memory.js";
import { brokerUrl, redisClientOptions } from "./engine.js";
import { variables } from "./fleet/messages.js";

/** The values of `--store`. */
export const storeChoices = ["memory", "files", "postgres", "redis", "nats"] as const;

export type StoreChoice = (typeof storeChoices)[number];

/** The variable with the address for `--store postgres`. */
export const DATABASE_VARIABLE = "DATABASE_URL";

/** Creates the store of a node. It touches nothing until a channel needs it. */
export function createStore(choice: StoreChoice, prefix: string, idlePeriodMs: number): Store {
  const { env } = process;

  switch (choice) {
    case "memory":
      return memoryStore();
    case "files":
      return fileStore({ folder: env[variables.storeFolder] || undefined });
    case "postgres":
      return postgresStore({ url: env[DATABASE_VARIABLE] || undefined, prefix, createTables: true });
    case "redis": {
      const url = brokerUrl("redis");
      return redisStore({ url, client: redisClientOptions(url), prefix, idlePeriodMs });
    }
    case "nats":
      return natsStore({ servers: brokerUrl("nats"), prefix });
  }
}
