/** The two formats in which clients get a presence that clients set. */

import type { AttachedChannel } from "../channels/attachment.js";
import { Broadcast } from "../channels/delivery/broadcast.js";
import { byKey, clientPresenceEvents, presenceEvents } from "../channels/protocol/presence.js";
import { diffBetween } from "./delivery.js";
import type { ListReader, Share } from "./list-feeds.js";
import { type ClockOf, ListSnapshot, stateToEncode } from "./list-snapshot.js";
import { OthersMessage } from "./others-message.js";
import { patchOfList } from "./patch.js";
import { sendSharedState } from "./shared-state.js";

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

    if (seen !== undefined) {
      const diff = share("phoenix", () => this.#diffOf(seen, list));
      if (diff !== undefined) this.#deliver(diff);
    } else if (list.isLarge) {
      sendSharedState(this.channel, list.state);
    } else {
      this.channel.push(presenceEvents.state, list.state);
    }

    if (list.isLarge || seen?.isLarge) this.channel.push(presenceEvents.count, list.count);
  }

  #diffOf(seen: ListSnapshot, list: ListSnapshot): Broadcast | undefined {
    const diff = diffBetween(seen.entries, list.entries);
    if (diff === undefined) return undefined;

    const payload = { joins: stateToEncode(byKey(diff.joins)), leaves: stateToEncode(byKey(diff.leaves)) };
    return Broadcast.of(this.channel.topic, presenceEvents.diff, payload, JSON.stringify);
  }

  #deliver(diff: Broadcast): void {
    const { channel } = this;
    if (channel.intercepts(diff)) channel.intercept(diff);
    else channel.writer.sendBroadcast(diff, channel.format);
  }
}

/** What a client gets that joins while the list is current. */
const firstMessages = new WeakMap<ListSnapshot, OthersMessage>();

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

    const forAll =
      seen === undefined ? this.#firstOf(list) : share("compact", () => this.#between(seen, list));

    // The first message tells the client that its list from before the join is outdated.
    const isNews = seen === undefined || forAll.hasNewsFor(this.#ownKey);
    if (isNews) this.channel.push(clientPresenceEvents.others, forAll.payloadFor(this.#ownKey));
  }

  #firstOf(list: ListSnapshot): OthersMessage {
    const first = firstMessages.get(list) ?? this.#between(ListSnapshot.empty, list);
    firstMessages.set(list, first);
    return first;
  }

  #between(seen: ListSnapshot, list: ListSnapshot): OthersMessage {
    const patch = patchOfList(seen.newestEntries(this.#clockOf), list.newestEntries(this.#clockOf));
    return new OthersMessage(
      list.count.keys === seen.count.keys ? { patch } : { patch, count: list.count.keys },
    );
  }
}
