import type { SimulationResult } from "./simulate.js";

/** One line for each run with a violation, which names its seed. */
export const violationsOf = (results: readonly SimulationResult[]) =>
  results
    .filter(({ violation }) => violation !== undefined)
    .map(({ seed, violation }) => `${seed}: ${violation}`);
