import { Broadcast } from "../channels/delivery/broadcast.js";
import type { Clock } from "../shared/clock.js";

/** Ends the id of a marker. It is never replayed, like all messages whose id ends with `!live`. */
const SUFFIX = "!gap!live";

export function isGapMarker({ id }: { readonly id: string }): boolean {
  return id.endsWith(SUFFIX);
}

/**
 * Marks the place in each topic where messages never reached the history. A marker has a position, so a client that has heard of the gap
 * doesn't hear of it again.
 */
export class GapMarkers {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #append: (marker: Broadcast, id: string) => Promise<unknown>;
  /** Until then, a topic that isn't open may have messages from before the gap. Monotonic. */
  #gap: { readonly id: string; readonly untilMs: number } | undefined = undefined;
  /** The markers that are on their way, by topic. They never reject. */
  readonly pending = new Map<string, Promise<unknown>>();

  constructor(clock: Clock, ttlMs: number, append: (marker: Broadcast, id: string) => Promise<unknown>) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
    this.#append = append;
  }

  begin(id: string, openTopics: Iterable<string>): void {
    this.#gap = { id: id + SUFFIX, untilMs: this.#clock.monotonic() + this.#ttlMs };
    for (const topic of openTopics) this.mark(topic);
  }

  /** Call it whenever a topic opens. The history keeps only one message with the same id. */
  mark(topic: string): void {
    if (this.#gap === undefined || this.#clock.monotonic() >= this.#gap.untilMs) return;

    const appended = this.#append(Broadcast.of(topic, "phx_gap", {}), this.#gap.id);
    this.pending.set(
      topic,
      appended.finally(() => this.pending.delete(topic)),
    );
  }
}
