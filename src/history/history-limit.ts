/** How far back a client or a user of the HTTP API may read. A limit is written like `since`. */

import { parseSince, type Resumed } from "./log/replay.js";
import { parsePosition, withoutTopic, withTopic } from "./position.js";

/** Returns the limit as the store reads it. Throws a TypeError for an invalid one, which could otherwise show the whole history. */
export function requireLimit(given: unknown, topic: string): string {
  const limit = typeof given === "string" ? withoutTopic(given) : undefined;
  if (limit === undefined || (!/^(-\d+)?$/.test(limit) && parsePosition(limit) === undefined))
    throw new TypeError(
      'limitHistory accepts a position, "" for no earlier messages, or a count such as "-10"',
    );

  if (limit !== given && withTopic(limit, topic) !== given)
    throw new TypeError("limitHistory got a position of another topic: save one for each topic");
  return limit;
}

/** What was asked for with `since`, as far as it is allowed. Both end with the latest message, so the shorter one is part of the other. */
export function applyLimit(asked: Resumed, since: string | undefined, allowed: Resumed): Resumed {
  if (asked.messages.length <= allowed.messages.length) return asked;

  // A client that asks for the latest messages gets fewer. A client that returns with a position has missed some.
  const recovered = asked.recovered && typeof parseSince(since) === "number";
  return { ...allowed, recovered };
}
