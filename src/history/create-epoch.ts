import type { Random } from "../shared/random.js";

/** A new epoch for the positions of a history. */
export function createEpoch(random: Random): string {
  return `e${Buffer.from(random.bytes(8)).toString("hex")}`;
}
