/** Called once. False: the message may have been lost, or may still be broadcast. */
export type Done = (isKept: boolean) => void;

interface Push {
  readonly data: Uint8Array;
  readonly done: Done[];
  readonly untilMs: number;
}

/** The messages of one topic that this node has to broadcast and has not delivered yet, in order. */
export class PendingPushes {
  readonly #pushes = new Map<string, Push>();

  get size(): number {
    return this.#pushes.size;
  }

  /** A copy, so that pushes can be answered while it is read. */
  list(): [id: string, push: { readonly data: Uint8Array }][] {
    return [...this.#pushes];
  }

  /** Returns false if a push with this id is pending already. Both get the same answer. */
  add(id: string, data: Uint8Array, done: Done, untilMs: number): boolean {
    const pending = this.#pushes.get(id);
    if (pending === undefined) this.#pushes.set(id, { data, done: [done], untilMs });
    else pending.done.push(done);
    return pending === undefined;
  }

  answer(id: string, isKept: boolean): void {
    const push = this.#pushes.get(id);
    if (push === undefined) return;

    this.#pushes.delete(id);
    for (const done of push.done) done(isKept);
  }

  /** Fails all pushes when the oldest one is late. Otherwise a later push could overtake one that its client retries. */
  expire(nowMs: number): void {
    const [oldest] = this.#pushes.values();
    if (oldest === undefined || oldest.untilMs > nowMs) return;
    for (const [id] of this.list()) this.answer(id, false);
  }
}
