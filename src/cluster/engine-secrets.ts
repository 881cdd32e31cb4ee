import type { Store } from "../rooms/store.js";
import type { Logger } from "../shared/logger.js";
import type { PubSubAdapter } from "./pubsub-adapter.js";

/** The secrets that each built-in engine was given, its own first. They are no property of the engine, which an application may log. */
export const engineSecrets = new WeakMap<PubSubAdapter, readonly string[]>();

/** The store whose history an engine would share, because no secret keeps their keys apart. */
export const storesBehindEngines = new WeakMap<PubSubAdapter, Store>();

/** A pasted line break is the usual cause. The secret isn't trimmed, because running nodes may use it as it is. */
export function warnAboutPaddedSecret(engine: string, secrets: readonly string[], logger: Logger): void {
  if (secrets.every((secret) => secret === secret.trim())) return;

  const fix = "use exactly the same secret on all nodes";
  logger.warn(`${engine} secret begins or ends with white space`, { fix });
}
