/** The place of an item in a {@link Recency}. */
export interface RecencyEntry<T> {
  readonly item: T;
  atMs: number;
  older: RecencyEntry<T> | undefined;
  newer: RecencyEntry<T> | undefined;
}

/** Items in the order of their last use. It is a linked list, because each message moves its topic. */
export class Recency<T> {
  #oldest: RecencyEntry<T> | undefined;
  #newest: RecencyEntry<T> | undefined;

  get oldest(): RecencyEntry<T> | undefined {
    return this.#oldest;
  }

  add(item: T, nowMs: number): RecencyEntry<T> {
    const entry = { item, atMs: nowMs, older: undefined, newer: undefined };
    this.#append(entry);
    return entry;
  }

  touch(entry: RecencyEntry<T>, nowMs: number): void {
    entry.atMs = nowMs;
    if (entry === this.#newest) return;
    this.remove(entry);
    this.#append(entry);
  }

  remove({ older, newer }: RecencyEntry<T>): void {
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;

    if (newer === undefined) this.#newest = older;
    else newer.older = older;
  }

  #append(entry: RecencyEntry<T>): void {
    entry.older = this.#newest;
    entry.newer = undefined;
    if (this.#newest === undefined) this.#oldest = entry;
    else this.#newest.newer = entry;
    this.#newest = entry;
  }
}
