import type { ServerReply } from "./wire.js";

/** Milliseconds that the server or the application asks the client to wait. Undefined: it does not ask. */
export function retryAfterMsOf({ response }: ServerReply): number | undefined {
  const { retry_after_ms: delayMs } = Object(response);
  return typeof delayMs === "number" && delayMs > 0 ? delayMs : undefined;
}

/** Whether a push has failed because the store or the history has not answered. It may have committed, and only a retry can tell. */
export function isOutage({ code, response }: ServerReply): boolean {
  return code === "store_unavailable" || (code !== undefined && Object(response).retry === true);
}

/** Whether the same request may succeed later. */
export function isTemporary(reply: ServerReply): boolean {
  switch (reply.code) {
    case "join_crashed":
    case "join_timeout":
    case "too_many_joins":
    case "rate_limited":
    case "history_not_available":
    case "token_unavailable":
    case "too_many_tokens":
    case "store_unavailable":
    case "nodes_have_no_common_store":
    case "room_needs_a_newer_release":
      return true;
    default:
      return retryAfterMsOf(reply) !== undefined;
  }
}
