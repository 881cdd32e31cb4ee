/** Composables for components of Vue, on `simurgh/client`. */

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
