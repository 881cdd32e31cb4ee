import type { Labels, Sample } from "./text.js";

/** Upper bounds of the buckets in seconds. Few, because each route and event has all of them. */
const BOUNDS_S = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10] as const;

/** Counts durations by buckets, as histograms of Prometheus do. */
export class Histogram {
  /** One more than there are bounds: the last one is for everything above. */
  readonly #counts: number[] = Array.from({ length: BOUNDS_S.length + 1 }, () => 0);
  #sumMs = 0;

  observe(durationMs: number, calls = 1): void {
    let bucket = 0;
    while (durationMs > (BOUNDS_S[bucket] ?? Number.POSITIVE_INFINITY) * 1_000) bucket++;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + calls;
    this.#sumMs += durationMs * calls;
  }

  samples(labels: Labels): readonly Sample[] {
    let count = 0;
    const buckets = this.#counts.map((own, index): Sample => {
      count += own;
      const le = String(BOUNDS_S[index] ?? "+Inf");
      return { suffix: "_bucket", labels: { ...labels, le }, value: count };
    });

    return [
      ...buckets,
      { suffix: "_sum", labels, value: this.#sumMs / 1_000 },
      { suffix: "_count", labels, value: count },
    ];
  }
}
