import { isTooDeep, nestingMax } from "../channels/protocol/json-depth.js";
import { phx } from "../channels/protocol/message.js";
import { parseKeepingDigits } from "../shared/large-integers.js";
import { toBytes, toText } from "./text.js";

/** A message of the server. */
export type ServerMessage = readonly [
  joinRef: string | null,
  ref: string | null,
  topic: string,
  event: string,
  payload: unknown,
];

/** The reply to a join or to a push. */
export interface ServerReply {
  readonly status: string;
  readonly response?: unknown;
  /** Why the server itself refused the message. Replies of the application have none. */
  readonly code?: string | undefined;
}

/** A message as it is sent: JSON, or binary. */
export type Frame = string | Uint8Array;

type Header = readonly [joinRef: string | null, ref: string, topic: string, event: string];

/** The first byte of a binary message. */
const pushKind = 0;
const replyKind = 1;

/** Maximum bytes of a field of a binary message. */
const fieldBytesMax = 255;

/** The bytes of a binary payload. Undefined for payloads that are sent as JSON. */
export function bytesOf(payload: unknown): Uint8Array | undefined {
  // Not `instanceof`: a test runner can have another `ArrayBuffer` than this module.
  if (/ArrayBuffer$/.test(Object(payload)[Symbol.toStringTag])) return new Uint8Array(payload as ArrayBuffer);
  if (!ArrayBuffer.isView(payload)) return undefined;
  return new Uint8Array(payload.buffer, payload.byteOffset, payload.byteLength);
}

/** Whether an event is in the history. A binary or intercepted one has an empty join ref, and its position follows as another event. */
export function hasPosition([joinRef, position]: ServerMessage): boolean {
  return Boolean(position) || joinRef === "";
}

/** Encodes a message of the client. The payload is JSON or binary. Throws if a binary message cannot hold the header. */
export function encode(header: Header, payload: string | Uint8Array): Frame {
  if (typeof payload === "string") return `${JSON.stringify(header).slice(0, -1)},${payload}]`;

  const fields = header.map((field) => [...toBytes(field ?? "")]);
  const lengths = fields.map((field) => field.length);
  if (Math.max(...lengths) > fieldBytesMax) throw new Error(`topic or event above ${fieldBytesMax} bytes`);

  const start = [pushKind, ...lengths, ...fields.flat()];
  const frame = new Uint8Array(start.length + payload.length);
  frame.set(start);
  frame.set(payload, start.length);
  return frame;
}

/** Why the server would close the connection if it received this frame. Undefined: it would not. */
export function faultOf(frame: Frame, frameBytesMax: number): string | undefined {
  const isText = typeof frame === "string";
  // A character has up to three bytes, so shorter text need not be measured.
  const { length } = isText && frame.length > frameBytesMax / 3 ? toBytes(frame) : frame;

  if (length > frameBytesMax) {
    return `too large: ${length} bytes, the server accepts ${frameBytesMax} (frameBytesMax)`;
  }
  if (isText && isTooDeep(frame)) return `nested too deep: the server accepts ${nestingMax} levels`;
  return undefined;
}

export function decode(data: string | ArrayBuffer): ServerMessage {
  if (typeof data === "string") return parseKeepingDigits(data);

  const [kind] = new Uint8Array(data);
  if (kind === pushKind) {
    const [[joinRef = null, topic = "", event = ""], payload] = split(data, 3);
    return [joinRef, null, topic, event, payload];
  }
  if (kind === replyKind) {
    const [[joinRef = null, ref = null, topic = "", status], response] = split(data, 4);
    return [joinRef, ref, topic, phx.reply, { status, response }];
  }
  const [[topic = "", event = ""], payload] = split(data, 2);
  return [null, null, topic, event, payload];
}

/** A binary message has its kind, the length of each field, the fields, and the payload. */
function split(data: ArrayBuffer, fieldCount: number): [fields: string[], payload: ArrayBuffer] {
  const bytes = new Uint8Array(data);
  const fields: string[] = [];
  let offset = 1 + fieldCount;

  for (const length of bytes.subarray(1, offset)) {
    fields.push(toText(bytes.subarray(offset, offset + length)));
    offset += length;
  }
  return [fields, data.slice(offset)];
}
