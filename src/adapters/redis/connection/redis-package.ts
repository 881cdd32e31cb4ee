import { loadPackage, tooOld } from "../../../shared/load-package.js";

/** The package `redis`. Connecting loads it first. */
export let redisPackage: typeof import("redis");

/** Rejects with `engine_not_installed`. */
export async function loadRedis(): Promise<void> {
  redisPackage ??= await loadPackage("redis", () => import("redis"));
  if (redisPackage.RedisClient === undefined) throw tooOld("redis");
}
