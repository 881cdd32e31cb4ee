/** Two cases of the same work, and the ratio of their costs that it should not exceed. */
export interface Row {
  /** The argument that selects it. */
  readonly name: string;
  readonly title: string;
  readonly aim: number;
  readonly unit: string;
  readonly warmUpRounds: number;
  readonly rounds: number;
  /** `folder` has a built version. */
  prepare(folder: string): Promise<Trial>;
}

/** A row for one version. */
export interface Trial {
  /** Measures each case once. */
  round(): Promise<{ readonly base: number; readonly grown: number }>;
  stop(): Promise<void>;
}
