import type { Json } from "../../shared/json.js";
import { decodeRecord, dueAtOf, type Encoded, parseCommit, stringifyRecord } from "../codec.js";
import { inStoreEpoch } from "../instances.js";
import {
  CHANGES_FORMAT,
  type ChangesRecord,
  type Commit,
  type Derivation,
  EMPTY_ENTRY,
  headOf,
  lineageOf,
  ROOM_FORMAT,
  type RoomRecord,
  type Slot,
  type SnapshotName,
} from "../record.js";
import type { RoomContext } from "../room-context.js";
import { applyChanges, type Change } from "../state/changes.js";
import { plainOf } from "../state/overlay.js";
import { deepFreeze } from "../state/plain-json.js";
import { sizeOf } from "../state/state-size.js";
import type { RoomStore } from "../store.js";
import { DamagedRoom, parseStored } from "./damaged-room.js";
import {
  derive,
  hasChangedSince,
  isSnapshotDue,
  isSnapshotOf,
  isSnapshotWorthwhile,
  isTooLong,
  nextSlotTag,
  SLOTS,
  SNAPSHOT_LIFE_MS,
  SNAPSHOT_REQUESTS_BYTES,
  slotVersionOf,
} from "./snapshots.js";
import { expiryKey, receiptsKey, SNAPSHOTS_DUE_AT_MS, slotKey } from "./system-keys.js";
import { removeSystemRecords, writeSystemRecord } from "./system-records.js";

/** What the store has for a room. */
export interface Reading {
  /** Undefined: the room has no record. */
  readonly record: RoomRecord | undefined;
  readonly storeEpoch: string;
}

/**
 * The keys of one room in the store: its record, its log, and the two slots for snapshots. It remembers none of their content.
 *
 * One rule keeps snapshots safe from writers that pause or die. A record can begin to name a snapshot only if that is the state of the
 * record right before it. So whoever has seen what is in a slot, and *then* a current record that neither names it nor is its source,
 * knows that no record will ever name it. Only such a snapshot is replaced or removed, and only by its tag.
 */
export class RoomStorage {
  readonly #store: RoomStore;
  readonly #topic: string;
  readonly #context: Pick<RoomContext, "ids" | "pacer">;
  /** The bytes of whole states that small changes have written since the last large one. */
  #wastedBytes = Number.POSITIVE_INFINITY;

  constructor(store: RoomStore, topic: string, context: Pick<RoomContext, "ids" | "pacer">) {
    this.#store = store;
    this.#topic = topic;
    this.#context = context;
  }

