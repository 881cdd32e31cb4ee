/** What the rooms of `parts/list.ts` reply to the action `add`. */
export type Added = {
  /** The version of the code that has run the action. */
  readonly version: number;
  /** The ids of all pushes that have counted, in order. This push is the last. */
  readonly ids: readonly string[];
  /** How often `migrate` has converted the stored state. */
  readonly migrations: number;
};
