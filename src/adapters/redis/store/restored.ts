import { randomUUID } from "node:crypto";
import { systemClock } from "../../../system/clock.js";
import type { BrokerSettings } from "../../shared/broker-options.js";
import { cannotOpen, noStoreWith } from "../../shared/store-errors.js";
import type { RedisServers } from "../connection/redis-driver.js";
import type { RedisLink } from "../connection/redis-link.js";
import { beginServerEpoch } from "../connection/server-epoch.js";
import { historyNames, withHashTag } from "../history/redis-history.js";
import { connectToStore, hasAnyKey, roomKeys, unlessMoved } from "./store-connection.js";

/** Gives rooms and history a new server epoch. Rejects with `store_unusable`, also if no node has used the prefix. */
export async function markRestored(servers: RedisServers, settings: BrokerSettings): Promise<void> {
  const roomEpochKey = roomKeys(settings.prefix).epoch;
  const connection = connectToStore(servers, systemClock, (link) => link.command(["EXISTS", roomEpochKey]));

  async function beginEpochs(link: RedisLink): Promise<boolean> {
    const keys = [
      roomEpochKey,
      ...[settings, withHashTag(settings)].map((one) => historyNames(one).serverEpochKey),
    ];
    if (!(await hasAnyKey(link, keys))) return false;

    for (const key of keys) await unlessMoved(beginServerEpoch(link, key, randomUUID()));
    return true;
  }

  try {
    if (!(await connection.use(beginEpochs))) throw noStoreWith("redis", settings.prefix);
  } catch (cause) {
    throw cannotOpen("redis", cause);
  } finally {
    connection.close();
  }
}
