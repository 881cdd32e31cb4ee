import type * as released from "simurgh/vue";
import type { Accepts, Has } from "../type-checks.js";

export { type BoundChannel, type EventList, type Room, type SetPresence, useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, useOthers, usePresence, useSetPresence } from "simurgh/vue";

export type Members = [
  Has<released.BoundChannel<any>, "error" | "getBinding" | "hasEnded" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
  Has<released.Room<any>, "error" | "getBinding" | "hasEnded" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
];
