import assert from "node:assert/strict";
import type { PubSubAdapter, PubSubHost } from "../../cluster/pubsub-adapter.js";
import { MemoryHistory } from "../../history/replicated/memory-history.js";

/**
 * The engine of a single node. It sends nothing, because the runtime delivers to local subscribers itself.
 *
 * @example
 * ```ts
 * createEndpoint({ sockets: { "/socket": app }, pubsub: local() });
 * ```
 */
export function local(): PubSubAdapter {
  let host: PubSubHost | undefined;
  return {
    engine: "local",
    async start(given) {
      host = given;
    },
    async stop() {
      host = undefined;
    },
    subscribe: () => undefined,
    unsubscribe: () => {},
    publish: () => {},
    history(listener, limits) {
      assert(host !== undefined, "history requires a started engine");
      return new MemoryHistory(host, listener, limits);
    },
    nodes: () => [],
    get healthy() {
      return host !== undefined;
    },
    stats: () => ({}),
  };
}
