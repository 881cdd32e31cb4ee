import type * as released from "simurgh/vue";
import type { Accepts, Has } from "../type-checks.js";

export { type Room, useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, usePresence } from "simurgh/vue";

export type Members = [
  Has<released.Room<any>, "error" | "getBinding" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
];
