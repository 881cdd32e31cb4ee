/** A Redis server or cluster as the engine between the nodes, and as their store. */

export type { RedisOwnOptions } from "./edges/redis/connection/redis-client.js";
export type { RedisOptions } from "./edges/redis/connection/redis-driver.js";
export { redis } from "./edges/redis/redis-engine.js";
export { type RedisStoreOptions, redisStore } from "./edges/redis/store/redis-store.js";
export type { BrokerLimits, BrokerOptions, BrokerTiming } from "./edges/servers/broker-options.js";
