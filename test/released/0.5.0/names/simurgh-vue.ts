import type * as released from "simurgh/vue";
import type { Accepts, Has } from "../type-checks.js";

export { type BoundChannel, type EventList, type Room, useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, usePresence } from "simurgh/vue";

export type Members = [
  Has<released.BoundChannel<any>, "error" | "getBinding" | "hasEnded" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
  Has<released.Room<any>, "error" | "getBinding" | "hasEnded" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
];
