/** What the rooms of `parts/match.ts` tell their clients. */

/** A match ends its room with this move. */
export const MOVES_PER_MATCH = 20;

/** The payload of the broadcasts, and the reply to a move. */
export type Moved = {
  /** Tells the successive rooms of a topic apart. A later room has a higher number. */
  readonly life: number;
};

/** The state. */
export type Match = Moved & {
  /** The ids of the pushes that have counted. */
  readonly moves: string[];
};
