import { SimurghError } from "../../shared/errors.js";
import { isDense, type Steps } from "../../shared/json-in-steps.js";
import type { Reply } from "../../shared/result.js";
import type { Frame } from "../frame.js";
import { OWN_HISTORY_EVENTS } from "../protocol/internal-events.js";
import {
  decodeV1,
  decodeV2,
  encodeV1,
  encodeV2,
  parseJson,
  parseJsonInSteps,
  quote,
} from "../protocol/json.js";
import { type Message, phx, type Ref } from "../protocol/message.js";
import type { Vsn } from "../protocol/vsn.js";
import {
  asBuffer,
  asUserBytes,
  decodeBinary,
  encodeBinary,
  jsonOfBinary,
  type UserBytes,
} from "./binary-message.js";
import type { Broadcast } from "./broadcast.js";
import { EncodedFrame } from "./encoded-frame.js";
import type { FrameFormat } from "./frame-format.js";
import { bytesOf, toJson, toObjectJson } from "./payload.js";
import { Refusal } from "./refusal.js";

/** The topic and join_ref of a message to a client. */
export interface Address {
  readonly topic: string;
  readonly joinRef: Ref;
}

/** Decodes a message of a client. Throws a `ProtocolFault`. */
export function decode(vsn: Vsn, frame: string | Uint8Array, parse = parseJson): Message {
  if (vsn === "2.0.0") return typeof frame === "string" ? decodeV2(frame, parse) : decodeBinary(frame, parse);
  // Like Phoenix, accepts JSON in binary WebSocket frames. Some clients send it.
  return decodeV1(typeof frame === "string" ? frame : asBuffer(frame).toString(), parse);
}

/** Whether `decode` would keep the node busy for too long. */
export function needsSteps(vsn: Vsn, frame: string | Uint8Array): boolean {
  return isDense(jsonOf(vsn, frame));
}

/** Like `decode`, for a frame that `needsSteps`. */
export function* decodeInSteps(vsn: Vsn, frame: string | Uint8Array): Steps<Message> {
  const parsed = yield* parseJsonInSteps(jsonOf(vsn, frame).toString());
  return decode(vsn, frame, () => parsed);
}

/** The JSON text of a frame, or else its bytes. */
export function contentOf(vsn: Vsn, frame: string | Uint8Array): string | Uint8Array {
  return jsonOf(vsn, frame).toString() || frame;
}

/** Empty if the frame has no JSON. */
function jsonOf(vsn: Vsn, frame: string | Uint8Array): string | Buffer {
  if (typeof frame === "string") return frame;
  return vsn === "2.0.0" ? (jsonOfBinary(frame) ?? "") : asBuffer(frame);
}

/** Encodes a text frame. The payload is JSON. */
export function encodeText(
  vsn: Vsn,
  { joinRef, topic }: Address,
  ref: Ref,
  event: string,
  payload: string,
): Frame {
  const isV1 = vsn === "1.0.0";
  return new EncodedFrame(
    isV1 ? encodeV1(ref, topic, event, payload) : encodeV2(joinRef, ref, topic, event, payload),
  );
}

const REPLY = { root: "reply" };

/** Throws if the response cannot be sent. */
export function encodeReply(vsn: Vsn, to: Address, ref: Ref, reply: Reply, code?: string): Frame {
  const { status, response } = reply;
  const bytes = bytesOf(response);
  if (bytes !== undefined) {
    const refs = { join_ref: String(to.joinRef ?? ""), ref: String(ref ?? "") };
    return binaryFrame(vsn, "reply", { ...refs, topic: to.topic, status }, bytes);
  }

  // The reply for a handler or an action that has returned nothing.
  const lacksResponse = status === "ok" && response === undefined;
  if (lacksResponse) return encodeText(vsn, to, ref, phx.reply, '{"status":"ok"}');

  const statusJson = status === "ok" ? '"ok"' : quote(status);
  const codeJson = code === undefined ? "" : `,"code":${quote(code)}`;
  const responseJson = reply instanceof Refusal ? JSON.stringify(response) : toJson(response, REPLY);
  const payload = `{"status":${statusJson},"response":${responseJson}${codeJson}}`;
  return encodeText(vsn, to, ref, phx.reply, payload);
}

