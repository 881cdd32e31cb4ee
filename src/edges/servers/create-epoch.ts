import type { Random } from "../../contracts/random.js";

/** A new epoch for the positions of a history. */
export function createEpoch(random: Random): string {
  return `e${Buffer.from(random.bytes(8)).toString("hex")}`;
}
