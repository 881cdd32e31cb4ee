/** System records: small values that the nodes keep in the store for themselves. `system-keys.ts` lists their keys. */

import { EMPTY_ENTRY } from "../record.js";
import type { Ids } from "../room-context.js";
import type { RoomStore } from "../store.js";

export interface SystemRecord<Value> {
  readonly value: Value;
  readonly tag: string;
  readonly version: number;
}

export async function readSystemRecord<Value>(
  store: RoomStore,
  key: string,
): Promise<SystemRecord<Value> | undefined> {
  const { record } = await store.read(key);
  return record === undefined ? undefined : JSON.parse(record);
}

/** Resolves with undefined if the store does not have `base` any more. */
export async function writeSystemRecord<Value>(
  store: RoomStore,
  key: string,
  base: SystemRecord<Value> | undefined,
  { value, dueAtMs }: { readonly value: Value; readonly dueAtMs?: number },
  ids: Pick<Ids, "next">,
): Promise<SystemRecord<Value> | undefined> {
  const written = { value, tag: ids.next(), version: (base?.version ?? 0) + 1 };
  const { tag, version } = written;

  const record = JSON.stringify(written);
  const isWritten = await store.write({
    room: key,
    expectedTag: base?.tag,
    tag,
    version,
    record,
    entry: EMPTY_ENTRY,
    dueAtMs,
  });
  return isWritten ? written : undefined;
}

/** Writes a record that no other process writes. `content` is called for each attempt. */
export async function replaceSystemRecord<Value>(
  store: RoomStore,
  key: string,
  base: SystemRecord<Value> | undefined,
  content: () => { readonly value: Value; readonly dueAtMs?: number },
  ids: Ids,
): Promise<SystemRecord<Value>> {
  const write = (replaced: SystemRecord<Value> | undefined) =>
    writeSystemRecord(store, key, replaced, content(), ids);

  // After a conflict, the record is read and written once more: an earlier write with an unknown outcome may have taken effect, or another
  // node may have removed the record.
  const written = (await write(base)) ?? (await write(await readSystemRecord(store, key)));
  if (written === undefined) throw new Error(`the store refused ${key} twice`);
  return written;
}

/** Removes the records that these keys have now. */
export async function removeSystemRecords(store: RoomStore, keys: readonly string[]): Promise<void> {
  const tags = await store.tags(keys);
  await Promise.all(keys.map((key, index) => tags[index] && store.remove(key, tags[index])));
}
