import { type Random, randomText } from "../shared/random.js";

/** A new epoch for the positions of a history. */
export function createEpoch(random: Random): string {
  return `e${randomText(random, 8, "hex")}`;
}
