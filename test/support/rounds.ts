/** `npm test` runs the main cases of each feature, `test:all` adds the slow ones, and `test:release` all rounds, seeds and variants. */

import { it } from "vitest";
import { isThorough, runsSlowTests } from "../../scripts/lib/layers.mjs";

export { isThorough };

/** The rounds of a test with random input: all in `test:release`, and otherwise a tenth. */
export function rounds(count: number): number {
  return isThorough ? count : Math.ceil(count / 10);
}

/** Variants of a test that only `test:release` runs. */
export function releaseVariants<const Variants extends readonly unknown[]>(
  ...variants: Variants
): Variants[number][] {
  return isThorough ? [...variants] : [];
}

type Test = ((name: string, run: () => unknown) => void) & Pick<typeof it, "each">;

const leftOut = Object.assign(() => {}, { each: () => () => {} });

/** `it` for a test that `npm test` leaves out: a large or long-running case. */
export const slowTest: Test = runsSlowTests ? it : leftOut;
