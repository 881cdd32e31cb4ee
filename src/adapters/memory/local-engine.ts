import type { PubSubAdapter } from "../../cluster/pubsub-adapter.js";
import { refuseExtra } from "../../options/option-checks.js";

/**
 * The engine of a single node. It sends nothing, because the runtime delivers to local subscribers itself.
 *
 * @example
 * ```ts
 * createEndpoint({ sockets: { "/socket": app }, pubsub: local() });
 * ```
 */
export function local(): PubSubAdapter;
export function local(extra?: unknown): PubSubAdapter {
  refuseExtra("local", extra);

  let isStarted = false;
  return {
    engine: "local",
    async start() {
      isStarted = true;
    },
    async stop() {
      isStarted = false;
    },
    subscribe: () => undefined,
    unsubscribe: () => {},
    publish: () => {},
    nodes: () => [],
    get healthy() {
      return isStarted;
    },
    stats: () => ({}),
  };
}
