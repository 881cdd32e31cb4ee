/** Stores for components of Svelte, on `simurgh/client`. */

export {
  type BoundChannel,
  /** @deprecated Use `BoundChannel`. */
  type BoundChannel as Room,
  useChannel,
  useConnectionError,
  useConnectionStatus,
  useEvent,
  useEventList,
  useHistoryNotice,
  usePresence,
} from "./client/svelte/readables.js";
