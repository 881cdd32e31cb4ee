import type * as released from "simurgh/react";
import type { Accepts, Has } from "../type-checks.js";

export { type BoundChannel, type EventList, type Room, type SetPresence, useChannel, useClient, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, useOthers, usePresence, useSetPresence } from "simurgh/react";

export type Members = [
  Has<released.BoundChannel<any>, "error" | "hasEnded" | "methods" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
  Has<released.Room<any>, "error" | "hasEnded" | "methods" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
];
