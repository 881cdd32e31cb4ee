/** The clients of both servers, behind one interface. */

import { HocuspocusProvider, HocuspocusProviderWebsocket } from "@hocuspocus/provider";
import { connect } from "simurgh/client";
import { documentProvider } from "simurgh/yjs-client";
import type * as Y from "yjs";
import { Line } from "./line.js";

const SAVE_MS_MAX = 60_000;

export interface Editor {
  readonly doc: Y.Doc;
  readonly line: Line;
  /** The compactions that the client has received. */
  compactions(): number;
  /** Resolves when the client is synced, and the server has acknowledged all its edits. */
  saved(): Promise<void>;
  close(): void;
}

export type OpenEditor = (port: number, topic: string, doc: Y.Doc) => Promise<Editor>;

export const openSimurgh: OpenEditor = async (port, topic, doc) => {
  const line = new Line();
  const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: line.WebSocket });
  const provider = documentProvider(client, topic, { doc });

  // A second handle shares the provider's join. Only a compaction replaces the first item of the state's `merged`.
  const channel = client.channel(topic);
  let base: unknown;
  let compactions = 0;
  channel.onState((state) => {
    const [first] = Object(state).merged;
    if (base !== undefined && first !== base) compactions++;
    base = first;
  });
  await channel.join();

  function isSaved(): boolean {
    if (provider.error !== undefined) throw provider.error;
    return provider.isSynced && !provider.hasUnsavedChanges;
  }

  return {
    doc,
    line,
    compactions: () => compactions,
    saved: () => when(isSaved, provider.onStatus),
    close() {
      provider.destroy();
      client.disconnect();
    },
  };
};

export const openHocuspocus: OpenEditor = async (port, name, doc) => {
  const line = new Line();
  const url = `ws://127.0.0.1:${port}`;
  const websocketProvider = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: line.WebSocket });
  const provider = new HocuspocusProvider({ websocketProvider, name, document: doc });
  provider.attach();

  function onStatus(listener: () => void): () => void {
    provider.on("synced", listener).on("unsyncedChanges", listener);
    return () => provider.off("synced", listener).off("unsyncedChanges", listener);
  }

  return {
    doc,
    line,
    compactions: () => 0,
    saved: () => when(() => provider.isSynced && !provider.hasUnsyncedChanges, onStatus),
    close() {
      provider.destroy();
      websocketProvider.destroy();
    },
  };
};

async function when(isSaved: () => boolean, onStatus: (listener: () => void) => () => void): Promise<void> {
  let wake = (): void => {};
  let isLate = false;
  const stopListening = onStatus(() => wake());
  const timer = setTimeout(() => {
    isLate = true;
    wake();
  }, SAVE_MS_MAX);

  try {
    while (!isSaved()) {
      if (isLate) throw new Error(`no acknowledgement within ${SAVE_MS_MAX} ms`);
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  } finally {
    clearTimeout(timer);
    stopListening();
  }
}
