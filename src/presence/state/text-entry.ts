import { integerKeyBytesIn } from "../../limits/integer-keys.js";
import { heapBytesOfMessage } from "../../limits/message-memory.js";
import type { JsonObject } from "../../shared/json.js";
import type { Entry } from "./entry.js";

/** The entry itself, its key and refs, and its places in the indexes. */
const ENTRY_BYTES = 500;

/** The most memory that a tracked meta may take while it stays parsed. */
const PARSED_BYTES_MAX = 12_000;

/** A meta is large above this many characters of JSON. Cursors and carets are well below it. */
const SMALL_LENGTH_MAX = 1_000;

/**
 * An entry that keeps its meta as JSON text. Parsed, a list of empty objects takes 20 times as much memory. Each read of `meta` parses
 * the text, and the result must not be kept.
 */
export class TextEntry implements Entry {
  readonly topic: string;
  readonly key: string;
  readonly clock: number;
  readonly ref: string;
  readonly prevRef: string | undefined;
  readonly json: string;

  constructor({ topic, key, clock, ref, prevRef }: Entry, json: string) {
    this.topic = topic;
    this.key = key;
    this.clock = clock;
    this.ref = ref;
    this.prevRef = prevRef;
    this.json = json;
  }

  get meta(): JsonObject {
    return JSON.parse(this.json);
  }

  /** What other nodes get. */
  toJSON(): Entry {
    const { topic, key, clock, ref, prevRef, meta } = this;
    return { topic, key, clock, ref, prevRef, meta };
  }
}

/** Returns an entry in the form in which a node keeps it. */
export type EntryForm = (entry: Entry) => Entry;

/** For metas that clients set. */
export const asText: EntryForm = (entry) => new TextEntry(entry, JSON.stringify(entry.meta));

/** For metas that the application tracks. It may list them often, so ordinary ones stay parsed. */
export const asTextIfCostly: EntryForm = (entry) => {
  const json = JSON.stringify(entry.meta);
  const parsedBytes = heapBytesOfMessage(json) + integerKeyBytesIn(entry.meta, json);
  return parsedBytes > PARSED_BYTES_MAX ? new TextEntry(entry, json) : entry;
};

export function isLarge(entry: Entry | undefined): boolean {
  return entry instanceof TextEntry && entry.json.length > SMALL_LENGTH_MAX;
}

/** The memory of entries that are kept as text. A character takes up to two bytes. */
export function heapBytesOf(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) if (entry instanceof TextEntry) bytes += ENTRY_BYTES + 2 * entry.json.length;
  return bytes;
}

/** Whether `entry` is large, and takes more memory than `before`. */
export function hasGrown(before: Entry | undefined, entry: Entry | undefined): boolean {
  return isLarge(entry) && kilobytesOf(entry) > kilobytesOf(before);
}

/** Rounded, so that another digit in a position rarely counts as growth. */
function kilobytesOf(entry: Entry | undefined): number {
  return entry === undefined ? 0 : Math.ceil(heapBytesOf([entry]) / 1_000);
}
