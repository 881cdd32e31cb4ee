/** `npm test` runs the main cases of each feature. `npm run test:all` runs the same files with all rounds, seeds and variants. */

import { it } from "vitest";
import { isThorough } from "../../scripts/lib/layers.mjs";

export { isThorough };

/** The rounds of a test with random input: all in `test:all`, and a tenth in `npm test`. */
export function rounds(count: number): number {
  return isThorough ? count : Math.ceil(count / 10);
}

/** Variants of a test that only `test:all` runs. */
export function slowVariants<const Variants extends readonly unknown[]>(
  ...variants: Variants
): Variants[number][] {
  return isThorough ? [...variants] : [];
}

const leftOut = Object.assign(() => {}, { each: () => () => {} });

/** `it` for a test that only `test:all` runs: a large or long-running case. */
export const slowTest: ((name: string, run: () => unknown) => void) & Pick<typeof it, "each"> = isThorough
  ? it
  : leftOut;
