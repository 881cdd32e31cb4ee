import type * as released from "simurgh/yjs-client";
import type { Accepts, Has } from "../type-checks.js";

export { type DocumentProvider, type ProviderOptions, documentProvider } from "simurgh/yjs-client";

export type Members = [
  Has<released.DocumentProvider, "awareness" | "canWrite" | "destroy" | "doc" | "error" | "hasUnsavedChanges" | "isSynced" | "onStatus">,
  Has<released.ProviderOptions, "awareness" | "doc" | "params">,
];
