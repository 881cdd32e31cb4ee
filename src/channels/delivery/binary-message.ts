import { isUtf8 } from "node:buffer";
import { SimurghError } from "../../shared/errors.js";
import { isRecord, type Json } from "../../shared/json.js";
import { parseJson } from "../protocol/json.js";
import { type Message, ProtocolFault } from "../protocol/message.js";

/** The first byte of a binary message. Broadcasts of Supabase's clients have their own kinds. */
const kinds = { push: 0, reply: 1, broadcast: 2, userPush: 3, userBroadcast: 4 } as const;
/** The kind, and the lengths of join_ref, ref, topic and event. */
const PUSH_HEADER_BYTES = 5;
/** The same, then the length of the metadata, and the encoding of the data. */
const USER_PUSH_HEADER_BYTES = 7;
const ENCODING_OFFSET = 6;
const BYTES_ENCODING = 0;
const FIELD_BYTES_MAX = 255;

/**
 * Decodes a push: `00 | jlen | rlen | tlen | elen | join_ref | ref | topic | event | data`. Also decodes a broadcast
 * of Supabase's clients: kind 3, with the length of its metadata and an encoding after the other lengths. Throws a
 * {@link ProtocolFault}.
 */
export function decodeBinary(bytes: Uint8Array, parse = parseJson): Message {
  const [kind] = bytes;
  if (kind === kinds.push) return decodePush(bytes);
  if (kind === kinds.userPush) return decodeUserPush(bytes, parse);
  throw new ProtocolFault(kind === undefined ? "empty binary frame" : `binary kind ${kind}`);
}

/** The data of a message, if `decodeBinary` would parse it. */
export function jsonOfBinary(bytes: Uint8Array): Buffer | undefined {
  if (bytes[0] !== kinds.userPush || bytes[ENCODING_OFFSET] === BYTES_ENCODING) return undefined;

  const lengths = bytes.subarray(1, ENCODING_OFFSET);
  return asBuffer(bytes).subarray(lengths.reduce((sum, length) => sum + length, USER_PUSH_HEADER_BYTES));
}

function decodePush(bytes: Uint8Array): Message {
  const { fields, dataStart } = readFields(bytes, bytes.subarray(1, PUSH_HEADER_BYTES), PUSH_HEADER_BYTES);
  const [joinRef = "", ref = "", topic = "", event = ""] = fields;
  return { joinRef, ref, topic, event, payload: bytes.subarray(dataStart) };
}

function decodeUserPush(bytes: Uint8Array, parse: typeof parseJson): Message {
  const { fields, dataStart } = readFields(bytes, bytes.subarray(1, ENCODING_OFFSET), USER_PUSH_HEADER_BYTES);
  const [joinRef = "", ref = "", topic = "", event = "", metadataJson = ""] = fields;

  const data = bytes.subarray(dataStart);
  const payload = bytes[ENCODING_OFFSET] === BYTES_ENCODING ? data : parse(readText(data));
  const metadata = metadataJson === "" ? {} : parseJson(metadataJson);
  if (!isRecord(metadata)) throw new ProtocolFault("metadata is not a JSON object");

  // The payload that the client would have sent as text.
  const user = { ...metadata, type: USER_BROADCAST, event, payload } as Json;
  return { joinRef, ref, topic, event: USER_BROADCAST, payload: user };
}

/** Reads the texts that follow the header. An empty field is an empty string, not null: such a join_ref matches no channel. */
function readFields(bytes: Uint8Array, lengths: Uint8Array, headerBytes: number) {
  const buffer = asBuffer(bytes);
  const fields: string[] = [];
  let offset = headerBytes;
  for (const length of lengths) {
    fields.push(readName(buffer.subarray(offset, offset + length)));
    offset += length;
  }

  if (offset > bytes.length) throw new ProtocolFault("truncated binary frame");
  return { fields, dataStart: offset };
}

/** The same memory, without a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function readText(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) throw new ProtocolFault("payload is not valid UTF-8");
  return asBuffer(bytes).toString();
}

/** Older versions of phoenix.js write one byte for each character, so their `é` is not valid UTF-8. */
function readName(bytes: Buffer): string {
  const text = bytes.toString();
  return text.includes("\ufffd") && !isUtf8(bytes) ? bytes.toString("latin1") : text;
}

/**
 * Encodes a frame: its kind, the length of each field in one byte, the fields in their order, and the data. The fields are
 * - of a push: `join_ref`, `topic`, `event`
 * - of a reply: `join_ref`, `ref`, `topic`, `status`
 * - of a broadcast: `topic`, `event`
 * - of a broadcast for Supabase's clients: `topic`, `event`, `metadata`, `encoding`; without an encoding the data is binary
 *
 * Throws `field_too_long`.
 */
export function encodeBinary(
  kind: keyof typeof kinds,
  fields: Readonly<Record<string, string>>,
  data: Uint8Array,
): Uint8Array {
  for (const [name, text] of Object.entries(fields)) checkField(name, text);

  const encoded = Object.values(fields).map((text) => Buffer.from(text));
  const header = Uint8Array.of(kinds[kind], ...encoded.map(({ length }) => length));
  return Buffer.concat([header, ...encoded, data]);
}

/** Throws `field_too_long` if a binary message cannot have the field. */
export function checkField(name: string, text: string): void {
  const bytes = Buffer.byteLength(text);
  if (bytes <= FIELD_BYTES_MAX) return;

  const limit = `a binary message is limited to ${FIELD_BYTES_MAX}`;
  throw new SimurghError("field_too_long", `${name} has ${bytes} bytes, ${limit}`);
}

/** The event of Supabase clients that contains an event and a payload of their users. */
export const USER_BROADCAST = "broadcast";

/**
 * A user's broadcast with bytes as its payload. Supabase clients receive it in binary frames, because JSON cannot write
 * it.
 */
export interface UserBytes {
  readonly event: string;
  readonly payload: Uint8Array;
  /** The field `meta`, such as `{"replayed":true}`. Pushes contain it, broadcasts do not. */
  readonly meta?: object;
}

/** The payload of an event, if it is a user's broadcast with bytes. */
export function asUserBytes(event: string, payload: unknown): UserBytes | undefined {
  if (event !== USER_BROADCAST || !isRecord(payload)) return undefined;

  const { event: userEvent, payload: bytes, meta } = payload;
  if (typeof userEvent !== "string" || !(bytes instanceof Uint8Array)) return undefined;
  return { event: userEvent, payload: bytes, ...(isRecord(meta) ? { meta } : {}) };
}

/** Whether join params are those of a Supabase client. */
export function receivesUserBytes(params: unknown): boolean {
  return isRecord(params) && isRecord(params.config) && isRecord(params.config.broadcast);
}
