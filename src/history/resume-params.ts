import type { Payload } from "../channels/delivery/broadcast.js";
import { withoutTopic } from "./position.js";

/** How a client joins a topic with history. */
export interface Resume {
  /** The position of the last message that it received. Undefined: it starts with the next message. */
  readonly since: string | undefined;
  /** The name that the client has chosen. */
  readonly client: string | undefined;
}

const SINCE_LENGTH_MAX = 100;

/**
 * Takes `since` out of the params of a join: a position, optionally followed by a comma and the client's name. Undefined for
 * clients that do not resume. Those that told their `name` always do.
 */
export function takeResume(
  params: Payload,
  name?: string,
): { readonly resume: Resume | undefined; readonly params: Payload } {
  const withoutSince = {
    resume: name === undefined ? undefined : { since: undefined, client: name },
    params,
  };
  if (typeof params !== "object" || params === null || !("since" in params)) return withoutSince;

  const { since: given, ...others } = params;
  // People also write -50 without quotes.
  const since = typeof given === "number" && given < 0 ? String(given) : given;
  if (typeof since !== "string" || since.length > SINCE_LENGTH_MAX) return withoutSince;

  return { resume: takeSince(since, name), params: others };
}

/** Reads a position, optionally followed by a comma and the name of the client. */
export function takeSince(text: string, name?: string): Resume {
  const [since, client] = text.split(",", 2);
  return { since: since ? withoutTopic(since) : undefined, client: client || name };
}
