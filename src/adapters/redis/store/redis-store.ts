import { checkNames } from "../../../options/read-options.js";
import type { Store } from "../../../rooms/store.js";
import { brokerPrefix, resolveBrokerOptions } from "../../shared/broker-options.js";
import { withRestores } from "../../shared/restores.js";
import { cannotOpen, requirePrefix } from "../../shared/store-errors.js";
import { parseServers, type RedisOptions, redisDriver } from "../connection/redis-driver.js";
import { eraseHistory } from "./erase-history.js";
import { RedisRooms } from "./redis-rooms.js";
import { markRestored } from "./restored.js";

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
export function redisStore(options: RedisStoreOptions = {}): Store {
  const { url, client, prefix = brokerPrefix, idlePeriodMs = 0 } = options;
  checkNames({ group: "redisStore()", defaults: { url, client, prefix, idlePeriodMs } }, options);
  requirePrefix(prefix);
  const servers = parseServers(options);
  const settings = resolveBrokerOptions({ prefix, timing: { idlePeriodMs } });

  const store: Store = {
    name: "redis",
    releaseCommand: `simurgh release-store --store redis --prefix ${prefix}`,
    rooms: (host) => RedisRooms.open(servers, settings, host),

    // These are the streams of the engine. A Redis Cluster cannot keep them.
    async history({ clock, random, logger, listener, limits }) {
      const host = { nodeName: "store", clock, random, logger };
      const request = { host, settings, listener, limits };

      try {
        const history = await redisDriver(servers).createHistory?.(request);
        if (history === undefined) logger.warn("a Redis Cluster keeps no history, so the nodes keep it");
        return history;
      } catch (cause) {
        throw cannotOpen("redis", cause);
      }
    },

    eraseHistory: (topic) => eraseHistory(servers, settings, topic),
  };
  return withRestores(store, () => markRestored(servers, settings));
}
