/**
 * The channels of one client, by topic. Most clients have one channel. It needs no map, which would take 180 bytes for each of
 * these clients.
 */
export class ChannelSet<Channel extends { readonly topic: string }> {
  #channels: Channel | Map<string, Channel> | undefined = undefined;

  get size(): number {
    if (this.#channels instanceof Map) return this.#channels.size;
    return this.#channels === undefined ? 0 : 1;
  }

  get(topic: string): Channel | undefined {
    if (this.#channels instanceof Map) return this.#channels.get(topic);
    return this.#channels?.topic === topic ? this.#channels : undefined;
  }

  /** Replaces the channel with the same topic. */
  add(channel: Channel): void {
    if (this.#channels === undefined) {
      this.#channels = channel;
      return;
    }

    if (!(this.#channels instanceof Map)) this.#channels = new Map([[this.#channels.topic, this.#channels]]);
    this.#channels.set(channel.topic, channel);
  }

  delete(topic: string): void {
    if (this.#channels instanceof Map) this.#channels.delete(topic);
    else if (this.#channels?.topic === topic) this.#channels = undefined;
  }

  *[Symbol.iterator](): Iterator<Channel> {
    if (this.#channels instanceof Map) yield* this.#channels.values();
    else if (this.#channels !== undefined) yield this.#channels;
  }
}
