/** Which refusals are temporary. All parts of the client ask here. */

import type { ServerReply } from "./wire.js";

/** Phoenix sends no codes. A crashed join is its only temporary refusal, and gets the code that Simurgh would send. */
export function withPhoenixCode(reply: ServerReply): ServerReply {
  const isCrash = reply.status === "error" && Object(reply.response).reason === "join crashed";
  return isCrash ? { ...reply, code: "join_crashed" } : reply;
}

/** Milliseconds that the server or the application asks the client to wait. Undefined: it does not ask. */
export function retryAfterMsOf({ response }: ServerReply): number | undefined {
  const { retry_after_ms: delayMs } = Object(response);
  return typeof delayMs === "number" && delayMs > 0 ? delayMs : undefined;
}

/** Whether a push has failed because the store or the history has not answered. It may have committed, and only a retry can tell. */
export function isOutage({ code, response }: ServerReply): boolean {
  return code === "store_unavailable" || (code !== undefined && Object(response).retry === true);
}

/** Whether the same request may succeed later, although neither the request nor its user has changed. */
export function isTemporary(reply: ServerReply): boolean {
  switch (reply.code) {
    // A callback has failed.
    case "join_crashed":
    case "join_timeout":
    // The node is overloaded.
    case "too_many_joins":
    case "too_many_tokens":
    case "rate_limited":
    case "room_busy":
    case "store_full":
    // Something that the node needs is away.
    case "history_not_available":
    case "token_unavailable":
    case "nodes_have_no_common_store":
    case "room_needs_a_newer_release":
    case "room_restored":
      return true;
    default:
      return isOutage(reply) || retryAfterMsOf(reply) !== undefined;
  }
}

/** Whether the server itself has refused, and not the application. Even if that is not temporary, a new token or a deploy can end it. */
export function isFromServer({ code }: ServerReply): boolean {
  return code !== undefined;
}

/** Whether a join may succeed once the client has left another topic. Phoenix has this refusal too, without a code. */
export function isOverChannelLimit({ response }: ServerReply): boolean {
  return Object(response).reason === "too many channels joined";
}

/** Whether an action that waits in a queue is retried after this reply. The room doesn't count it as handled. */
export function mayPassInQueue(reply: ServerReply): boolean {
  return reply.code === "out_of_order" || (isFromServer(reply) && isTemporary(reply));
}

/** Whether an action's reply comes from its room, which repeats its first one. Other replies say nothing about an earlier attempt. */
export function isAnswerOfRoom(reply: ServerReply): boolean {
  const isFromNode = ["unauthorized", "room_ended", "unmatched_topic"].includes(reply.code ?? "");
  return !isFromNode && !mayPassInQueue(reply);
}

/** Whether a reply says if its attempt has taken effect. */
export function tellsOutcome(reply: ServerReply): boolean {
  const inDoubt = ["outcome_unknown", "reply_lost", "possibly_handled", "channel_crashed"];
  return !isOutage(reply) && !inDoubt.includes(reply.code ?? "");
}
