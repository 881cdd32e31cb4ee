/** A fault of the history. The simulator must detect it. */
export interface Spoil {
  id(id: string): string;
  readonly tellsMissed: boolean;
  readonly waitsForResume: boolean;
  readonly waitsForStore: boolean;
  /** Whether a node compares its copy with the database when no notice comes. */
  readonly polls: boolean;
  readonly marksLosses: boolean;
}

/** A history without faults. */
export const nothing: Spoil = {
  id: (id) => id,
  tellsMissed: true,
  waitsForResume: true,
  waitsForStore: true,
  polls: true,
  marksLosses: true,
};
