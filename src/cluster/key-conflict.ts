/**
 * Nodes that were started without a secret have each made up their key, and refuse each other's tokens. If they have tokens, only the
 * node that started first is ready: it then signs and verifies all of them, and the application stays up.
 */

import type { Cancel, Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { NodeStatuses } from "./node-statuses.js";

/** Milliseconds between two checks for a conflict to log. */
const CHECK_MS = 1_000;

/** Whether a client that is sent to this node may have a token of another one. The node is then not ready. */
export function mayRefuseTokens(statuses: NodeStatuses): boolean {
  const { own } = statuses;
  if (own?.madeUpKeySinceMs === undefined) return false;
  if (statuses.awaitsOthers) return true;

  // All nodes compare the same reported times, so a wrong clock does not make them disagree.
  const ownSinceMs = own.madeUpKeySinceMs;
  return rivalsIn(statuses).some(
    ({ name, sinceMs }) => sinceMs < ownSinceMs || (sinceMs === ownSinceMs && name < own.name),
  );
}

/** Logs an error each time that a conflict begins. */
export function logKeyConflicts(statuses: NodeStatuses, clock: Clock, logger: Logger): Cancel {
  let isLogged = false;

  return clock.every(CHECK_MS, () => {
    const [rival] = statuses.own?.madeUpKeySinceMs === undefined ? [] : rivalsIn(statuses);

    if (rival !== undefined && !isLogged) {
      logger.error("nodes without a secret refuse each other's tokens, so only the oldest is ready", {
        peer: rival.name,
        fix: "set SIMURGH_SECRET to the same value on all nodes, such as the output of: openssl rand -base64 32",
      });
    }
    isLogged = rival !== undefined;
  });
}

/** The nodes that serve the same clients with a key of their own. */
function rivalsIn(statuses: NodeStatuses): { readonly name: string; readonly sinceMs: number }[] {
  return statuses
    .takingClients()
    .flatMap(({ name, madeUpKeySinceMs: sinceMs }) => (sinceMs === undefined ? [] : { name, sinceMs }));
}
