/** A Redis server or cluster as the engine between the nodes, and as their store. */

export type { RedisOwnOptions } from "./adapters/redis/connection/redis-client.js";
export type { RedisOptions } from "./adapters/redis/connection/redis-driver.js";
export { redis } from "./adapters/redis/redis-engine.js";
export { type RedisStoreOptions, redisStore } from "./adapters/redis/store/redis-store.js";
export type { BrokerLimits, BrokerOptions, BrokerTiming } from "./adapters/shared/broker-options.js";
