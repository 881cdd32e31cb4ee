import type * as Y from "yjs";

export const IDLE_MS = 1_500;

/** What each document has before it is converted. */
export const OLD_CONTENT = "[old]";

export interface Recipe {
  load(topic: string): Promise<Uint8Array>;
  save(topic: string, doc: Y.Doc): Promise<void>;
}
