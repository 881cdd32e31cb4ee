import { randomBytes } from "node:crypto";
import type { RoomNames, RoomNamesRequest } from "../../rooms/store.js";
import type { Cancel, Clock } from "../../shared/clock.js";
import { lowerBound } from "../../shared/lower-bound.js";
import { readCursor } from "./cursors.js";

/** The most keys that one page looks at, and that it reads at the same time. */
export const KEYS_PER_PAGE = 10_000;
const READS_AT_ONCE = 16;

/** How long keys and names stay in memory after the last page. */
const KEPT_MS = 60_000;
const KEPT_NAMES_MAX = 250_000;
const KEPT_RESTS_MAX = 4;

/** The phase and the place. After a page of the rest, also the id under which a process keeps that rest, and the last key. */
const CURSOR = /^(walk|rest),([\w.-]{1,250})(?:,([0-9a-f]{12}),([!-~]{1,250}))?$/;

export interface StepRequest {
  /** Undefined: the first step. An invalid one gets a `RangeError`. */
  readonly place: string | undefined;
  /** The most keys of the step. */
  readonly limit: number;
  isWanted(key: string): boolean;
}

/** One page of a walk. */
export interface Step {
  readonly keys: readonly string[];
  /** The place for the next step, or for `rest`, in any process. Undefined: the list is complete. */
  readonly next: { readonly phase: "walk" | "rest"; readonly place: string } | undefined;
}

/** A store without an index of its keys. A room always has the same key. */
export interface KeySource {
  /** Walks through the keys in the store's own order. */
  step(request: StepRequest): Promise<Step>;
  /** All keys that a walk up to this place may have missed. */
  rest(place: string): Promise<string[]>;
  /** Frees what is kept for further steps. */
  release?(): void;
  /** Undefined if the key is a hash. */
  nameIn?(key: string): string | undefined;
  /** Undefined if the key has no record. */
  readName(key: string): Promise<{ readonly name: string | undefined } | undefined>;
}

interface KeyPage {
  readonly keys: readonly string[];
  readonly cursor: string | undefined;
}

/**
 * Lists rooms by a walk, whose steps cost the same with any number of rooms. If writes keep the walk from reaching every room, the rest is
 * fetched at once, and listed in the order of its keys. No write changes that order, so the list ends.
 */
export class KeyPages {
  readonly #source: KeySource;
  readonly #clock: Clock;
  /** By key. With them, a list skips the rooms of other prefixes without a read. */
  readonly #names = new Map<string, string>();
  /** Sorted keys by id, the oldest first. */
  readonly #rests = new Map<string, readonly string[]>();
  #isClosed = false;
  #cancelForgetting: Cancel = () => {};

  constructor(source: KeySource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  async page({ prefix, cursor, limit }: RoomNamesRequest): Promise<RoomNames> {
    const [phase, place, restId, lastKey] = cursor === undefined ? [] : readCursor(cursor, CURSOR);
    const request = { place, limit, isWanted: (key: string) => this.#mayMatch(key, prefix) };

    try {
      const page = await (phase === "rest"
        ? this.#pageOfRest(request, restId, lastKey)
        : this.#pageOfWalk(request));
      return { ...(await this.#namesOf(page.keys, prefix)), cursor: page.cursor };
    } finally {
      this.#cancelForgetting();
      if (this.#isClosed) this.#forget();
      else this.#cancelForgetting = this.#clock.after(KEPT_MS, () => this.#forget());
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelForgetting();
    this.#forget();
  }

  #forget(): void {
    this.#rests.clear();
    this.#names.clear();
    this.#source.release?.();
  }

  #mayMatch(key: string, prefix: string): boolean {
    const name = this.#source.nameIn?.(key) ?? this.#names.get(key);
    return name === undefined || name.startsWith(prefix);
  }

  async #pageOfWalk(request: StepRequest): Promise<KeyPage> {
    const { keys, next } = await this.#source.step(request);
    return { keys, cursor: next && `${next.phase},${next.place}` };
  }

  async #pageOfRest(
    { place = "", limit, isWanted }: StepRequest,
    id = randomBytes(6).toString("hex"),
    lastKey = "",
  ): Promise<KeyPage> {
    const rest = this.#rests.get(id) ?? (await this.#source.rest(place)).sort();
    this.#rests.set(id, rest);

    const [oldest = id] = this.#rests.keys();
    if (this.#rests.size > KEPT_RESTS_MAX) this.#rests.delete(oldest);

    let index = lowerBound(rest, lastKey);
    if (rest[index] === lastKey) index++;

    const keys: string[] = [];

    for (const key of rest.slice(index, index + KEYS_PER_PAGE)) {
      if (isWanted(key)) keys.push(key);

      index++;
      if (keys.length === limit) break;
    }
    return { keys, cursor: index === rest.length ? undefined : `rest,${place},${id},${rest[index - 1]}` };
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
    if (this.#names.size >= KEPT_NAMES_MAX) this.#names.clear();
    if (record?.name !== undefined) this.#names.set(key, record.name);
    return record;
  }
}
