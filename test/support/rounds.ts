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

/** `it` for a test that only `test:release` runs. A shorter test must check the same promise. */
export const releaseTest: Test = isThorough ? it : leftOut;

/** All pairs in `test:release`. Otherwise just enough of them that each item of both lists is in one. */
export function pairsOf<First, Second>(
  firsts: readonly First[],
  seconds: readonly Second[],
): [First, Second][] {
  const count = Math.min(firsts.length, seconds.length);

  return firsts.flatMap((first, row) =>
    seconds
      .filter((_second, column) => isThorough || row % count === column % count)
      .map((second): [First, Second] => [first, second]),
  );
}
