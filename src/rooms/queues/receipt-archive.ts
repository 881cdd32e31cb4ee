import { isSameInstance } from "../instances.js";
import type { RoomRecord } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { SNAPSHOT_REQUESTS_BYTES } from "../storage/snapshots.js";
import { receiptsKey } from "../storage/system-keys.js";
import { readSystemRecord, writeSystemRecord } from "../storage/system-records.js";
import type { RoomStore } from "../store.js";
import { type ArchiveName, fitted, type Receipt, type ReceiptList } from "./receipts.js";

/** Maximum bytes of an archive. A receipt with one reply has about 100. */
const ARCHIVE_BYTES_MAX = 500_000;

/** The receipts of a record are archived at this size at the latest. */
const RECORD_BYTES = 32_000;

/** Older receipts are dropped when the archive is written. */
const KEPT_MS = 30 * 86_400_000;

/** The memory for each byte of an archive's JSON. */
const HEAP_FACTOR = 3;

/** The receipts that have left a room's record. */
export interface Archive {
  /** See `ReceiptList`. */
  readonly since: number;
  readonly byQueue: ReadonlyMap<string, Receipt>;
}

interface StoredArchive extends ReceiptList {
  readonly epoch: string;
  /** See `ArchiveName`. */
  readonly version: number;
}

/**
 * A room's archive of receipts, which is a system record. It only ever gets what a stored record has had, and a record drops receipts only
 * after that. So a writer can die at any point. If the archive is lost, the record's `archive` shows how much is missing.
 */
export class ReceiptArchive {
  readonly #store: RoomStore;
  readonly #topic: string;
  readonly #context: RoomContext;
  #copy: (ArchiveName & { readonly epoch: string; readonly archive: Archive }) | undefined = undefined;

  #isClosed = false;

  constructor(store: RoomStore, topic: string, context: RoomContext) {
    this.#store = store;
    this.#topic = topic;
    this.#context = context;
  }

  /** This node's copy, if it has all that `record` has passed on. */
  copyFor({ epoch, queues }: RoomRecord): Archive | undefined {
    const copy = this.#copy;
    return copy?.epoch === epoch && copy.version >= (queues?.archive?.version ?? 0)
      ? copy.archive
      : undefined;
  }

  /** Afterwards, `copyFor` has a result. Rejects if the store fails. */
  async load(record: RoomRecord): Promise<void> {
    const found = await readSystemRecord<StoredArchive>(this.#store, receiptsKey(this.#topic));
    const { version = 0, bytes = 0 } = record.queues?.archive ?? {};

    this.#keep(record.epoch, { version, bytes }, usablePart(found?.value, record));
  }

  /** Adds the receipts of a stored record. Resolves with undefined if another writer is ahead. Rejects if the store fails. */
  async take(record: RoomRecord): Promise<ArchiveName | undefined> {
    const store = this.#store;
    const { epoch, version, committedAtMs } = record;
    const key = receiptsKey(this.#topic);

    // In this order, a writer that has paused can't replace the archive of a later record.
    const found = await readSystemRecord<StoredArchive>(store, key);
    const [tag] = await store.tags([this.#topic]);
    if (tag !== record.tag) return undefined;

    const earlier = usablePart(found?.value, record);
    const all = [...byQueue([...(earlier.receipts ?? []), ...(record.queues?.receipts ?? [])]).values()];
    const isRecent = ({ atMs }: Receipt): boolean => atMs > committedAtMs - KEPT_MS;
    const recentSince = all.reduce(
      (max, one) => (isRecent(one) ? max : Math.max(max, one.version)),
      earlier.since,
    );

    const bytesMax = Math.min(ARCHIVE_BYTES_MAX, (store.recordBytesMax ?? Number.POSITIVE_INFINITY) / 2);
    const { since, receipts, bytes } = fitted(
      { since: recentSince, receipts: all.filter(isRecent) },
      bytesMax,
    );

    const value: StoredArchive = { epoch, version, since, receipts };
    if ((await writeSystemRecord(store, key, found, { value }, this.#context.ids)) === undefined)
      return undefined;

    this.#keep(epoch, { version, bytes }, value);
    return { version, bytes };
  }

  close(): void {
    this.#isClosed = true;
    this.#forget();
  }

  #forget(): void {
    this.#context.memory.hold(-HEAP_FACTOR * (this.#copy?.bytes ?? 0));
    this.#copy = undefined;
  }

  #keep(epoch: string, name: ArchiveName, { since, receipts = [] }: ReceiptList): void {
    if (this.#isClosed) return;

    this.#forget();
    this.#copy = { ...name, epoch, archive: { since, byQueue: byQueue(receipts) } };
    this.#context.memory.hold(HEAP_FACTOR * name.bytes);
  }
}

/** Each commit writes the record's receipts again. They move when that has cost as much as writing the archive does. */
export function isArchiveDue({ queues }: RoomRecord): boolean {
  if (queues?.receipts === undefined) return false;

  const { bytes = 0, writtenBytes = 0, archive } = queues;
  return bytes > RECORD_BYTES || writtenBytes > (archive?.bytes ?? 0) + SNAPSHOT_REQUESTS_BYTES;
}

/** What is known of the receipts that have left `record`. */
function usablePart(stored: StoredArchive | undefined, record: RoomRecord): ReceiptList {
  const version = record.queues?.archive?.version ?? 0;
  if (stored === undefined || !isSameInstance(record, stored.epoch) || stored.version < version)
    return { since: version };
  if (stored.epoch === record.epoch) return stored;

  // The store may have lost later commits, and kept their receipts.
  const receipts = stored.receipts?.filter((receipt) => receipt.version <= version);
  return { since: Math.min(stored.since, version), receipts };
}

/** Of a queue's receipts, the last one counts. */
function byQueue(receipts: readonly Receipt[]): Map<string, Receipt> {
  return new Map(receipts.map((receipt) => [receipt.queue, receipt]));
}
