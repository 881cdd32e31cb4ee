/** From this many unsent changes on, a connection may add as many again before it has to wait. */
const CHANGES_MAX = 100;

export interface ThrottledSession {
  holdFrames(): () => void;
}

/** Keeps a client from changing presences faster than the node sends the diffs. Each unsent diff holds its metas. */
export class ChangeThrottle {
  readonly #changes = new WeakMap<ThrottledSession, number>();

  /** Counts a change. If that pauses the session, it returns the function to call once the change has been sent. */
  count(session: ThrottledSession, unsent: number): (() => void) | undefined {
    if (unsent < CHANGES_MAX) return undefined;

    const changes = (this.#changes.get(session) ?? 0) + 1;
    this.#changes.set(session, changes);
    return changes % CHANGES_MAX === 0 ? session.holdFrames() : undefined;
  }
}
