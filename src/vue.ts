/** Composables for components of Vue, on `simurgh/client`. */

// Through the entry, so that a build with declarations also finds the names of its other types.
export type { EventList } from "./bindings.js";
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
} from "./client/vue/composables.js";
