import type { AttachedChannel, ChannelAttachment } from "./attachment.js";
import type { Payload } from "./delivery/broadcast.js";

/** What a channel needs of its attachment for the history, for `ch.since`, `ch.limitHistory` and `ch.pushKey`. */
export abstract class HistoryAccess implements ChannelAttachment {
  /** Where the client has asked to start. Undefined: with the next message. */
  abstract readonly since: string | undefined;
  /** The name of the client in this channel, which it can send with `since`. */
  abstract readonly clientName: string | undefined;
  /** Whether the client has joined with a position that the history could not continue. Known from its `onJoined` on. */
  abstract readonly hasGap: boolean;
  /** In a room, while the channel's broadcasts are on their way to the store. Never rejects. */
  abstract readonly storing: Promise<unknown> | undefined;

  /** Reads `since` and the name. */
  abstract takeParams(channel: AttachedChannel, params: Payload): Payload;
  /** Throws a TypeError if `since` is invalid, or belongs to another topic. */
  abstract limit(since: string, topic: string): void;
}
