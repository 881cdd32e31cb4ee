/** A claim holds for as long as this many writes, which is enough to read the room and write it. */
const CLAIM_WRITES = 8;
const CLAIM_MS_MIN = 100;
const CLAIM_MS_MAX = 3_000;

/** A node has lost a write, and asks the others to let it write next. */
export interface Claim {
  /** The writes that it has lost in a row. 0 withdraws the claim. */
  readonly losses: number;
  readonly forMs: number;
}

/**
 * Lets the writers of one room take turns, such as its owner and the node of a task. Whoever has written last has the newest record
 * first, and would win every time. The store still decides each write. Times are monotonic.
 *
 * Without claims, a task beside a busy owner and a slow store commits no update at all: see `test/rooms/task-handover.test.ts`.
 */
export class Claims {
  readonly #publish: (claim: Claim) => void;
  readonly #byNode = new Map<string, { readonly losses: number; readonly untilMs: number }>();
  #losses = 0;

  constructor(publish: (claim: Claim) => void) {
    this.#publish = publish;
  }

  lost(writeMs: number): void {
    const forMs = Math.min(Math.max(writeMs * CLAIM_WRITES, CLAIM_MS_MIN), CLAIM_MS_MAX);

    this.#losses++;
    this.#publish({ losses: this.#losses, forMs });
  }

  /** This node has written, or has nothing left to write. */
  withdraw(): void {
    if (this.#losses === 0) return;

    this.#losses = 0;
    this.#publish({ losses: 0, forMs: 0 });
  }

  hear(node: string, { losses, forMs }: Claim, nowMs: number): void {
    if (losses === 0) this.#byNode.delete(node);
    else this.#byNode.set(node, { losses, untilMs: nowMs + forMs });
  }

  /** Whether this node should leave the room to one that has lost more often. */
  mustWait(nowMs: number): boolean {
    for (const [node, { losses, untilMs }] of this.#byNode) {
      if (untilMs <= nowMs) this.#byNode.delete(node);
      else if (losses > this.#losses) return true;
    }
    return false;
  }
}
