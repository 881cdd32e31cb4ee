import { expect } from "vitest";
import { memoryStore, type Store } from "../../../src/index.js";

/** A memory store whose history calls `wrap` in place of each append. */
export function storeWithAppend(wrap: (append: () => Promise<unknown>) => Promise<unknown>): Store {
  const store = memoryStore();

  return {
    ...store,
    async history(host) {
      const history = (await store.history?.(host)) ?? expect.fail("no history");
      const append = history.append.bind(history);
      history.append = (topic, message) => wrap(() => append(topic, message));
      return history;
    },
  };
}
