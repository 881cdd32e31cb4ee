/** Reads and erases the log of one room in the stream that all rooms share, in few round trips. */

import type { StoredMessage, Stream } from "./stream.js";

/** Up to this number of entries are read backwards from the record, with a round trip for each. */
const STEPS_BACK_MAX = 4;

/** How far before the last entry a reader looks for the place to begin, in sequences. */
const LOOK_BACK = [4, 16, 64, 256, 1_024, 4_096, 16_384, 65_536, 262_144];

export interface EntryHead {
  readonly version: number;
  /** The sequence of the entry of the commit before, or 0. */
  readonly previous: number;
}

type Entry = StoredMessage<EntryHead>;

/** The entries after a version, up to that of a record. `record.entry` is its sequence. */
export async function readEntries(
  log: Stream<EntryHead>,
  subject: string,
  record: { readonly version: number; readonly entry: number },
  afterVersion: number,
): Promise<Entry[]> {
  const count = record.version - afterVersion;
  if (count <= STEPS_BACK_MAX) return readBackwards(log, record.entry, count);

  const from = afterVersion === 0 ? 1 : await findStart(log, subject, record.entry, afterVersion);
  const entries = await log.range(subject, from, record.entry);
  return entries.filter(({ sequence, head }) => sequence <= record.entry && head.version > afterVersion);
}

/** Removes the entries before a version. */
export async function eraseEntries(
  log: Stream<EntryHead>,
  subject: string,
  beforeVersion: number,
): Promise<void> {
  if (beforeVersion === Number.MAX_SAFE_INTEGER) return log.removeAll(subject);

  await log.synchronize();
  const last = await log.last(subject);
  if (last === undefined) return;

  const entries = await log.range(subject, 1, last.sequence);
  const erased = entries.filter(({ head }) => head.version < beforeVersion).map(({ sequence }) => sequence);
  const firstKept = entries.find(({ head }) => head.version >= beforeVersion)?.sequence ?? last.sequence + 1;
  if (erased.some((sequence) => sequence < firstKept)) await log.removeBefore(subject, firstKept);

  // A low version follows a higher one after a failed write, and when a room has begun anew.
  for (const sequence of erased) if (sequence > firstKept) await log.remove(sequence);
}

async function readBackwards(log: Stream<EntryHead>, lastSequence: number, count: number): Promise<Entry[]> {
  const entries: Entry[] = [];
  let sequence = lastSequence;

  while (sequence > 0 && entries.length < count) {
    const entry = await log.at(sequence);
    if (entry === undefined) break;

    entries.push(entry);
    sequence = entry.head.previous;
  }
  return entries;
}

/** A sequence at or before the first entry after a version, so that a node that is a little behind does not download the whole log. */
async function findStart(
  log: Stream<EntryHead>,
  subject: string,
  lastSequence: number,
  afterVersion: number,
): Promise<number> {
  const places = LOOK_BACK.map((distance) => lastSequence - distance).filter((sequence) => sequence > 0);
  const samples = await Promise.all(places.map((sequence) => log.next(subject, sequence)));
  let start = 1;

  for (const sample of samples) {
    if (sample === undefined || sample.head.version > afterVersion + 1) continue;

    // The entry of a failed write can come after later versions, but `previous` always names a commit.
    // It is above the entry's own sequence only if the stream was deleted in between.
    const { previous } = sample.head;
    if (previous < sample.sequence) start = Math.max(start, previous + 1);
  }
  return start;
}
