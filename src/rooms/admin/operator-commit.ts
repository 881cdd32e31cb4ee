import { SimurghError } from "../../shared/errors.js";
import { decodeRecord, dueAtOf, type Encoded, encode } from "../codec.js";
import {
  CHANGES_FORMAT,
  type ChangesRecord,
  NO_JOBS_OR_MEMBERS,
  ROOM_FORMAT,
  type RoomRecord,
  silentCommit,
} from "../record.js";
import { DamagedRoom, parseStored } from "../storage/damaged-room.js";
import { RoomStorage } from "../storage/room-storage.js";
import { hasChangedSince } from "../storage/snapshots.js";
import type { AdminHost } from "./admin-host.js";
import { invalidInput } from "./input-checks.js";

/** How long a commit competes with those of the nodes. A busy writer takes a break twice a second: see `WriteBreaks`. */
const CONFLICTS_MS_MAX = 30_000;

/** A record in either format. Its snapshot is not read, so a room that has lost it can be repaired. */
export type StoredRecord = RoomRecord | ChangesRecord;

/** What the new record must have, or needs if it begins a room. */
export type NextHead = Pick<RoomRecord, "version" | "tag" | "storeEpoch">;

/** Returns undefined to leave the room as it is. It runs again after a conflict. */
type Revise = (base: StoredRecord | undefined, next: NextHead) => Promise<StoredRecord | undefined>;

interface Committed {
  readonly base: StoredRecord | undefined;
  /** Undefined: nothing was written. */
  readonly record: StoredRecord | undefined;
}

/** Commits as a node does, but without the application's code. The store decides between this commit and those of the nodes. */
export async function commitAsOperator(host: AdminHost, room: string, revise: Revise): Promise<Committed> {
  const { store, clock, ids, nodes, pacer } = host;
  const untilMs = clock.monotonic() + CONFLICTS_MS_MAX;

  while (clock.monotonic() < untilMs) {
    const { record: text, epoch: storeEpoch } = await store.read(room);
    const base =
      text === undefined
        ? undefined
        : decodeRecord(await parseStored<Encoded<StoredRecord>>(room, text, pacer));

    const record = await revise(base, { version: (base?.version ?? 0) + 1, tag: ids.next(), storeEpoch });
    if (record === undefined) return { base, record };

    // The caller removes the snapshots afterwards, but its process may die first.
    if (
      base?.format === CHANGES_FORMAT &&
      record.format === ROOM_FORMAT &&
      !hasChangedSince(base, base.snapshot)
    )
      await new RoomStorage(store, room, host).expireSnapshot(base.snapshot, record);
    if (!(await write(host, room, base, record))) continue;

    if (base !== undefined) await nodes.tellOfCommit(room);
    return { base, record };
  }
  throw new SimurghError("room_unavailable", `the nodes keep changing ${room}: try again`);
}

/** Like `commitAsOperator`, for a record that keeps nothing of the one before. If that one is damaged, it is removed first. */
export async function replaceAsOperator(host: AdminHost, room: string, revise: Revise): Promise<Committed> {
  // The tag is fetched before the read, so that it cannot be that of a later, sound record.
  const [tag] = await host.store.tags([room]);

  try {
    return await commitAsOperator(host, room, revise);
  } catch (cause) {
    if (!(cause instanceof DamagedRoom) || tag === undefined) throw cause;
  }

  await host.store.remove(room, tag);
  await host.store.eraseLog?.(room, Number.MAX_SAFE_INTEGER);
  return commitAsOperator(host, room, revise);
}

/** The record of a room that continues no earlier one. */
export function firstRecord(next: NextHead, nowMs: number): RoomRecord {
  return {
    format: ROOM_FORMAT,
    ...next,
    status: "open",
    epoch: next.tag,
    revision: next.version,
    state: null,
    stateVersion: 1,
    ...NO_JOBS_OR_MEMBERS,
    outbox: [],
    committedAtMs: nowMs,
    expiresAtMs: null,
  };
}

function write(
  { store }: AdminHost,
  room: string,
  base: StoredRecord | undefined,
  record: StoredRecord,
): Promise<boolean> {
  const text = JSON.stringify(encode(record));
  if (Buffer.byteLength(text) > (store.recordBytesMax ?? Number.POSITIVE_INFINITY))
    throw invalidInput(`the room is too large: this store is limited to ${store.recordBytesMax} bytes`);

  // An operator ends a room only by erasing it.
  const commit = { ...silentCommit(record, base?.tag), erasesRoom: record.status === "ended" };

  return store.write({
    room,
    expectedTag: base?.tag,
    tag: record.tag,
    version: record.version,
    record: text,
    entry: JSON.stringify(commit),
    dueAtMs: dueAtOf(record),
  });
}
