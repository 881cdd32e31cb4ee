import type { TerminateReason } from "./channel-types.js";
import { type Address, encodeText } from "./delivery/serializer.js";
import type { SessionWriter } from "./delivery/session-writer.js";
import { phx, type Ref } from "./protocol/message.js";

/** The message that tells a client about the end of its channel. After `phx_error` it joins again, after `phx_close` it does not. */
export interface EndMessage {
  readonly event: typeof phx.close | typeof phx.error;
  readonly json: string;
}

export const CLOSED: EndMessage = { event: phx.close, json: "{}" };
const PERMISSION_LOST: EndMessage = { event: phx.close, json: '{"reason":"permission lost"}' };
const FAILED: EndMessage = { event: phx.error, json: '{"reason":"channel_crash"}' };

/** Undefined if the channel has no client to tell. After a second join of the topic, that join sends {@link CLOSED}. */
export function endMessageOf(reason: TerminateReason): EndMessage | undefined {
  switch (reason.kind) {
    case "left":
      return CLOSED;
    case "permission_lost":
      return PERMISSION_LOST;
    case "stopped":
      return reason.reason === "normal" || reason.reason === "shutdown" ? CLOSED : FAILED;
    case "crashed":
      return FAILED;
    case "closed":
    case "rejoined":
      return undefined;
    default:
      return reason satisfies never;
  }
}

interface EndedChannel extends Address {
  readonly sentJoinRef: Ref;
  readonly writer: SessionWriter;
}

export function sendEndMessage(
  { topic, joinRef, sentJoinRef, writer }: EndedChannel,
  message: EndMessage,
): void {
  // Clients with version 1 that send no join_ref use the ref of the join. A null ref would end their next channel on the topic.
  const ref = writer.vsn === "1.0.0" ? joinRef : sentJoinRef;
  writer.send(encodeText(writer.vsn, { topic, joinRef: ref }, ref, message.event, message.json));
}
