/** A user, or a connection without one. */
export type ClientKey = string | object;

/** Who answers for the memory of each open room: the client that has joined it or pushed to it last. */
export class RoomHolders {
  readonly #holders = new Map<string, ClientKey>();
  readonly #topics = new Map<ClientKey, Set<string>>();

  hasHolder(topic: string): boolean {
    return this.#holders.has(topic);
  }

  topicsOf(client: ClientKey): Iterable<string> {
    return this.#topics.get(client) ?? [];
  }

  take(topic: string, client: ClientKey): void {
    if (this.#holders.get(topic) === client) return;

    this.#removeFromHolder(topic);
    this.#holders.set(topic, client);

    const topics = this.#topics.get(client);
    if (topics === undefined) this.#topics.set(client, new Set([topic]));
    else topics.add(topic);
  }

  release(topic: string): void {
    this.#removeFromHolder(topic);
    this.#holders.delete(topic);
  }

  #removeFromHolder(topic: string): void {
    const holder = this.#holders.get(topic);
    if (holder === undefined) return;

    const topics = this.#topics.get(holder);
    if (topics?.size === 1) this.#topics.delete(holder);
    else topics?.delete(topic);
  }
}
