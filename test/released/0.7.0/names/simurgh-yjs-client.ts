import type * as released from "simurgh/yjs-client";
import type { Accepts, Has } from "../type-checks.js";

export { type DocumentProvider, type ProviderEvents, type ProviderListener, type ProviderOptions, type YjsProvider, documentProvider } from "simurgh/yjs-client";

export type Members = [
  Has<released.DocumentProvider, "awareness" | "canWrite" | "destroy" | "doc" | "error" | "hasUnsavedChanges" | "isSynced" | "onStatus">,
  Has<released.ProviderEvents, "status" | "sync" | "synced">,
  Has<released.ProviderOptions, "awareness" | "connect" | "doc" | "params">,
  Has<released.YjsProvider, "awareness" | "canWrite" | "connect" | "destroy" | "disconnect" | "doc" | "error" | "hasUnsavedChanges" | "isSynced" | "off" | "on" | "onStatus" | "once" | "synced" | "whenSaved">,
];
