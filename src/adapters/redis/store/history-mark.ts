/** An engine's user may have no access to the rooms, where the claim is. So a store leaves a mark among the keys of its history. */

import { plainMessageOf } from "../../../shared/errors.js";
import type { Logger } from "../../../shared/logger.js";
import { systemClock } from "../../../system/clock.js";
import type { BrokerSettings } from "../../shared/broker-options.js";
import { cannotOpen } from "../../shared/store-errors.js";
import type { RedisServers } from "../connection/redis-driver.js";
import { isNotPermitted } from "../connection/redis-errors.js";
import type { RedisLink } from "../connection/redis-link.js";
import { historyNames } from "../history/redis-history.js";
import { connectToStore, hasAnyKey } from "./store-connection.js";

const markOf = (settings: BrokerSettings): string => `${historyNames(settings).prefix}.store`;

/** Never rejects, because a server that is full can still be read. */
export async function markHistory(
  servers: RedisServers,
  settings: BrokerSettings,
  logger: Logger,
): Promise<void> {
  await ask(servers, (link) => link.command(["SET", markOf(settings), "1"])).catch((cause: unknown) => {
    const fix = "check the store; the next start tries again";
    logger.warn("history not claimed for this cluster", { reason: plainMessageOf(cause), fix });
  });
}

/** Whether a store keeps its history under these keys. Rejects with `store_unusable`. */
export async function isHistoryMarked(servers: RedisServers, settings: BrokerSettings): Promise<boolean> {
  return ask(servers, (link) => hasAnyKey(link, [markOf(settings)])).catch((cause: unknown) => {
    // This user can't open the history either, and that error names the fix.
    if (isNotPermitted(cause)) return false;
    throw cannotOpen("redis", cause);
  });
}

function ask<Result>(servers: RedisServers, request: (link: RedisLink) => Promise<Result>): Promise<Result> {
  const connection = connectToStore(servers, systemClock, async () => {});
  return connection.use(request).finally(() => connection.close());
}
