import { refuseExtra } from "../../../options/option-checks.js";
import { checkNames } from "../../../options/read-options.js";
import type { Store } from "../../../rooms/store.js";
import { brokerPrefix, resolveBrokerOptions } from "../../shared/broker-options.js";
import type { HistoryRequest } from "../../shared/driver.js";
import { withRestores } from "../../shared/restores.js";
import { cannotOpen, requirePrefix } from "../../shared/store-errors.js";
import {
  parseServers,
  type RedisOptions,
  type RedisServers,
  redisDriver,
} from "../connection/redis-driver.js";
import { historyNames, RedisHistory, withHashTag } from "../history/redis-history.js";
import { eraseHistory } from "./erase-history.js";
import { RedisRooms } from "./redis-rooms.js";
import { markRestored } from "./restored.js";
import { ownerDriver } from "./store-connection.js";

/** Options of {@link redisStore}. They mean the same as for the engine. */
export interface RedisStoreOptions extends Pick<RedisOptions, "url" | "client" | "prefix"> {
  /** As `timing.idlePeriodMs` of the engine: the time between the pings of an idle node. Default: 0, the usual periods. */
  readonly idlePeriodMs?: number;
}

/**
 * A store in a Redis server or cluster. Needs the package `redis`. It connects when a node needs it. Throws
 * `endpoint_config_invalid` or `engine_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { redisStore } from "simurgh/redis";
 *
 * const store = redisStore({ url: process.env.REDIS_URL });
 * createEndpoint({ sockets: { "/socket": app }, store });
 * ```
 */
export function redisStore(options?: RedisStoreOptions): Store;
export function redisStore(options: RedisStoreOptions = {}, extra?: unknown): Store {
  refuseExtra("redisStore", extra);

  const { url, client, prefix = brokerPrefix, idlePeriodMs = 0 } = options;
  checkNames({ group: "redisStore()", defaults: { url, client, prefix, idlePeriodMs } }, options);
  requirePrefix(prefix);
  const servers = parseServers(options);
  const settings = resolveBrokerOptions({ prefix, timing: { idlePeriodMs } });

  const store: Store = {
    name: "redis",
    releaseCommand: `simurgh release-store --store redis --prefix ${prefix}`,
    rooms: (host) => RedisRooms.open(servers, settings, host),

    async history({ clock, random, logger, listener, limits }) {
      const host = { nodeName: "store", clock, random, logger };
      const request = { host, settings, listener, limits };

      try {
        // A single server has the same streams as for the engine.
        return (
          (await redisDriver(servers).createHistory?.(request)) ?? (await clusterHistory(servers, request))
        );
      } catch (cause) {
        throw cannotOpen("redis", cause);
      }
    },

    eraseHistory: (topic) => eraseHistory(servers, settings, topic),
  };
  return withRestores(store, () => markRestored(servers, settings));
}

async function clusterHistory(servers: RedisServers, request: HistoryRequest): Promise<RedisHistory> {
  const settings = withHashTag(request.settings);
  const driver = ownerDriver(servers, (link) =>
    link.command(["EXISTS", historyNames(settings).serverEpochKey]),
  );
  const history = new RedisHistory(driver, { ...request, settings });

  await history.start();
  return history;
}