/** An event for `simurgh/client` whose texts stay exactly as they are, even half of an emoji. Throws if the payload cannot be sent. */
export function encodeExactPush({ joinRef, topic }: Address, event: string, payload: object): Frame {
  return new EncodedFrame(encodeV2(joinRef, null, topic, event, toObjectJson(payload)), true);
}

/** Throws if the payload cannot be sent. */
export function encodePush(vsn: Vsn, to: Address, event: string, payload: object): Frame {
  const { topic, joinRef } = to;
  const bytes = bytesOf(payload);
  if (bytes !== undefined) {
    return binaryFrame(vsn, "push", { join_ref: String(joinRef ?? ""), topic, event }, bytes);
  }

  const user = vsn === "2.0.0" ? asUserBytes(event, payload) : undefined;
  if (user !== undefined) return userFrame(topic, user);

  return encodeText(vsn, to, null, event, toObjectJson(payload));
}

function binaryFrame(
  vsn: Vsn,
  kind: Parameters<typeof encodeBinary>[0],
  fields: Readonly<Record<string, string>>,
  data: Uint8Array,
): Frame {
  if (vsn === "2.0.0") return new EncodedFrame(encodeBinary(kind, fields, data));

  const reason = "the client uses protocol version 1, which has no binary messages";
  throw new SimurghError("payload_binary_v1", reason);
}

/** A broadcast with bytes for Supabase's clients. */
function userFrame(topic: string, { event, payload, meta }: UserBytes): Frame {
  const text = meta === undefined ? "" : toJson(meta);
  // The frame has one byte for its length.
  const metadata = Buffer.byteLength(text) > 255 ? "" : text;
  return binaryFrame("2.0.0", "userBroadcast", { topic, event, metadata, encoding: "" }, payload);
}

/** The frames of a broadcast, which all clients with the same format share. Empty if the format has none. */
export function framesOf(broadcast: Broadcast, format: FrameFormat): readonly Frame[] {
  const cached = broadcast.frames[format.index];
  if (cached !== undefined) return cached;

  const frames = encodeBroadcast(broadcast, format);
  broadcast.frames[format.index] = frames;
  return frames;
}

function encodeBroadcast(broadcast: Broadcast, format: FrameFormat): readonly Frame[] {
  const { topic, event, content, userEvent } = broadcast;
  const position = format.hasPositions ? broadcast.position : undefined;
  if (typeof content === "string") {
    return [encodeText(format.vsn, { topic, joinRef: null }, position ?? null, event, content)];
  }

  const canReceive = userEvent === undefined ? format.vsn === "2.0.0" : format.hasUserBytes;
  if (!canReceive) return [];

  // `simurgh/client` must know that a position follows before it picks the handles that get the event.
  const isMarked = position !== undefined && format.historyEvents === OWN_HISTORY_EVENTS;
  let frame: Frame;
  if (userEvent !== undefined) frame = userFrame(topic, { event: userEvent, payload: content });
  else if (isMarked) frame = binaryFrame(format.vsn, "push", { join_ref: "", topic, event }, content);
  else frame = binaryFrame(format.vsn, "broadcast", { topic, event }, content);

  // Binary frames have no ref, so an empty event with the position follows.
  return position === undefined ? [frame] : [frame, encodePosition(format, topic, position)];
}

/** An empty event whose ref tells the client its position in the history. */
export function encodePosition(format: FrameFormat, topic: string, position: string): Frame {
  return encodeText(format.vsn, { topic, joinRef: null }, position, format.historyEvents.position, "{}");
}
