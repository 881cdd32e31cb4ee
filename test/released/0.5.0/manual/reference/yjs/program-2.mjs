import { documentProvider } from "simurgh/yjs-client";
import { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";

export const createFactory = (client) => (topic, docs) => {
  const doc = new Y.Doc();
  const awareness = new Awareness(doc);
  const syncListeners = new Set();
  let provider;
  docs.set(topic, doc);

  return {
    awareness,
    connect() {
      provider = documentProvider(client, topic, { doc, awareness });
      const stop = provider.onStatus(() => {
        if (!provider.isSynced) return;
        stop();
        for (const listener of syncListeners) listener(true);
      });
    },
    disconnect: () => provider?.destroy(),
    on: (event, listener) => event === "sync" && syncListeners.add(listener),
    off: (_event, listener) => syncListeners.delete(listener),
  };
};
