import type { EndpointAuth } from "../auth/endpoint-auth.js";
import {
  allBuckets,
  latestEntryS,
  merge,
  NO_REVOCATIONS,
  type Revocations,
  withoutFuture,
} from "../auth/revocation-table.js";
import { Ids } from "../rooms/room-context.js";
import {
  parseRevocationRecord,
  type RevocationRecord,
  writeRevocationRecord,
} from "../rooms/storage/revocation-record.js";
import { revocationsKey } from "../rooms/storage/system-keys.js";
import type { RoomStore } from "../rooms/store.js";
import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { Random } from "../shared/random.js";
import { textHash } from "../shared/text-hash.js";

/** Writes in a row that may lose to those of other nodes. */
const CONFLICTS_MAX = 20;

/** A record, and the table's bucket at the moment when the record was added to it. */
interface Comparison {
  readonly record: RevocationRecord | undefined;
  /** What the record should hold, and whether it does. */
  readonly merged: Revocations;
  readonly isComplete: boolean;
  /** Of the table. */
  readonly hash: number | undefined;
  readonly cutoffS: number;
}

interface RecordsContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The revocations in a store: one record for each bucket of a node's table. The methods reject if the store fails. */
export class RevocationRecords {
  readonly #auth: EndpointAuth;
  readonly #context: RecordsContext;
  #ids: Ids | undefined = undefined;
  /** For each bucket, the record that the table includes. */
  readonly #loaded: (RevocationRecord | undefined)[] = [];
  /** For each bucket, the table's hash when the record had all its entries. Undefined: the record may lack some. */
  readonly #savedHashes: (number | undefined)[];
  #savedCutoffS = 0;

  constructor(auth: EndpointAuth, context: RecordsContext) {
    this.#auth = auth;
    this.#context = context;
    this.#savedHashes = auth.revocations.digest.hashes;
  }

