import { Broadcast } from "../channels/delivery/broadcast.js";
import { DISCONNECT_EVENT } from "../channels/delivery/reserved-names.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { ACCEPTED, type Call, idempotencyKeyOf, objectBody } from "./call.js";
import type { Caller } from "./caller.js";
import { Digits } from "./digits.js";
import { ApiFailure, forbidden } from "./failure.js";
import { identifyRequest, type KeyedRequest } from "./idempotency-keys.js";
import { type ApiMessage, readMessages } from "./messages.js";
import { messageOfPath, supabaseForm } from "./supabase.js";

/** `POST /broadcast`. All messages are checked before the first one is sent. */
export async function broadcast(call: Call): Promise<HttpAnswer> {
  const { core, caller, idempotencyKeys } = call;
  const digits = new Digits(call.body);
  const given =
    call.segments.length === 0
      ? readMessages(objectBody(call, digits.mark))
      : [messageOfPath(call, digits.mark)];
  const messages = given.flatMap((message) => permittedForms(call, message));
  for (const { topic, event } of messages) core.pubsub.names.checkMessage(topic, event);
  for (const message of new Set([...given, ...messages])) digits.restore(message);

  if (caller.kind === "user") {
    for (const message of given) caller.limiter.checkPayload(payloadBytes(message));
    caller.limiter.chargeFurtherMessages(given.length - 1);
  }

  const request = keyedRequest(call);
  const progress = request && idempotencyKeys.progressOf(request);
  if (progress === "done") return ACCEPTED;

  // After an earlier attempt only the history may lack messages. It drops those that it has, by their ids.
  const appends: Promise<boolean>[] = [];
  for (const [index, message] of messages.entries()) {
    const append = appendToHistory(core, message, request && historyId(request, index));
    if (append !== undefined) appends.push(append);
    else if (progress === undefined) void core.broadcast(message.topic, message.event, message.payload);
  }

  if (appends.length > 0) {
    if (request !== undefined) idempotencyKeys.record(request, "started");
    // The next request may reach another node, whose message must not overtake these.
    const areStored = (await Promise.all(appends)).every(Boolean);
    if (!areStored) throw notKept();
  }

  if (request !== undefined) idempotencyKeys.record(request, "done");
  return ACCEPTED;
}

/** The message itself and its form for Supabase, as far as the caller may send them. Throws an `ApiFailure` if neither. */
function permittedForms(call: Call, message: ApiMessage): readonly ApiMessage[] {
  const forms = [message, supabaseForm(call, message)].filter((form) => form !== undefined);
  const refusals = forms.map((form) => missingRight(call.caller, form));

  const permitted = forms.filter((_form, index) => refusals[index] === undefined);
  if (permitted.length === 0) throw forbidden(String(refusals.at(-1)));
  return permitted;
}

function missingRight(caller: Caller, { topic, event }: ApiMessage): string | undefined {
  if (!caller.allowsTopic(topic)) return "broadcast to this topic";
  if (!caller.allowsEvent(event, topic)) return "broadcast of this event";
  if (event === DISCONNECT_EVENT && !caller.actions.includes("disconnect")) return "disconnect";
  return undefined;
}

function payloadBytes({ topic, event, payload }: ApiMessage): number {
  return Buffer.byteLength(Broadcast.of(topic, event, payload).content);
}

/** Undefined: the request has no `Idempotency-Key`. */
function keyedRequest(call: Call): KeyedRequest | undefined {
  const key = idempotencyKeyOf(call);
  if (key === undefined) return undefined;

  return identifyRequest(call.caller, key, `/api${call.path}`, call.body);
}

/** Resolves with false if the message may be lost. Returns undefined if the topic has no history for the event. */
function appendToHistory(
  { pubsub: { history } }: EndpointCore,
  { topic, event, payload }: ApiMessage,
  id: string | undefined,
): Promise<boolean> | undefined {
  if (!history?.keeps(topic, event)) return undefined;
  return history
    .append(Broadcast.of(topic, event, payload), undefined, id)
    .then((outcome) => outcome === "stored" || outcome === "known");
}

/** The same on all nodes. The digests are shortened, because the history stores each id. */
function historyId({ keyDigest, contentDigest }: KeyedRequest, index: number): string {
  return `api/${keyDigest.slice(0, 32)}${contentDigest.slice(0, 8)}/${index}`;
}

function notKept(): ApiFailure {
  const message =
    "the history has not confirmed all messages: repeat the request with the same Idempotency-Key. " +
    "If that also fails, the store may be full, or a message too large for it; the node's log has the reason";
  return new ApiFailure(503, "not_kept", message);
}
