import type * as released from "simurgh/svelte";
import type { Accepts, Has } from "../type-checks.js";

export { type BoundChannel, type EventList, type Room, useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, usePresence } from "simurgh/svelte";

export type Members = [
  Has<released.BoundChannel<any>, "current" | "push" | "rejoin">,
  Has<released.Room<any>, "current" | "push" | "rejoin">,
];
