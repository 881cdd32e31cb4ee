import type { Clock } from "../../shared/clock.js";
import type { DueRoom, RoomStore } from "../store.js";

/** How far each round looks back. It covers slow commits and admin requests, whose due times have passed when they become visible. */
const RECENT_MS = 5_000;

/**
 * The pause between two full searches, as a multiple of what one costs more than a search of the recent times. So they take the same
 * share of the store's time, however slow they get.
 */
const PAUSE_FACTOR = 500;

/** What a complete list has shown. */
interface Known {
  readonly recentFromMs: number;
  /** The due times before the recent ones, the earliest first. */
  readonly overdueMs: readonly number[];
}

/** How long a kind of request takes. Of the last two, the faster one counts, because either may have waited for something else. */
class Duration {
  ms = 0;
  #lastMs = 0;

  add(durationMs: number): void {
    this.ms = Math.min(durationMs, this.#lastMs);
    this.#lastMs = durationMs;
  }
}

/**
 * Lists due rooms, and skips the past times at which none was due. Beside a long transaction, PostgreSQL keeps every earlier due time
 * of a room in its index, so a search from time 0 costs more with each commit.
 *
 * Only a full search finds a room that gets a due time long ago, as from an import. While that search is cheap, at least every
 * third round has one.
 */
export class DueSearch {
  readonly #store: Pick<RoomStore, "due">;
  readonly #clock: Clock;
  readonly #fullSearch = new Duration();
  /** Measured anew after each full search. Otherwise one slow moment could make full searches look cheap for good. */
  #recentSearch = new Duration();
  /** Monotonic. */
  #fullSearchAtMs = 0;
  #round: { readonly beganAtMs: number; readonly known: Known | undefined } = {
    beganAtMs: 0,
    known: undefined,
  };
  /** For the next round. Undefined: it must search all times. */
  #known: Known | undefined = undefined;

  constructor(store: Pick<RoomStore, "due">, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Call it before the pages of a round. A round without a call of `complete` is followed by a full search. */
  begin(mustSearchAll: boolean): void {
    const extraMs = this.#fullSearch.ms - this.#recentSearch.ms;
    const pauseMs = PAUSE_FACTOR * extraMs;
    const isPauseOver = this.#clock.monotonic() >= this.#fullSearchAtMs + pauseMs;

    const known = mustSearchAll || isPauseOver ? undefined : this.#known;
    this.#round = { beganAtMs: Math.floor(this.#clock.now()), known };
    this.#known = undefined;
  }

  /** Like `due` of the store. */
  async page(fromMs: number, untilMs: number, limit: number): Promise<readonly DueRoom[]> {
    const { beganAtMs, known } = this.#round;
    if (known === undefined) {
      if (fromMs > 0) return this.#store.due(fromMs, untilMs, limit);

      this.#fullSearchAtMs = this.#clock.monotonic();
      this.#recentSearch = new Duration();
      return this.#measure(this.#fullSearch, () => this.#store.due(0, untilMs, limit));
    }

    // The store's clock can be set back.
    const recentFromMs = Math.max(fromMs, Math.min(known.recentFromMs, beganAtMs - RECENT_MS));
    const firstMs = Math.max(fromMs, known.overdueMs[0] ?? 0);
    const lastMs = Math.min(known.overdueMs.at(-1) ?? -1, recentFromMs - 1);

    const overdue = firstMs <= lastMs ? await this.#store.due(firstMs, lastMs, limit) : [];
    if (overdue.length === limit) return overdue;

    const left = limit - overdue.length;
    const recent = await this.#measure(this.#recentSearch, () =>
      this.#store.due(recentFromMs, untilMs, left),
    );
    return [...overdue, ...recent];
  }

  /** The pages of this round have listed these rooms, from the first to the last. */
  complete(listed: readonly DueRoom[]): void {
    const { beganAtMs, known } = this.#round;
    const timesBefore = (limitMs: number) =>
      listed.map(({ dueAtMs }) => dueAtMs).filter((ms) => ms < limitMs);

    // The next work of an overdue room may be due at a time that this round has skipped.
    if (known !== undefined && timesBefore(known.recentFromMs).length !== known.overdueMs.length) return;

    const recentFromMs = beganAtMs - RECENT_MS;
    this.#known = { recentFromMs, overdueMs: timesBefore(recentFromMs) };
  }

  async #measure<Result>(duration: Duration, request: () => Promise<Result>): Promise<Result> {
    const beganAtMs = this.#clock.monotonic();
    const result = await request();

    duration.add(this.#clock.monotonic() - beganAtMs);
    return result;
  }
}
