import { decodeRecord, type Encoded, encode } from "../codec.js";
import { instanceIdOf } from "../instances.js";
import { headOf, NO_JOBS_OR_MEMBERS, type RoomRecord } from "../record.js";
import type { Ids, RoomContext } from "../room-context.js";
import type { DueRoom, RoomStore } from "../store.js";
import { ENDED_PREFIX, endedKey } from "./system-keys.js";
import { readSystemRecord, removeSystemRecords, writeSystemRecord } from "./system-records.js";

/** How long a client that was offline is told that its room has ended. */
const KEPT_MS = 3_600_000;

/** Keys of one request for tags, and the requests of one removal. */
const PAGE = 250;
const PAGES = 4;

/** What remains of a room after `room.end()`. */
export interface EndedRoom {
  /** Undefined: it was erased, or the store had no memory to spare for it. */
  readonly last?: RoomRecord;
}

interface StoredEndedRoom {
  readonly last?: Encoded<RoomRecord>;
}

/** Ended rooms whose topics have other records by now, or none. They serve the clients and nodes that have missed the end. */
export class EndedRooms {
  readonly #store: RoomStore;
  readonly #context: RoomContext;
  /** By key. All clients of a room can return at once. */
  readonly #reads = new Map<string, Promise<EndedRoom | undefined>>();

  constructor(store: RoomStore, context: RoomContext) {
    this.#store = store;
    this.#context = context;
  }

  /** MUST resolve before the last record of a room is replaced or removed. */
  async keep(topic: string, last: RoomRecord): Promise<void> {
    const { ids, memory } = this.#context;
    const hasMemory = (this.#store.heapBytes ?? 0) < memory.bytesMax / 2;
    const value: StoredEndedRoom = hasMemory
      ? { last: encode({ ...headOf(last), ...NO_JOBS_OR_MEMBERS, outbox: [], state: last.state }) }
      : {};
    const dueAtMs = last.committedAtMs + KEPT_MS;

    // A conflict means that another writer has stored the same.
    await writeSystemRecord(this.#store, keyOf(topic, last.epoch), undefined, { value, dueAtMs }, ids);
  }

  /** Resolves with undefined if the room of this epoch was idle, is lost, or has ended too long ago. */
  find(topic: string, epoch: string): Promise<EndedRoom | undefined> {
    const key = keyOf(topic, epoch);
    const read = this.#reads.get(key) ?? this.#read(key).finally(() => this.#reads.delete(key));

    this.#reads.set(key, read);
    return read;
  }

  async #read(key: string): Promise<EndedRoom | undefined> {
    const found = await readSystemRecord<StoredEndedRoom>(this.#store, key);
    const last = found?.value.last;
    if (last === undefined) return found && {};

    return { last: await this.#context.pacer.run(() => decodeRecord(last)) };
  }

  async removeExpired(due: readonly DueRoom[]): Promise<void> {
    const nowMs = this.#context.clock.now();
    const expired = due.filter(({ room, dueAtMs }) => room.startsWith(ENDED_PREFIX) && dueAtMs <= nowMs);

    for (let page = 0; page < PAGES && expired.length > 0; page++) {
      const keys = expired.splice(0, PAGE).map(({ room }) => room);
      await removeSystemRecords(this.#store, keys);
    }
  }
}

/** Like `keep`, without the last state. No node can store that afterwards. */
export async function markEnded(
  store: RoomStore,
  topic: string,
  epoch: string,
  atMs: number,
  ids: Ids,
): Promise<void> {
  await writeSystemRecord<StoredEndedRoom>(
    store,
    keyOf(topic, epoch),
    undefined,
    { value: {}, dueAtMs: atMs + KEPT_MS },
    ids,
  );
}

export async function eraseLastState(store: RoomStore, key: string, ids: Ids): Promise<void> {
  const found = await readSystemRecord<StoredEndedRoom>(store, key);
  const last = found?.value.last;

  // A conflict means that it has expired, or was erased.
  if (last !== undefined)
    await writeSystemRecord(store, key, found, { value: {}, dueAtMs: last.committedAtMs + KEPT_MS }, ids);
}

function keyOf(topic: string, epoch: string): string {
  return endedKey(topic, instanceIdOf(epoch));
}
