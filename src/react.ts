/** Hooks for React, on `simurgh/client`. */

export type {
  BoundChannel,
  /** @deprecated Use `BoundChannel`. */
  BoundChannel as Room,
} from "./client/bindings/channel-binding.js";
export type { EventList } from "./client/bindings/event-list.js";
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
