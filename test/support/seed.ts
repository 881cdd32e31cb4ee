/** The seed of all random input. It is fixed, so that a test has the same result each time. `npm run test:random` sets another one. */
export const seed = Number(process.env.SIMURGH_SEED ?? 1);

if (!Number.isSafeInteger(seed)) throw new Error("SIMURGH_SEED must be a whole number");

/** The seeds for several runs. */
export function seeds(count: number): number[] {
  return Array.from({ length: count }, (_, index) => seed + index);
}
