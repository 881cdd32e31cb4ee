import { storesBehindEngines } from "../../cluster/engine-secrets.js";
import type { PubSubAdapter } from "../../cluster/pubsub-adapter.js";
import { refuseExtra } from "../../options/option-checks.js";
import { BrokerEngine } from "../broker/engine.js";
import { resolveBrokerOptions } from "../shared/broker-options.js";
import { parseServers, type RedisOptions, redisDriver } from "./connection/redis-driver.js";
import { redisStore } from "./store/redis-store.js";

/**
 * Sends messages through a Redis server or cluster. Needs the package `redis`. Throws `engine_config_invalid` for
 * invalid options.
 *
 * @example
 * ```ts
 * import { redis } from "simurgh/redis";
 *
 * const pubsub = redis({ url: process.env.REDIS_URL });
 * createEndpoint({ sockets: { "/socket": app }, pubsub });
 * ```
 */
export function redis(options?: RedisOptions): PubSubAdapter;
export function redis(options: RedisOptions = {}, extra?: unknown): PubSubAdapter {
  refuseExtra("redis", extra);

  const { url, client } = options;
  const driver = redisDriver(parseServers(options));
  const settings = resolveBrokerOptions(options, "redis()", { url, client });
  const engine = new BrokerEngine(driver, settings);

  if (settings.secret === undefined)
    storesBehindEngines.set(
      engine,
      redisStore({ ...(url && { url }), ...(client && { client }), prefix: settings.prefix }),
    );
  return engine;
}
