import { Refusal, STORE_UNAVAILABLE } from "../channels/delivery/refusal.js";
import type { Reply } from "../shared/result.js";

/** The replies of a room that do not come from the application. docs/room-limits.md lists them. */
export const failures = {
  /** The only failure after which the action may still commit. */
  unavailable: STORE_UNAVAILABLE,
  noCommonStore: new Refusal("nodes have no common store"),
  outdatedNode: new Refusal("room needs a newer release"),
  busy: new Refusal("room busy"),
  storeFull: new Refusal("store full"),
  restored: new Refusal("room restored"),
  ended: new Refusal("room ended"),
  notFound: new Refusal("room not found"),
  exists: new Refusal("room exists"),
  notMember: new Refusal("not a member"),
  tooManyMembers: new Refusal("too many members"),
  assignsTooLarge: new Refusal("assigns too large"),
  /** Clients of all releases join again after this reason. */
  loadCrashed: new Refusal("join crashed"),
  crashed: new Refusal("action crashed"),
  unknownAction: new Refusal("unmatched event"),
  payloadTooLarge: new Refusal("payload too large"),
  stateTooLarge: new Refusal("state too large"),
  stateTooDeep: new Refusal("state too deep"),
  keyTooLong: new Refusal("key too long"),
  outputTooLarge: new Refusal("broadcasts too large"),
  tooManyTimers: new Refusal("too many timers"),
  historyUnavailable: new Refusal("history not available"),
  outdatedPage: new Refusal("outdated page"),
  /** The action before it in its queue hasn't been handled. */
  outOfOrder: new Refusal("out of order"),
  /** The action doesn't run now, and the room can't tell whether it has run before. */
  outcomeUnknown: new Refusal("outcome unknown"),
  taskAborted: new Refusal("task aborted"),
} as const;

const unavailableCodes = new Set(
  [
    failures.unavailable,
    failures.noCommonStore,
    failures.outdatedNode,
    failures.busy,
    failures.storeFull,
    failures.restored,
  ].map(({ code }) => code),
);

/**
 * Whether the room could not take a call, so that the same call may succeed later. `call` then rejects, and the HTTP API answers 503, for
 * which the publisher rejects. It compares codes, because a reply that has been stored is a copy.
 */
export function isUnavailable(reply: Reply): reply is Refusal {
  return reply instanceof Refusal && unavailableCodes.has(reply.code);
}

/** Whether `simurgh/client` retries a waiting action after this reply, which the room therefore must not repeat. */
export function mayPass(reply: Reply): boolean {
  const code = reply instanceof Refusal ? reply.code : undefined;
  return (
    isUnavailable(reply) || code === failures.outOfOrder.code || code === failures.historyUnavailable.code
  );
}
