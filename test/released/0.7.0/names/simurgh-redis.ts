import type * as released from "simurgh/redis";
import type { Accepts, Has } from "../type-checks.js";

export { type BrokerLimits, type BrokerOptions, type BrokerTiming, type RedisOptions, type RedisOwnOptions, type RedisStoreOptions, redis, redisStore } from "simurgh/redis";

export type Members = [
  Has<released.BrokerLimits, "messageBytesMax" | "queueBytesMax">,
  Has<released.BrokerOptions, "limits" | "prefix" | "secret" | "timing">,
  Has<released.BrokerTiming, "announcePeriodMs" | "connectTimeoutMs" | "idlePeriodMs" | "interestTimeoutMs" | "startTimeoutMs" | "stopTimeoutMs">,
  Has<released.RedisOptions, "client" | "limits" | "prefix" | "secret" | "timing" | "url">,
  Has<released.RedisOwnOptions, "RESP">,
  Has<released.RedisStoreOptions, "client" | "idlePeriodMs" | "prefix" | "url">,
];