  /** The buckets in which the table has changed since it was saved. */
  unsavedBuckets(): number[] {
    const table = this.#auth.revocations;
    const buckets = table.differingBuckets(this.#savedHashes);

    // Any record can hold the cutoff.
    return buckets.length === 0 && table.everyoneBeforeS > this.#savedCutoffS ? [0] : buckets;
  }

  /** The buckets whose records have changed since they were loaded. */
  async changedBuckets(store: RoomStore): Promise<number[]> {
    const tags = await store.tags(allBuckets.map(revocationsKey));
    return allBuckets.filter((bucket) => tags[bucket] !== this.#loaded[bucket]?.tag);
  }

  /** Adds the record of a bucket to the table. If the record lacks something, or has expired entries, the bucket becomes unsaved. */
  async load(store: RoomStore, bucket: number): Promise<Comparison> {
    const record =
      (await this.#recognize(store, bucket)) ?? (await this.#read(store, revocationsKey(bucket)));
    const stored = record?.value ?? NO_REVOCATIONS;
    const now = await this.#now(store, stored);

    const table = this.#auth.revocations;
    const known = this.#known(bucket);
    const merged = merge(withoutFuture(stored, now.latestS), known, now.earliestS - this.#auth.lifetimeMaxS);

    // Only once for each record: the table moves a time in the future to the present, which would revoke newer tokens each time.
    if (record?.tag !== this.#loaded[bucket]?.tag) this.#auth.add(merged);
    this.#loaded[bucket] = record;

    const isComplete = JSON.stringify(merged) === JSON.stringify(stored);
    const hash = table.digest.hashes[bucket];
    const comparison = { record, merged, isComplete, hash, cutoffS: known.everyoneBeforeS };

    if (isComplete) this.#markSaved(bucket, comparison);
    else this.#savedHashes[bucket] = undefined;
    return comparison;
  }

  /** Resolves when the store has the cutoff and this bucket as the table has them now. */
  async save(store: RoomStore, bucket: number): Promise<void> {
    this.#ids ??= new Ids(this.#context.random);
    const key = revocationsKey(bucket);

    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      const comparison = await this.load(store, bucket);
      const { record, merged, isComplete } = comparison;
      if (isComplete) return;

      const tag = `${this.#ids.next()}-${checksumOf(record, merged)}`;
      const written = await writeRevocationRecord(store, key, record, merged, tag);
      if (written === undefined) continue;

      this.#loaded[bucket] = written;
      this.#markSaved(bucket, comparison);
      return;
    }
    throw new Error(`other nodes keep changing ${key}`);
  }

  #markSaved(bucket: number, { hash, cutoffS }: Comparison): void {
    this.#savedHashes[bucket] = hash;
    this.#savedCutoffS = Math.max(this.#savedCutoffS, cutoffS);
  }

  #known(bucket: number): Revocations {
    const table = this.#auth.revocations;
    return { everyoneBeforeS: table.everyoneBeforeS, entries: table.entriesOf([bucket]) };
  }

  /**
   * The stored record, if its tag alone shows what it holds: it is the loaded one, or another node has written exactly what this node
   * would write. Undefined: the record must be read.
   */
  async #recognize(store: RoomStore, bucket: number): Promise<RevocationRecord | undefined> {
    const loaded = this.#loaded[bucket];
    if (loaded === undefined) return undefined;

    const [tag] = await store.tags([revocationsKey(bucket)]);
    if (tag === loaded.tag) return loaded;

    const expiredS = Math.floor(this.#context.clock.now() / 1_000) - this.#auth.lifetimeMaxS;
    const value = merge(loaded.value, this.#known(bucket), expiredS);
    return tag?.endsWith(`-${checksumOf(loaded, value)}`)
      ? { value, tag, version: loaded.version + 1 }
      : undefined;
  }

  /** A damaged record would keep every new node from admitting tokens. It may have revoked any of them, so a cutoff replaces it. */
  async #read(store: RoomStore, key: string): Promise<RevocationRecord | undefined> {
    const { record } = await store.read(key);
    if (record === undefined) return undefined;

    const parsed = parseRevocationRecord(record);
    if (parsed !== undefined) return parsed;

    const [damagedTag] = await store.tags([key]);
    const isUnchanged = (await store.read(key)).record === record;
    if (!isUnchanged || damagedTag === undefined) throw new Error(`the record ${key} was damaged`);

    await store.remove(key, damagedTag);
    void this.#auth.share({ everyoneBeforeS: Math.floor(this.#context.clock.now()) / 1_000, entries: [] });
    this.#context.logger.error("damaged record of revocations removed, so all earlier tokens are revoked", {
      key,
      fix: "check what else writes to the store; clients need new tokens",
    });
    return undefined;
  }

  /** The time by this node and by the store. A revocation is removed or moved only if both clocks call for it, because one may be wrong. */
  async #now(store: RoomStore, { everyoneBeforeS, entries }: Revocations) {
    const ownS = Math.floor(this.#context.clock.now() / 1_000);
    const isSuspect = (second: number) =>
      second <= ownS - this.#auth.lifetimeMaxS || second > latestEntryS(ownS);

    const needsStoreTime =
      (everyoneBeforeS > 0 && isSuspect(everyoneBeforeS)) ||
      entries.some(({ issuedBeforeS }) => isSuspect(issuedBeforeS));
    const storeS = needsStoreTime && store.now ? Math.floor((await store.now()) / 1_000) : ownS;
    return { earliestS: Math.min(ownS, storeS), latestS: Math.max(ownS, storeS) };
  }
}

/** The end of a record's tag: 64 bits for its value and the record that it replaces. The tags of release 0.6 have none. */
function checksumOf(base: RevocationRecord | undefined, value: Revocations): string {
  const text = JSON.stringify([base?.tag, value]);
  const first = textHash(text).toString(36);
  return `${first}-${textHash(first + text).toString(36)}`;
}
