import type { Json } from "../../shared/json.js";

/** What a client calls a join or another message. `4` and `"4"` differ. */
export type Ref = string | number | null;

export interface Message {
  readonly joinRef: Ref;
  readonly ref: Ref;
  /** Clients may also send other JSON. It matches no channel. */
  readonly topic: string;
  readonly event: string;
  readonly payload: Json | Uint8Array;
}

/** Why a frame is not a valid message. ASCII, because clients receive it as the close reason. */
export class ProtocolFault extends Error {
  override readonly name = "ProtocolFault";
}

/** A message with the fields that a client has sent. Throws a {@link ProtocolFault} for fields of a wrong type. */
export function checkMessage(message: { readonly [Name in keyof Message]: unknown }): Message {
  const { joinRef, ref, event } = message;
  if (!isRef(joinRef) || !isRef(ref)) throw new ProtocolFault("a ref is not a string");
  if (typeof event !== "string") throw new ProtocolFault("event is not a string");
  // The payload is the rest of parsed JSON.
  return message as Message;
}

function isRef(value: unknown): value is Ref {
  return value === null || typeof value === "string" || typeof value === "number";
}

export const phx = {
  topic: "phoenix",
  heartbeat: "heartbeat",
  join: "phx_join",
  leave: "phx_leave",
  reply: "phx_reply",
  error: "phx_error",
  close: "phx_close",
} as const;
