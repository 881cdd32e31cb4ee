import { TokenBucket } from "../../core/limits/token-bucket.js";
import { LOG_MS } from "../../core/rooms/record.js";
import { Refusal } from "../delivery/refusal.js";
import { roomDefaults } from "../options/room-options.js";
import type { Reply } from "../result.js";
import type { AttachedSession } from "../session/attachment.js";
import { REPLY_BYTES } from "./commit/recent-replies.js";
import { failures } from "./failures.js";
import { hasTooManyPieces, PAYLOAD_PIECES_MAX } from "./payload-limits.js";
import type { RoomContext } from "./room-context.js";

/** The share of the rooms' memory that a client can take at once, and again for each time that replies are kept. */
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
  /** Only clients whose buckets are not full. */
  readonly #byClient = new Map<string | object, Buckets>();
  /** Stand for connections, which the map above must not keep alive. */
  readonly #keys = new WeakMap<AttachedSession, object>();

  constructor(context: RoomContext) {
    this.#context = context;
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
    const hasRaisedLimit = this.#context.options.stateBytesMax > roomDefaults.stateBytesMax;
    if (hasRaisedLimit || !hasTooManyPieces(payload)) return undefined;

    const reply = failures.payloadTooLarge;
    this.#context.logger.warn("room refused a client", {
      reason: reply.response.reason,
      limit: "objects, lists and keys of a payload",
      max: PAYLOAD_PIECES_MAX,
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
    const client = session.userId ?? this.#keyOf(session);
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

  #keyOf(session: AttachedSession): object {
    const key = this.#keys.get(session) ?? {};
    this.#keys.set(session, key);
    return key;
  }

  #refuse(reason: string, waitMs: number, limit: string, max: number): Reply {
    this.#context.logger.warn("room refused a client", { reason, limit, max });
    return new Refusal(reason, { retry_after_ms: waitMs });
  }
}
