/** `npm test` runs the main cases of each feature. `npm run test:all` runs the same files with all rounds, seeds and variants. */
import { isThorough } from "../../scripts/lib/layers.mjs";

/** The rounds of a test with random input: all in `test:all`, and a tenth in `npm test`. */
export function rounds(count: number): number {
  return isThorough ? count : Math.ceil(count / 10);
}

/** Variants of a test that only `test:all` runs. */
export function slowVariants<const Variant>(...variants: Variant[]): Variant[] {
  return isThorough ? variants : [];
}
