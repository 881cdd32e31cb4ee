import type * as released from "simurgh/yjs";
import type { Accepts, Has } from "../type-checks.js";

export { type DocumentOptions, type DocumentState, type StoredUpdates, editDocument, readDocument, withDocument } from "simurgh/yjs";

export type Members = [
  Has<released.DocumentOptions, "idleMs" | "load" | "save">,
  Has<released.DocumentState, "bytesLeft" | "heapBytes" | "isSaving" | "merged" | "purgeAtMs" | "savingSinceMs" | "unsavedEdits" | "updates">,
  Has<released.StoredUpdates, "merged" | "updates">,
];
