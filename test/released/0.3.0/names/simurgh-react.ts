import type * as released from "simurgh/react";
import type { Accepts, Has } from "../type-checks.js";

export { type Room, useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, usePresence } from "simurgh/react";

export type Members = [
  Has<released.Room<any>, "error" | "methods" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
];
