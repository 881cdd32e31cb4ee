import { expect, onTestFinished } from "vitest";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import type { CreateHistoryStores } from "../../../src/testing/index.js";
import { systemParts } from "../engines/pubsub-engines.js";

/** Starts one adapter for each listener, and returns their stores. */
export function storesOf(createAdapter: () => PubSubAdapter): CreateHistoryStores {
  return (listeners, limits) =>
    Promise.all(
      listeners.map(async (listener, at) => {
        const adapter = createAdapter();
        onTestFinished(() => adapter.stop());
        await adapter.start({ ...systemParts, nodeName: `n${at}`, deliver: () => {}, changed: () => {} });
        return (await adapter.history?.(listener, limits)) ?? expect.fail("no history");
      }),
    );
}
