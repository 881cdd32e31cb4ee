/** How far back a client or a user of the HTTP API may read. A limit is written like `since`. */

import { parseSince, type Resumed } from "./log/replay.js";
import { parsePosition } from "./position.js";

/** Throws a TypeError for an invalid limit, which could otherwise show the whole history. */
export function requireLimit(limit: unknown): string {
  if (typeof limit === "string" && (/^(-\d+)?$/.test(limit) || parsePosition(limit) !== undefined))
    return limit;

  throw new TypeError(
    'limitHistory accepts a position, "" for no earlier messages, or a count such as "-10"',
  );
}

/** What was asked for with `since`, as far as it is allowed. Both end with the latest message, so the shorter one is part of the other. */
export function applyLimit(asked: Resumed, since: string | undefined, allowed: Resumed): Resumed {
  if (asked.messages.length <= allowed.messages.length) return asked;

  // A client that asks for the latest messages gets fewer. A client that returns with a position has missed some.
  const recovered = asked.recovered && typeof parseSince(since) === "number";
  return { ...allowed, recovered };
}
