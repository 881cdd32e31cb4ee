/** When a topic was last used, and how long its messages are kept. */
export interface Use {
  readonly nowMs: number;
  readonly usedAtMs: number;
  readonly ttlMs: number;
}

/** The other node whose copy of a topic this node relies on. It removes its copy unless it is asked to keep it from time to time. */
export class Keeper {
  #name: string | undefined;
  #askedAtMs = 0;
  /** It has removed its copy, perhaps for lack of memory. */
  #hasLeft = false;

  /** Whether it has removed its copy since it was last asked. */
  get hasLeft(): boolean {
    return this.#hasLeft;
  }

  /** Whether to send `keep` to this node now. If so, it counts as asked. `lacksCopy`: something waits for a second copy. */
  shouldAsk(name: string, use: Use, lacksCopy: boolean): boolean {
    if (!this.#isDue(name, use, lacksCopy)) return false;

    this.#name = name;
    this.#askedAtMs = use.nowMs;
    this.#hasLeft = false;
    return true;
  }

  onLeft(peer: string): void {
    if (peer === this.#name) this.#hasLeft = true;
  }

  onLost(peer: string): void {
    if (peer === this.#name) this.#name = undefined;
  }

  #isDue(name: string, { nowMs, usedAtMs, ttlMs }: Use, lacksCopy: boolean): boolean {
    const isWithoutCopy = name !== this.#name || this.#hasLeft;
    if (isWithoutCopy && lacksCopy) return true;

    // The leader learns of a use on another node up to half of `ttlMs` late.
    if (name !== this.#name) return nowMs - usedAtMs < 1.5 * ttlMs;
    return usedAtMs - this.#askedAtMs >= ttlMs / 4;
  }
}
