/** What the cases of `roomStoreCases` share. */

import assert from "node:assert/strict";
import type { RoomStore, RoomWrite } from "../rooms/store.js";

/** One case, with two nodes on an empty store. */
export type Check = (first: RoomStore, second: RoomStore) => Promise<void>;

/** The room of a write that names no other. */
export const ROOM = "room:1";

let lastTag = 0;

/** The write after `previous`, or the first one of a room. */
export function nextWrite(previous: RoomWrite | undefined, changes: Partial<RoomWrite> = {}): RoomWrite {
  lastTag++;
  const tag = `tag-${lastTag}`;
  const version = (previous?.version ?? 0) + 1;

  return {
    room: previous?.room ?? ROOM,
    expectedTag: previous?.tag,
    tag,
    version,
    record: JSON.stringify({ record: tag }),
    entry: JSON.stringify({ entry: tag }),
    dueAtMs: undefined,
    ...changes,
  };
}

/** Makes the next write, which must succeed. */
export async function commit(
  store: RoomStore,
  previous: RoomWrite | undefined,
  changes?: Partial<RoomWrite>,
): Promise<RoomWrite> {
  const write = nextWrite(previous, changes);
  assert.equal(await store.write(write), true, `version ${write.version} of ${write.room} was refused`);
  return write;
}

/** The room must have the record of this write, or none. */
export async function assertCurrent(
  store: RoomStore,
  room: string,
  write: RoomWrite | undefined,
): Promise<void> {
  assert.equal((await store.read(room)).record, write?.record);
  assert.deepEqual(await store.tags([room]), [write?.tag]);
}

/** The log must have the entries of these writes, and may have others. */
export async function assertInLog(
  store: RoomStore,
  afterVersion: number,
  writes: readonly RoomWrite[],
): Promise<void> {
  const log = new Set(await store.log(writes[0]?.room ?? ROOM, afterVersion));
  const missing = writes.filter(({ entry }) => !log.has(entry)).map(({ version }) => version);
  assert.deepEqual(missing, [], "versions that the log lacks");
}
