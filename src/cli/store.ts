import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Store } from "../contracts/store.js";
import { natsStore } from "../edges/nats/store/nats-store.js";
import { defaultSchema } from "../edges/postgres/install-sql.js";
import { postgresStore } from "../edges/postgres/store/postgres-store.js";
import { redisStore } from "../edges/redis/store/redis-store.js";
import { withoutQuotes } from "../edges/servers/address-list.js";
import { DEFAULT_STORE_FOLDER, fileStore } from "../edges/stores/files/file-store.js";
import { memoryStore } from "../edges/stores/memory.js";
import { brokerUrl, redisClientOptions } from "./engine.js";
import { variables } from "./fleet/messages.js";

/** The values of `--store`. */
export const storeChoices = ["memory", "files", "postgres", "redis", "nats"] as const;

export type StoreChoice = (typeof storeChoices)[number];

interface StoreSettings {
  readonly prefix: string;
  readonly idlePeriodMs?: number;
  readonly schema?: string;
  readonly createTables?: boolean;
}

/** The absolute path for `--store files`. */
export function storeFolder(): string {
  const given = process.env[variables.storeFolder] ?? "";
  // Release 0.3.0 took quotes and spaces for a part of the name, and may have stored rooms there.
  const hasRooms = given !== "" && existsSync(join(given, "store"));

  return resolve((hasRooms ? given : withoutQuotes(given)) || DEFAULT_STORE_FOLDER);
}

/** Creates the store of a node. It touches nothing until a channel needs it. */
export function createStore(choice: StoreChoice, settings: StoreSettings): Store {
  const { prefix, idlePeriodMs = 0, schema = defaultSchema, createTables = true } = settings;

  switch (choice) {
    case "memory":
      return memoryStore();
    case "files":
      return fileStore({ folder: storeFolder() });
    case "postgres":
      return postgresStore({
        url: brokerUrl("postgres") || undefined,
        prefix,
        schema,
        createTables,
      });
    case "redis": {
      const url = brokerUrl("redis");
      return redisStore({ url, client: redisClientOptions(url), prefix, idlePeriodMs });
    }
    case "nats":
      return natsStore({ servers: brokerUrl("nats"), prefix });
  }
}
