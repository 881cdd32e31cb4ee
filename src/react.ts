/** Hooks for React, on `simurgh/client`. */

// Through the entry, so that a build with declarations also finds the names of its other types.
export type { EventList } from "./bindings.js";
export type {
  BoundChannel,
  /** @deprecated Use `BoundChannel`. */
  BoundChannel as Room,
} from "./client/bindings/channel-binding.js";
export {
  useChannel,
  useClient,
  useConnectionError,
  useConnectionStatus,
  useEvent,
  useEventList,
  useHistoryNotice,
  usePresence,
} from "./client/react/hooks.js";
