import type { Labels, Sample } from "./text.js";

/** Counts by kinds. There MUST be few of them, and clients MUST NOT be able to add one. */
export class CountBy<Kind extends string> {
  readonly #counts: Map<Kind, number>;

  /** `known` kinds are reported from the start on: Prometheus cannot compute a rate from the first value that it sees. */
  constructor(known: readonly Kind[] = []) {
    this.#counts = new Map(known.map((kind) => [kind, 0]));
  }

  add(kind: Kind): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
  }

  /** The counts by kind. A kind without any may be missing. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#counts);
  }

  /** One sample for each kind, which is the value of `label`. */
  samples(label: string, labels: Labels = {}): readonly Sample[] {
    return [...this.#counts].map(([kind, value]) => ({ labels: { ...labels, [label]: kind }, value }));
  }
}
