import { SimurghError } from "../../shared/errors.js";
import type { Json } from "../../shared/json.js";
import { parseKeepingDigits } from "../../shared/large-integers.js";
import type { Frame } from "../frame.js";
import { asUserBytes, checkField, USER_BROADCAST } from "./binary-message.js";
import { bytesOf, toObjectJson } from "./payload.js";

/** The payload is JSON, or bytes. */
export type Payload = Json | Uint8Array;

/** An event of a topic that `ch.subscribe` was called for, as `info` receives it. */
export interface BroadcastEvent {
  readonly topic: string;
  readonly event: string;
  readonly payload: Payload;
}

const KIND_JSON = 0;
const KIND_BINARY = 1;
const KIND_USER_BYTES = 2;
const KIND_IN_ROOM = 3;
/** The kind, and the length of the event. */
const HEADER_BYTES = 3;
/** The maximum of the two bytes that hold the length between nodes. */
const EVENT_BYTES_MAX = 65_535;

/**
 * An event on its way to the subscribers of a topic. Text, bytes and frames are created when they are needed, once, and
 * shared. A message from another node is not parsed for clients.
 */
export class Broadcast {
  readonly topic: string;
  readonly event: string;
  /** The encoded frames by the index of their format. */
  readonly frames: (readonly Frame[])[] = [];
  /** In topics with history: the position that a client has after this message. */
  position: string | undefined = undefined;
  /** In topics with history: whether it comes from a channel whose room has ended. The next room's clients don't get it. */
  isAfterEnd = false;
  /** For an event without history, from a channel in a room: that room's instance. The clients of the topic's other rooms don't get it. */
  room: string | undefined = undefined;
  /** Increases with each broadcast that this node dispatches. */
  order = 0;
  /** The payload as JSON text, or as bytes. */
  readonly content: string | Uint8Array;
  /** The user's event, if the payload is bytes from a Supabase client. */
  readonly userEvent: string | undefined;
  /** Called when the text is parsed, which can multiply the memory that a waiting broadcast takes. */
  onParsed: (() => void) | undefined = undefined;
  #parsed: Json | undefined;

  private constructor(topic: string, event: string, content: string | Uint8Array, userEvent?: string) {
    this.topic = topic;
    this.event = event;
    this.content = content;
    this.userEvent = userEvent;

    // Bytes go out in binary frames. The sender gets the error for a long field, and not each receiver.
    if (typeof content !== "string") {
      checkField("topic", topic);
      checkField("event", userEvent ?? event);
    }
  }

  /** Creates a broadcast. Throws if the payload cannot be sent. */
  static of(
    topic: string,
    event: string,
    payload: unknown,
    write: (payload: unknown) => string = toObjectJson,
  ): Broadcast {
    const bytes = bytesOf(payload);
    if (bytes !== undefined) return new Broadcast(topic, event, bytes);

    const user = asUserBytes(event, payload);
    return user === undefined
      ? new Broadcast(topic, event, write(payload))
      : new Broadcast(topic, event, user.payload, user.event);
  }

  inRoom(room: string | undefined): this {
    this.room = room;
    return this;
  }

  /** For a broadcast that waits: the sender may change its bytes meanwhile. */
  withOwnContent(): Broadcast {
    const { topic, event, content, userEvent } = this;
    return typeof content === "string" ? this : new Broadcast(topic, event, Buffer.from(content), userEvent);
  }

  get isParsed(): boolean {
    return this.#parsed !== undefined;
  }

  /** The payload as a value. Subscribers share it and must not change it. */
  get payload(): Payload {
    const { content, userEvent } = this;
    if (typeof content === "string") {
      if (this.#parsed === undefined) {
        this.#parsed = parseKeepingDigits<Json>(content);
        this.onParsed?.();
      }
      return this.#parsed;
    }

    if (userEvent === undefined) return content;
    // This is not valid JSON for bytes. Callers check `asUserBytes` first.
    return { type: USER_BROADCAST, event: userEvent, payload: content as unknown as Json };
  }

  /** Encodes a broadcast for other nodes: `kind(1) | event length(2, big endian) | event | payload`. */
  encode(): Uint8Array {
    const { content, userEvent } = this;
    const event = userEvent ?? this.event;
    const eventLength = Buffer.byteLength(event);
    if (eventLength > EVENT_BYTES_MAX) {
      const limit = `a broadcast allows ${EVENT_BYTES_MAX}`;
      throw new SimurghError("field_too_long", `event has ${eventLength} bytes, ${limit}`);
    }

    const payloadStart = HEADER_BYTES + eventLength;
    const bytes = Buffer.allocUnsafe(payloadStart + Buffer.byteLength(content));
    const binaryKind = userEvent === undefined ? KIND_BINARY : KIND_USER_BYTES;
    bytes[0] = typeof content === "string" ? KIND_JSON : binaryKind;
    bytes.writeUInt16BE(eventLength, 1);
    bytes.write(event, HEADER_BYTES);
    if (typeof content === "string") bytes.write(content, payloadStart);
    else bytes.set(content, payloadStart);
    return bytes;
  }

  /** Like {@link encode}, after `kind(1) | room length(1) | room`. */
  encodeWithRoom(): Uint8Array {
    if (this.room === undefined) return this.encode();

    const room = Buffer.from(this.room);
    return Buffer.concat([Buffer.from([KIND_IN_ROOM, room.length]), room, this.encode()]);
  }

  /** Decodes the result of {@link encode} or {@link encodeWithRoom}; undefined for anything else. */
  static decode(topic: string, data: Uint8Array): Broadcast | undefined {
    if (data[0] !== KIND_IN_ROOM) return Broadcast.#decodeEvent(topic, data);

    const roomEnd = 2 + (data[1] ?? 0);
    const room = Buffer.from(data.subarray(2, roomEnd)).toString();
    return Broadcast.#decodeEvent(topic, data.subarray(roomEnd))?.inRoom(room);
  }

  static #decodeEvent(topic: string, data: Uint8Array): Broadcast | undefined {
    if (data.length < HEADER_BYTES) return undefined;

    const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    const payloadStart = HEADER_BYTES + bytes.readUInt16BE(1);
    if (payloadStart > bytes.length) return undefined;

    const event = bytes.toString("utf8", HEADER_BYTES, payloadStart);
    const payload = bytes.subarray(payloadStart);
    try {
      if (bytes[0] === KIND_JSON) return new Broadcast(topic, event, payload.toString());
      if (bytes[0] === KIND_BINARY) return new Broadcast(topic, event, payload);
      if (bytes[0] === KIND_USER_BYTES) return new Broadcast(topic, USER_BROADCAST, payload, event);
    } catch {
      // A field is too long. Other nodes of this version refuse to send it.
    }
    return undefined;
  }
}
