/**
 * A list walks through the records by their sequences. Each write moves a record to the end of the stream, so a walk in pages might never
 * end. It therefore stops after the last sequence of its first page, and the rest, which was written since, is read in one go.
 */

import { SimurghError } from "../../../shared/errors.js";
import { hashOfEpoch, readCursor } from "../../shared/cursors.js";
import type { Step, StepRequest } from "../../shared/key-pages.js";
import type { Scanned, ScanRequest } from "./subject-scan.js";

/** A hash of the epoch, the next sequence, and the last one of the walk. */
const PLACE = /^([0-9a-f]{12})\.([1-9]\d{0,14})\.(\d{1,15})$/;

/** How many scans may come no closer to the end of the stream before the list fails. */
const VAIN_SCANS_MAX = 20;

type Scan = (request: ScanRequest) => Promise<Scanned & { readonly epoch: string }>;

export async function stepThroughRecords(scan: Scan, { place, limit, isWanted }: StepRequest): Promise<Step> {
  const [epochHash, from = 1, until] = place === undefined ? [] : readCursor(place, PLACE);
  const { subjects, next, lastSequence, epoch } = await scan({ from: Number(from), limit, isWanted });

  if (epochHash !== undefined) requireEpoch(epochHash, epoch);
  if (next === undefined) return { keys: subjects, next: undefined };

  const last = Number(until ?? lastSequence);
  const phase = next > last ? "rest" : "walk";
  return { keys: subjects, next: { phase, place: `${hashOfEpoch(epoch)}.${next}.${last}` } };
}

/** The subjects from a place to the end of the stream. */
export async function restOfRecords(scan: Scan, place: string): Promise<string[]> {
  const [epochHash = "", start] = readCursor(place, PLACE);
  const found = new Set<string>();
  let from = Number(start);
  let leastDistance = Number.POSITIVE_INFINITY;

  for (let vainScans = 0; vainScans < VAIN_SCANS_MAX; ) {
    const request = { from, limit: Number.POSITIVE_INFINITY, isWanted: () => true };
    const { subjects, next, lastSequence, epoch } = await scan(request);
    requireEpoch(epochHash, epoch);

    for (const subject of subjects) found.add(subject);
    if (next === undefined) return [...found];

    const distance = lastSequence - from;
    if (distance < leastDistance) leastDistance = distance;
    else vainScans++;
    from = next;
  }

  throw new SimurghError(
    "store_refused",
    "rooms are written faster than NATS lists them: make sure the account allows another consumer, and try again",
  );
}

/** After a loss of writes, a record may be back at a sequence that the walk has passed. */
function requireEpoch(epochHash: string, epoch: string): void {
  if (hashOfEpoch(epoch) === epochHash) return;
  throw new SimurghError(
    "store_refused",
    "the cursor is from before a restart or restore of NATS: restart the listing",
  );
}
