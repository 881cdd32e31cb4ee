import type * as released from "simurgh/svelte";
import type { Accepts, Has } from "../type-checks.js";

export { type BoundChannel, type EventList, type Room, type SetPresence, useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, useOthers, usePresence, useSetPresence } from "simurgh/svelte";

export type Members = [
  Has<released.BoundChannel<any>, "current" | "getBinding" | "push" | "rejoin">,
  Has<released.Room<any>, "current" | "getBinding" | "push" | "rejoin">,
];
