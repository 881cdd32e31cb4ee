/** The two formats in which clients get a presence that clients set. */

import type { AttachedChannel } from "../channels/attachment.js";
import { Broadcast } from "../channels/delivery/broadcast.js";
import { shared } from "../channels/delivery/payload.js";
import {
  byKey,
  clientPresenceEvents,
  type OthersPayload,
  presenceEvents,
} from "../channels/protocol/presence.js";
import { diffBetween } from "./delivery.js";
import type { ListReader, Share } from "./list-feeds.js";
import { type ClockOf, ListSnapshot, stateToEncode } from "./list-snapshot.js";
import { patchOfList, withoutKey } from "./patch.js";

abstract class ChannelReader implements ListReader {
  seen: ListSnapshot | undefined = undefined;
  protected readonly channel: AttachedChannel;

  constructor(channel: AttachedChannel) {
    this.channel = channel;
  }

  get isBehind(): boolean {
    return this.channel.writer.isBehind;
  }

  abstract send(list: ListSnapshot, share: Share): void;
}

/** Gets the events of Phoenix's presence. */
export class PhoenixReader extends ChannelReader {
  send(list: ListSnapshot, share: Share): void {
    const { seen } = this;
    this.seen = list;

    if (seen === undefined) {
      this.channel.push(presenceEvents.state, list.state);
    } else {
      const diff = share("phoenix", () => this.#diffOf(seen, list));
      if (diff !== undefined) this.#deliver(diff);
    }

    if (list.isLarge || seen?.isLarge) this.channel.push(presenceEvents.count, list.count);
  }

  #diffOf(seen: ListSnapshot, list: ListSnapshot): Broadcast | undefined {
    const diff = diffBetween(seen.entries, list.entries);
    if (diff === undefined) return undefined;

    const payload = { joins: stateToEncode(byKey(diff.joins)), leaves: stateToEncode(byKey(diff.leaves)) };
    return Broadcast.of(this.channel.topic, presenceEvents.diff, payload);
  }

  #deliver(diff: Broadcast): void {
    const { channel } = this;
    if (channel.intercepts(diff)) channel.intercept(diff);
    else channel.writer.sendBroadcast(diff, channel.format);
  }
}

/** Gets only the fields that have changed, and not its own presence. */
export class CompactReader extends ChannelReader {
  readonly #ownKey: string;
  readonly #clockOf: ClockOf | undefined;

  constructor(channel: AttachedChannel, ownKey: string, clockOf: ClockOf | undefined) {
    super(channel);
    this.#ownKey = ownKey;
    this.#clockOf = clockOf;
  }

  send(list: ListSnapshot, share: Share): void {
    const { seen } = this;
    this.seen = list;

    const forAll = share("compact", () => this.#payloadOf(seen ?? ListSnapshot.empty, list));
    const patch = withoutKey(forAll.patch, this.#ownKey);

    // The first message tells the client that its list from before the join is outdated.
    const isNews = seen === undefined || forAll.count !== undefined || Object.keys(patch).length > 0;
    if (isNews)
      this.channel.push(
        clientPresenceEvents.others,
        patch === forAll.patch ? forAll : shared({ ...forAll, patch }),
      );
  }

  #payloadOf(seen: ListSnapshot, list: ListSnapshot): OthersPayload {
    const patch = patchOfList(seen.newestEntries(this.#clockOf), list.newestEntries(this.#clockOf));
    const payload = list.count.keys === seen.count.keys ? { patch } : { patch, count: list.count.keys };

    shared(payload);
    return payload;
  }
}
