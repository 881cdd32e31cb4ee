/** What one page may see, and what it may lose. */

import { systemClock } from "../../../src/system/clock.js";
import type { Note, View } from "./app.js";

/** What the manual allows after an event, until the page has recovered from it. */
export type Allowance = "plain pushes fail" | "all pushes fail" | "lists are hidden" | "lists start again";

export const userOf = (who: string): string => who.split(" ")[0] ?? "";

interface Period {
  readonly allowance: Allowance;
  untilMs: number;
}

export class Model {
  readonly violations: string[] = [];
  /** Whose data the page may show. */
  readers: readonly string[];
  /** As whom a new push may run. It has two entries after a change of which the client was not told. */
  authors: readonly string[];
  readonly #periods: Period[] = [];
  readonly #startMs = systemClock.now();

  constructor(who: string) {
    this.readers = [who];
    this.authors = [who];
  }

  require(isMet: boolean, violation: string): void {
    if (!isMet) this.violations.push(`${systemClock.now() - this.#startMs} ms: ${violation}`);
  }

  allow(...allowances: Allowance[]): void {
    for (const allowance of allowances) this.#periods.push({ allowance, untilMs: Number.POSITIVE_INFINITY });
  }

  recovered(who: string): void {
    for (const period of this.#periods) period.untilMs = Math.min(period.untilMs, systemClock.now());
    this.readers = [who];
    this.authors = [who];
  }

  allows(wanted: Allowance, sinceMs = systemClock.now()): boolean {
    return this.#periods.some(({ allowance, untilMs }) => allowance === wanted && untilMs >= sinceMs);
  }

  /** Judges a reply, a view or a note. */
  see(topic: string, value: unknown): void {
    const { for: reader, items = [] }: Partial<View> = Object(value);
    this.require(reader === undefined || this.readers.includes(reader), `${topic} shows data of ${reader}`);
    this.require(new Set(items).size === items.length, `${topic} shows an item twice: ${items}`);
  }

  /** Returns a listener that judges each value of an event list. */
  listJudge(topic: string): (list: readonly Note[] & { isLoading?: boolean }) => void {
    let before: number[] = [];
    let hiddenAtMs: number | undefined;

    return (list) => {
      const ids = list.map(({ id }) => id);
      for (const note of list) this.see(topic, note);
      this.require(new Set(ids).size === ids.length, `${topic} lists a note twice: ${ids}`);

      const mayRestart = this.allows("lists start again", hiddenAtMs);
      if (list.isLoading) {
        const mayHide = mayRestart || before.length === 0 || this.allows("lists are hidden");
        this.require(mayHide, `the list of ${topic} is emptied by a routine renewal`);
        hiddenAtMs ??= systemClock.now();
        return;
      }

      const continues = before.every((id, index) => ids[index] === id);
      this.require(continues || mayRestart, `the list of ${topic} is lost: [${before}], then [${ids}]`);
      before = ids;
      hiddenAtMs = undefined;
    };
  }
}
