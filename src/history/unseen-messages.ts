import type { Clock } from "../shared/clock.js";
import { parsePosition } from "./position.js";

/** Remembers that messages never reached this node's history. Its positions don't show such a gap, because they have no room for it. */
export class UnseenMessages {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** Until then, any topic may have messages from before the gap. Monotonic. */
  #untilMs = Number.NEGATIVE_INFINITY;
  /** The last offset before the gap, for the topics that have been open since. Their positions don't expire. */
  readonly #offsets = new Map<string, number>();

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  /** `positions` has the latest position of each open topic. */
  note(positions: ReadonlyMap<string, string>): void {
    this.#untilMs = this.#clock.monotonic() + this.#ttlMs;
    for (const [topic, position] of positions) this.#offsets.set(topic, parsePosition(position)?.offset ?? 0);
  }

  close(topic: string): void {
    this.#offsets.delete(topic);
  }

  /** Whether a client that resumes from `since` may have missed them. */
  mayFollow(topic: string, since: string | undefined): boolean {
    const isRecent = this.#clock.monotonic() < this.#untilMs;
    if (since === undefined || (!isRecent && !this.#offsets.has(topic))) return false;

    const position = parsePosition(since);
    return position !== undefined && (isRecent || position.offset <= (this.#offsets.get(topic) ?? -1));
  }
}
