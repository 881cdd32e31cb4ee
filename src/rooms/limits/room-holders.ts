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

    this.release(topic);
    this.#holders.set(topic, client);
    this.#topics.set(client, (this.#topics.get(client) ?? new Set<string>()).add(topic));
  }

  release(topic: string): void {
    const holder = this.#holders.get(topic);
    if (holder === undefined) return;

    const topics = this.#topics.get(holder);
    this.#holders.delete(topic);
    topics?.delete(topic);
    if (topics?.size === 0) this.#topics.delete(holder);
  }
}
