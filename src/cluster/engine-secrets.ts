import type { PubSubAdapter } from "./pubsub-adapter.js";

/** The secret that each built-in engine was given. It is no property of the engine, which an application may log. */
export const engineSecrets = new WeakMap<PubSubAdapter, string | undefined>();
