import { isReserved } from "../channels/delivery/reserved-names.js";
import { isJoinable } from "../channels/joinable-topics.js";
import { isEmptyList, isRecord } from "../shared/json.js";
import { badBody } from "./failure.js";
import { supabaseMessage } from "./supabase.js";

/** One event for the clients in a topic. */
export interface ApiMessage {
  readonly topic: string;
  readonly event: string;
  readonly payload: object;
}

const MESSAGES_MAX = 100;

/** Reads the body `{"messages":[…]}`. Throws an `ApiFailure` that names the message at fault. */
export function readMessages(body: unknown): readonly ApiMessage[] {
  const messages: unknown = isRecord(body) ? body.messages : undefined;
  if (!Array.isArray(messages) || messages.length === 0 || messages.length > MESSAGES_MAX) {
    throw badBody(`messages must be a list of 1 to ${MESSAGES_MAX} messages`);
  }

  return messages.map((message, index) => readMessage(`messages[${index}]`, message));
}

function readMessage(name: string, message: unknown): ApiMessage {
  if (!isRecord(message)) throw badBody(`${name} must be an object`);
  const { topic, event } = message;
  const payload = isEmptyList(message.payload) ? {} : message.payload;

  if (typeof topic !== "string" || topic === "" || !isJoinable(topic)) {
    throw badBody(`${name}.topic must be a topic that clients can join`);
  }
  if (typeof event !== "string" || event === "" || isReserved(event)) {
    throw badBody(`${name}.event must be a string that does not start with phx_`);
  }
  if (!isRecord(payload)) throw badBody(`${name}.payload must be an object`);

  // Only Supabase's clients send the field `private`.
  return "private" in message ? supabaseMessage(topic, event, payload) : { topic, event, payload };
}
