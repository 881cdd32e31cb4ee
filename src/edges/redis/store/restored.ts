import { randomUUID } from "node:crypto";
import type { BrokerSettings } from "../../servers/broker-options.js";
import { cannotOpen, noStoreWith } from "../../servers/store-errors.js";
import { systemClock } from "../../system/clock.js";
import { beginEra } from "../connection/era.js";
import type { RedisServers } from "../connection/redis-driver.js";
import { movedTo } from "../connection/redis-errors.js";
import type { RedisLink } from "../connection/redis-link.js";
import { historyNames } from "../history/redis-history.js";
import { connectToStore, roomKeys } from "./store-connection.js";

/** Gives rooms and history a new era. Rejects with `store_unusable`, also if no node has used the prefix. */
export async function markRestored(servers: RedisServers, settings: BrokerSettings): Promise<void> {
  const roomEraKey = roomKeys(settings.prefix).era;
  const connection = connectToStore(servers, systemClock, (link) => link.command(["EXISTS", roomEraKey]));

  async function beginEras(link: RedisLink): Promise<boolean> {
    const keys = [roomEraKey, historyNames(settings).eraKey];
    const found = await Promise.all(keys.map((key) => unlessMoved(link.command(["EXISTS", key]))));
    if (!found.includes(1)) return false;

    for (const key of keys) await unlessMoved(beginEra(link, key, randomUUID()));
    return true;
  }

  try {
    if (!(await connection.use(beginEras))) throw noStoreWith("redis", settings.prefix);
  } catch (cause) {
    throw cannotOpen("redis", cause);
  } finally {
    connection.close();
  }
}

/** In a Redis Cluster, the key of the history may belong to another server. A cluster keeps no history anyway. */
export function unlessMoved(request: Promise<unknown>): Promise<unknown> {
  return request.catch((cause: unknown) => {
    if (movedTo(cause) === undefined) throw cause;
  });
}