  /** `known` saves work: the result is that very record if it is still current. */
  async read(known?: RoomRecord): Promise<Reading> {
    const { pacer } = this.#context;
    let tagWithoutSnapshot: string | undefined;

    for (;;) {
      const { record: text, epoch: storeEpoch } = await this.#store.read(this.#topic);
      if (text === undefined) return { record: undefined, storeEpoch };

      const parsed = await parseStored<Encoded<RoomRecord | ChangesRecord>>(this.#topic, text, pacer);
      if (parsed.tag === known?.tag) return { record: known, storeEpoch };

      const stored = await pacer.run(() => decodeRecord(parsed));
      const record = stored.format === ROOM_FORMAT ? stored : await this.#withState(stored, known);
      if (record !== undefined) return { record: inStoreEpoch(record, storeEpoch), storeEpoch };

      // A newer record must have freed the slot. If there is none, the room must not begin anew silently.
      if (stored.tag === tagWithoutSnapshot)
        throw new DamagedRoom(`the store has lost the snapshot of ${this.#topic}`);
      tagWithoutSnapshot = stored.tag;
    }
  }

  /** The commits after `known`, up to `record`. `hasGap`: the log has dropped some, or the store has lost what it had answered. */
  async stepsBetween(
    known: RoomRecord | undefined,
    record: RoomRecord | undefined,
  ): Promise<{ readonly commits: readonly Commit[]; readonly hasGap: boolean }> {
    if (record === undefined) return { commits: [], hasGap: known?.status === "open" };

    const log: Commit[] = [];
    const entries = await this.#store.log(this.#topic, known?.version ?? 0);
    await this.#context.pacer.forEach(entries, (entry) => log.push(parseCommit(entry)));

    const { commits, isComplete } = lineageOf(log, record.tag, known?.tag);
    return { commits, hasGap: !isComplete };
  }

  wholeLog(): Promise<readonly string[]> {
    return this.#store.log(this.#topic, 0);
  }

  /** Returns `record` in format 2 if that is cheaper, and stores a snapshot for it if one is due. */
  async asChanges(base: RoomRecord, record: RoomRecord, changes: readonly Change[]): Promise<RoomRecord> {
    const stateBytes = sizeOf(record.state).jsonBytes;
    const json = await this.#context.pacer.run(() => JSON.stringify(changes));

    const mayContinue = base.derivation !== undefined && !isTooLong(json.length, stateBytes);
    const continued = mayContinue ? derive(base, base.derivation.snapshot, json) : undefined;
    if (continued !== undefined && !isSnapshotDue(continued, record.version, stateBytes))
      return withDerivation(record, continued);

    // If large and small changes take turns, each snapshot would be dropped by the next commit.
    this.#wastedBytes = isSnapshotWorthwhile(json.length, stateBytes) ? this.#wastedBytes + stateBytes : 0;
    if (this.#wastedBytes < SNAPSHOT_REQUESTS_BYTES) return record;

    const snapshot = await this.#storeSnapshot(base, record);
    return snapshot === undefined ? record : withDerivation(record, derive(base, snapshot, json));
  }

  /** Makes a stored snapshot expire. Call it before writing `record`, so that a writer's death can't leave the snapshot for good. */
  async expireSnapshot({ tag }: SnapshotName, record: Pick<RoomRecord, "committedAtMs">): Promise<void> {
    const content = { value: {}, dueAtMs: record.committedAtMs + SNAPSHOT_LIFE_MS };

    // A conflict means that it expires already.
    await writeSystemRecord(this.#store, expiryKey(this.#topic, tag), undefined, content, this.#context.ids);
  }

  /** Resolves with the entry in the log, or with undefined if `base` is no longer the current record. */
  async write(base: RoomRecord | undefined, record: RoomRecord, commit: Commit): Promise<string | undefined> {
    const entry = JSON.stringify(commit);

    const isWritten = await this.#store.write({
      room: this.#topic,
      expectedTag: base?.tag,
      tag: record.tag,
      version: record.version,
      record: await this.#context.pacer.run(() => stringifyRecord(record)),
      entry,
      dueAtMs: dueAtOf(record),
    });
    return isWritten ? entry : undefined;
  }

  /** Removes the snapshots that no record will name. `known` saves work, as in `read`. */
  async removeSnapshots(known: RoomRecord | undefined): Promise<void> {
    const keys = SLOTS.map((slot) => slotKey(this.#topic, slot));
    const tags = await this.#store.tags(keys);
    if (tags.every((tag) => tag === undefined)) return;

    const { record } = await this.read(known);
    for (const [index, key] of keys.entries()) {
      const tag = tags[index];
      if (tag !== undefined && !isNeeded(tag, record)) await this.#store.remove(key, tag);
    }
  }

  /** For a room that has ended: removes its snapshots and its archive of receipts. */
  async removeRemains(known: RoomRecord | undefined): Promise<void> {
    await Promise.all([
      this.removeSnapshots(known),
      removeSystemRecords(this.#store, [receiptsKey(this.#topic)]),
    ]);
  }

  /** The record goes last, because nothing would lead to the rest afterwards. */
  async remove(record: RoomRecord): Promise<void> {
    await this.removeRemains(record);
    await this.#store.remove(this.#topic, record.tag);
  }

  /** Undefined if the slot has another snapshot by now. */
  async #withState(stored: ChangesRecord, known: RoomRecord | undefined): Promise<RoomRecord | undefined> {
    const { snapshot, changes, ...head } = stored;
    const held = known?.derivation?.snapshot.tag === snapshot.tag ? known.derivation : undefined;
    const snapshotState = held === undefined ? await this.#readSnapshot(snapshot) : held.snapshotState;
    if (snapshotState === undefined) return undefined;

    const state = await this.#context.pacer.run(() => applyChanges(plainOf(snapshotState), changes));
    const derivation = { snapshot, snapshotState, changesJson: JSON.stringify(changes) };
    return { ...head, format: ROOM_FORMAT, state, derivation };
  }

  async #readSnapshot({ slot, tag }: SnapshotName): Promise<Json | undefined> {
    const { record: text } = await this.#store.read(slotKey(this.#topic, slot));
    if (text === undefined) return undefined;

    const { pacer } = this.#context;
    const found = await parseStored<{ readonly tag: string; readonly state: Json }>(this.#topic, text, pacer);
    return found.tag === tag ? pacer.run(() => deepFreeze(found.state)) : undefined;
  }

  /** Puts the state of `base` into the slot that it does not name. Resolves with undefined if another writer is ahead. */
  async #storeSnapshot(base: RoomRecord, next: RoomRecord): Promise<SnapshotName | undefined> {
    const slot: Slot = base.derivation?.snapshot.slot === 0 ? 1 : 0;
    const key = slotKey(this.#topic, slot);
    const { version } = base;
    const expires = hasChangedSince(next, base);

    const [replaced] = await this.#store.tags([key]);
    if (replaced !== undefined && isSnapshotOf(replaced, base.tag)) {
      const snapshot = { slot, tag: replaced, version };
      // Its writer may have had no change.
      if (expires) await this.expireSnapshot(snapshot, next);
      return snapshot;
    }
    if (replaced !== undefined && !(await this.#isCurrent(base))) return undefined;

    const tag = nextSlotTag(replaced, base.tag, this.#context.ids.next());
    const content = { format: CHANGES_FORMAT, tag, state: base.state };
    const isWritten = await this.#store.write({
      room: key,
      expectedTag: replaced,
      tag,
      version: slotVersionOf(tag),
      record: await this.#context.pacer.run(() => JSON.stringify(content)),
      entry: EMPTY_ENTRY,
      dueAtMs: expires ? next.committedAtMs + SNAPSHOT_LIFE_MS : SNAPSHOTS_DUE_AT_MS,
    });
    return isWritten ? { slot, tag, version } : undefined;
  }

  async #isCurrent(record: RoomRecord): Promise<boolean> {
    const [tag] = await this.#store.tags([this.#topic]);
    return tag === record.tag;
  }
}

/** Without a spread, because V8 is slow to add a field to its result. */
function withDerivation(record: RoomRecord, derivation: Derivation): RoomRecord {
  return Object.assign(headOf(record), { state: record.state, derivation });
}

/** Whether the current record names a snapshot, or the next one may: a writer can die or freeze between its snapshot and its record. */
export function isNeeded(slotTag: string, record: RoomRecord | undefined): boolean {
  if (record === undefined) return false;
  return slotTag === record.derivation?.snapshot.tag || isSnapshotOf(slotTag, record.tag);
}
