/** What a room costs although little changes in it, beside the last release. */

import { benchQuietRooms } from "./growth/quiet.js";
import { benchReads } from "./growth/reads.js";
import { benchReconnects } from "./growth/reconnects.js";
import { benchWal } from "./growth/wal.js";
import { withStore } from "./rooms/actions/stores.js";

const PARTS = { reconnects: benchReconnects, wal: benchWal, quiet: benchQuietRooms, reads: benchReads };

/** Arguments: names of parts, to run only these. */
export async function benchGrowth(words: readonly string[]): Promise<void> {
  const unknown = words.find((word) => !Object.hasOwn(PARTS, word));
  if (unknown !== undefined)
    throw new Error(`unknown argument ${unknown}; available: ${Object.keys(PARTS).join(", ")}`);

  for (const [name, bench] of Object.entries(PARTS))
    if (words.length === 0 || words.includes(name)) await withStore("postgres", bench);
}
