/**
 * The rooms in which a process may have members, as a list in the store. If the lease of the process runs out, the list tells the other
 * nodes where to look. So a quiet room needs no write to show that its members are still there.
 */

import { SingleFlight } from "../../shared/single-flight.js";
import type { RoomContext } from "../room-context.js";
import type { ProcessLeases } from "../storage/process-leases.js";
import { roomsWithMembersKey } from "../storage/system-keys.js";
import {
  readSystemRecord,
  removeSystemRecords,
  replaceSystemRecord,
  type SystemRecord,
} from "../storage/system-records.js";
import type { RoomStore } from "../store.js";

/** The list has up to this many records, so that one request finds them all. */
const PAGES = 64;

/** A page takes more topics only if all pages have this many. */
const PAGE_TOPICS = 50;

/**
 * How long a process trusts that a page is still stored. Other nodes remove it no sooner than `ROOM_LEASE_MS` after the end of the lease,
 * and an operation lasts 30 s at most. So no member enters through a process that has lost its list, however long that process was frozen.
 */
const TRUSTED_MS = 20_000;

/** How long a process keeps its list after its last member has gone. */
const UNUSED_MS = 10_000;

export interface StoredPage extends SystemRecord<readonly string[]> {
  readonly key: string;
}

interface Page {
  readonly key: string;
  readonly topics: Set<string>;
  stored?: {
    readonly record: SystemRecord<readonly string[]>;
    readonly atMs: number;
    readonly storeEpoch: string;
  };
  readonly writing: SingleFlight;
}

/** Reads the list of any process. */
export async function readRoomsWithMembers(store: RoomStore, process: string): Promise<StoredPage[]> {
  const keys = Array.from({ length: PAGES }, (_, page) => roomsWithMembersKey(process, page));
  const tags = await store.tags(keys);

  const pages = await Promise.all(
    keys.map(async (key, index) => {
      const record =
        tags[index] === undefined ? undefined : await readSystemRecord<readonly string[]>(store, key);
      return record === undefined ? [] : [{ ...record, key }];
    }),
  );
  return pages.flat();
}

/** The list of this process. */
export class RoomsWithMembers {
  readonly #store: RoomStore;
  readonly #leases: ProcessLeases;
  readonly #context: RoomContext;
  readonly #pageOfTopic = new Map<string, Page>();
  #pages: Page[] = [];
  /** Monotonic. */
  #usedAtMs = 0;
  readonly #removing = new SingleFlight();

  constructor(store: RoomStore, leases: ProcessLeases, context: RoomContext) {
    this.#store = store;
    this.#leases = leases;
    this.#context = context;
  }

  /** While this is true, the process MUST keep its lease. */
  get isStored(): boolean {
    return this.#pages.length > 0;
  }

  /** Resolves when the store has the topic in the list. Call it right before each operation that connects a member. */
  async add(topic: string, storeEpoch: string): Promise<void> {
    if (this.#removing.current !== undefined) await this.#removing.current;

    const page = this.#pageOfTopic.get(topic) ?? this.#pageWithSpace();
    page.topics.add(topic);
    this.#pageOfTopic.set(topic, page);

    // After a restart, the store may have lost the page. One more write is enough, even if another room knows another epoch.
    let isStale = page.stored?.storeEpoch !== storeEpoch;

    while (isStale || !this.#isTrusted(page, topic)) {
      await page.writing.run(() => this.#write(page, storeEpoch));
      isStale = false;
    }
  }

  /** The room has no member at this process. The store keeps the topic until the next write of its page, which does no harm. */
  delete(topic: string): void {
    this.#pageOfTopic.get(topic)?.topics.delete(topic);
    if (this.#pageOfTopic.delete(topic)) this.#usedAtMs = this.#context.clock.monotonic();
  }

  /** Removes the list from the store if it has been empty for some time. Rejects if the store fails. */
  async removeIfUnused(unusedMs = UNUSED_MS): Promise<void> {
    const isUnused =
      this.#pageOfTopic.size === 0 && this.#context.clock.monotonic() - this.#usedAtMs >= unusedMs;
    if (!this.isStored || !isUnused) return;

    await this.#removing.run(() => this.#remove());
  }

  #isTrusted({ stored }: Page, topic: string): boolean {
    if (stored === undefined || !stored.record.value.includes(topic)) return false;
    return this.#context.clock.elapsed() - stored.atMs < TRUSTED_MS;
  }

  #pageWithSpace(): Page {
    const pages = this.#pages;
    const begun = pages.find(({ topics }) => topics.size < PAGE_TOPICS);
    if (begun !== undefined) return begun;

    if (pages.length < PAGES) {
      const key = roomsWithMembersKey(this.#context.ids.process, pages.length);
      pages.push({ key, topics: new Set(), writing: new SingleFlight() });
    }
    return pages.reduce((smallest, page) => (page.topics.size < smallest.topics.size ? page : smallest));
  }

  async #write(page: Page, storeEpoch: string): Promise<void> {
    const { clock, ids } = this.#context;
    const atMs = clock.elapsed();
    const base = page.stored?.record;
    // This write may drop a topic that the page has had, and may take effect without an answer.
    delete page.stored;

    await this.#leases.hold();
    const record = await replaceSystemRecord(
      this.#store,
      page.key,
      base,
      () => ({ value: [...page.topics] }),
      ids,
    );
    page.stored = { record, atMs, storeEpoch };
  }

  async #remove(): Promise<void> {
    const keys = this.#pages.map(({ key }) => key);
    for (const page of this.#pages) delete page.stored;

    await removeSystemRecords(this.#store, keys);
    this.#pages = [];
  }
}
