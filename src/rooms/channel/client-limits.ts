import type { AttachedSession } from "../../channels/attachment.js";
import { Refusal } from "../../channels/delivery/refusal.js";
import { TokenBucket } from "../../limits/token-bucket.js";
import type { Reply } from "../../shared/result.js";
import { REPLY_BYTES } from "../commit/recent-replies.js";
import { failures } from "../failures.js";
import { type ClientKey, RoomHolders } from "../limits/room-holders.js";
import { LOG_MS } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { hasTooManyPieces } from "./payload-limits.js";

/** The share of the rooms' memory that a client can take at once, and again in each `LOG_MS`, which is how long replies are kept. */
const CLIENT_SHARE = 1 / 8;

/** An action costs this much memory beside its response: its reply among the recent ones, and in the log. */
const ACTION_BYTES = 2 * REPLY_BYTES;

interface Buckets {
  readonly replyBytes: TokenBucket;
  readonly newRooms: TokenBucket;
}

/** What one client can make rooms keep. A client is a user with all connections to this node, or else one connection. */
export class ClientLimits {
  readonly #context: RoomContext;
  readonly #bytesOfRoom: (topic: string) => number | undefined;
  /** Only clients whose buckets are not full. */
  readonly #byClient = new Map<ClientKey, Buckets>();
  readonly #holders = new RoomHolders();
  /** A key for each connection without a user. It stands in for the session, which the map above must not keep alive. */
  readonly #keys = new WeakMap<AttachedSession, object>();

  /** `bytesOfRoom` returns undefined for a room that is not open on this node. */
  constructor(context: RoomContext, bytesOfRoom: (topic: string) => number | undefined) {
    this.#context = context;
    this.#bytesOfRoom = bytesOfRoom;
  }

  /** Counts the memory of a room for a client that joins it or pushes to it. Returns the refusal if its other rooms take too much. */
  admitToRoom(session: AttachedSession, topic: string): Reply | undefined {
    const client = this.#keyOf(session);
    const isRefused = this.#holdsTooMuch(client, topic);

    // A refused join may have opened the room, which then stays for some seconds.
    const isOpen = this.#bytesOfRoom(topic) !== undefined;
    if (isOpen && !(isRefused && this.#holders.hasHolder(topic))) this.#holders.take(topic, client);
    if (!isRefused) return undefined;

    this.#context.logger.warn("room refused a client", {
      reason: failures.busy.response.reason,
      user: session.userId,
      limit: "its share of rooms.memoryBytesMax",
      max: Math.round(this.#context.memory.clientBytesMax),
      fix: "have the client leave rooms that it doesn't use, or raise rooms.memoryBytesMax",
    });
    return failures.busy;
  }

  #holdsTooMuch(client: ClientKey, exceptTopic: string): boolean {
    const { bytes: allBytes, clientBytesMax } = this.#context.memory;
    if (allBytes <= clientBytesMax) return false;

    let bytes = 0;
    for (const topic of this.#holders.topicsOf(client)) {
      if (topic !== exceptTopic) bytes += this.#bytesOfRoom(topic) ?? 0;
    }
    return bytes > clientBytesMax;
  }

  roomClosed(topic: string): void {
    this.#holders.release(topic);
  }

  /** The refusal, if the client's earlier actions have used up its share. */
  admitAction(session: AttachedSession): Reply | undefined {
    const { clock, memory } = this.#context;
    const waitMs = this.#bucketsOf(session).replyBytes.waitMs(clock.monotonic());
    return waitMs > 0
      ? this.#refuse("too many actions", waitMs, "rooms.memoryBytesMax", memory.bytesMax)
      : undefined;
  }

  /** The refusal, if the payload of a push would keep the node busy for too long. */
  admitPayload(payload: unknown): Reply | undefined {
    const { payloadPiecesMax } = this.#context.sizeLimits;
    if (!hasTooManyPieces(payload, payloadPiecesMax)) return undefined;

    const reply = failures.payloadTooLarge;
    this.#context.logger.warn("room refused a client", {
      reason: reply.response.reason,
      limit: "objects, lists and keys of a payload",
      max: payloadPiecesMax,
      fix: "split the payload into several pushes",
    });
    return reply;
  }

  countReply(session: AttachedSession, { response }: Reply): void {
    const bytes = ACTION_BYTES + 2 * (JSON.stringify(response)?.length ?? 0);
    this.#bucketsOf(session).replyBytes.spend(bytes, this.#context.clock.monotonic());
  }

  /** Counts a room that the client begins. Returns the refusal if it has begun too many. */
  admitNewRoom(session: AttachedSession): Reply | undefined {
    const { clock, options } = this.#context;
    const waitMs = this.#bucketsOf(session).newRooms.take(1, clock.monotonic());
    if (waitMs === 0) return undefined;

    return this.#refuse("too many new rooms", waitMs, "rooms.newRoomsPerMinute", options.newRoomsPerMinute);
  }

  forgetRested(): void {
    const nowMs = this.#context.clock.monotonic();

    for (const [client, { replyBytes, newRooms }] of this.#byClient) {
      if (replyBytes.isFull(nowMs) && newRooms.isFull(nowMs)) this.#byClient.delete(client);
    }
  }

  #bucketsOf(session: AttachedSession): Buckets {
    const client = this.#keyOf(session);
    const known = this.#byClient.get(client);
    if (known !== undefined) return known;

    const { memory, options } = this.#context;
    const shareBytes = memory.bytesMax * CLIENT_SHARE;
    const buckets = {
      replyBytes: new TokenBucket(shareBytes / (LOG_MS / 1_000), shareBytes),
      newRooms: new TokenBucket(options.newRoomsPerMinute / 60, options.newRoomsPerMinute),
    };
    this.#byClient.set(client, buckets);
    return buckets;
  }

  #keyOf(session: AttachedSession): ClientKey {
    if (session.userId !== undefined) return session.userId;

    const known = this.#keys.get(session);
    if (known !== undefined) return known;

    const key = {};
    this.#keys.set(session, key);
    return key;
  }

  #refuse(reason: string, waitMs: number, limit: string, max: number): Reply {
    const fix = `slow the client down, or raise ${limit}`;
    this.#context.logger.warn("room refused a client", { reason, limit, max, fix });
    return new Refusal(reason, { retry_after_ms: waitMs });
  }
}
