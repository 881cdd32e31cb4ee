import { randomBytes } from "node:crypto";
import type { Cancel, Clock } from "../../contracts/clock.js";
import type { RoomNames, RoomNamesRequest } from "../../contracts/store.js";
import { readCursor } from "./cursors.js";

/** The most keys that one page looks at, and that it reads at the same time. */
const KEYS_PER_PAGE = 10_000;
const READS_AT_ONCE = 16;

/** How long keys and names stay in memory after the last page. */
const KEPT_MS = 60_000;

/** The process, the number of its listing, and the last key of the page. */
const CURSOR = /^([0-9a-f]{12})\.(\d{1,15})\.([!-~]{1,250})$/;

/** A store that can only tell all of its keys at once. A room always has the same key. */
export interface KeySource {
  keys(): Promise<string[]>;
  /** Undefined if the key is a hash. */
  nameIn?(key: string): string | undefined;
  /** Undefined if the key has no record. */
  readName(key: string): Promise<{ readonly name: string | undefined } | undefined>;
}

/** All keys, sorted. A listing that has begun later has a higher number. */
interface Listing {
  readonly number: number;
  readonly keys: readonly string[];
}

/**
 * Lists rooms in the order of their keys, which no write changes. The first page fetches all keys. Later pages reuse them: any listing
 * since the first page has each room that exists all the while.
 */
export class KeyPages {
  readonly #source: KeySource;
  readonly #clock: Clock;
  readonly #id = randomBytes(6).toString("hex");
  /** By key. With them, a list skips the rooms of other prefixes without a read. */
  readonly #names = new Map<string, string>();
  #listings = 0;
  #listing: Listing | undefined = undefined;
  #cancelForgetting: Cancel = () => {};

  constructor(source: KeySource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  async page({ prefix, cursor, limit }: RoomNamesRequest): Promise<RoomNames> {
    const [id, number, lastKey = ""] = cursor === undefined ? [] : readCursor(cursor, CURSOR);
    this.#cancelForgetting();
    this.#cancelForgetting = this.#clock.after(KEPT_MS, () => this.forget());

    const kept = this.#listing;
    const isRecent = kept !== undefined && id === this.#id && kept.number >= Number(number);
    const listing = isRecent ? kept : await this.#listKeys();

    let place = placeAfter(listing.keys, lastKey);
    const candidates: string[] = [];

    for (const key of listing.keys.slice(place, place + KEYS_PER_PAGE)) {
      const name = this.#source.nameIn?.(key) ?? this.#names.get(key);
      if (name === undefined || name.startsWith(prefix)) candidates.push(key);

      place++;
      if (candidates.length === limit) break;
    }

    const isLast = place === listing.keys.length;
    const next = isLast ? undefined : `${this.#id}.${listing.number}.${listing.keys[place - 1]}`;
    return { ...(await this.#namesOf(candidates, prefix)), cursor: next };
  }

  /** Frees the memory and the timer. */
  forget(): void {
    this.#cancelForgetting();
    this.#listing = undefined;
    this.#names.clear();
  }

  async #listKeys(): Promise<Listing> {
    const number = ++this.#listings;
    const keys = (await this.#source.keys()).sort();

    // Otherwise regular lists would keep the names of removed rooms for ever.
    if (this.#names.size > 2 * keys.length) this.#names.clear();
    this.#listing = { number, keys };
    return this.#listing;
  }

  async #namesOf(keys: readonly string[], prefix: string): Promise<Omit<RoomNames, "cursor">> {
    const names: string[] = [];
    let unnamed = 0;

    for (let start = 0; start < keys.length; start += READS_AT_ONCE) {
      const reads = keys.slice(start, start + READS_AT_ONCE).map((key) => this.#nameOf(key));

      for (const record of await Promise.all(reads)) {
        if (record === undefined) continue;

        if (record.name === undefined) unnamed++;
        else if (record.name.startsWith(prefix)) names.push(record.name);
      }
    }
    return { names, unnamed };
  }

  async #nameOf(key: string): ReturnType<KeySource["readName"]> {
    const name = this.#source.nameIn?.(key);
    if (name !== undefined) return { name };

    const record = await this.#source.readName(key);
    if (record?.name !== undefined) this.#names.set(key, record.name);
    return record;
  }
}

/** The index of the first of the sorted keys that is greater than `key`. */
function placeAfter(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;

  while (low < high) {
    const middle = (low + high) >> 1;
    if ((keys[middle] ?? "") <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}
