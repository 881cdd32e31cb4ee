/** The forms of broadcasts that the clients of Supabase send and receive. */

import { USER_BROADCAST } from "../channels/delivery/binary-message.js";
import { DISCONNECT_EVENT } from "../channels/delivery/reserved-names.js";
import { header } from "../sockets/connect-request.js";
import { type Call, jsonBody } from "./call.js";
import { ApiFailure, notFound } from "./failure.js";
import type { ApiMessage } from "./messages.js";

/** What the clients of Supabase receive: their topics have a prefix, and one event holds those of the users. */
export function supabaseMessage(topic: string, event: string, payload: unknown): ApiMessage {
  const wrapped = { type: USER_BROADCAST, event, payload };
  return { topic: `realtime:${topic}`, event: USER_BROADCAST, payload: wrapped };
}

/** The message of `httpSend`: its topic and event are in the path, and the body is the payload. */
export function messageOfPath(call: Call, mark: () => string): ApiMessage {
  const { segments, query, body } = call;
  const [topic, events, event, ...more] = segments;
  if (topic === undefined || events !== "events" || event === undefined || more.length > 0) throw notFound();

  if (query.has("persist") || query.has("persist[ttl]")) {
    throw new ApiFailure(400, "persist_unsupported", "messages are not stored: remove persist");
  }

  const isBytes = header(call, "content-type") === "application/octet-stream";
  return supabaseMessage(topic, event, isBytes ? body : jsonBody(call, mark));
}

/**
 * The request in the documentation of Supabase looks like an ordinary one. Returns its message for the clients of Supabase, if no
 * channel has the topic without the prefix, and one has it with the prefix.
 */
export function supabaseForm({ core }: Call, { topic, event, payload }: ApiMessage): ApiMessage | undefined {
  const hasChannel = (name: string) => core.mounts.some(({ routes }) => routes.match(name) !== undefined);
  if (event === DISCONNECT_EVENT || hasChannel(topic)) return undefined;

  const message = supabaseMessage(topic, event, payload);
  return hasChannel(message.topic) ? message : undefined;
}
