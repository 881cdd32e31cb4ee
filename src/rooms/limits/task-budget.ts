/** A task gets a copy of the state that it may change while all such copies on the node have fewer bytes than this, as JSON. */
const COPIED_BYTES_MAX = 4_000_000;

/** What the tasks of all rooms of a node take. */
export class TaskBudget {
  /** Tasks that run, or that a commit under way would start. */
  count = 0;
  /**
   * The callbacks of tasks that have thrown because of a frozen state or a draft. They get plain copies, and wait until the node has memory
   * for them.
   */
  readonly needCopies = new WeakSet<object>();
  #copiedBytes = 0;

  /** Returns false if the task must share the frozen state. */
  takeCopy(bytes: number): boolean {
    if (this.#copiedBytes > 0 && this.#copiedBytes + bytes > COPIED_BYTES_MAX) return false;

    this.#copiedBytes += bytes;
    return true;
  }

  releaseCopy(bytes: number): void {
    this.#copiedBytes -= bytes;
  }
}
