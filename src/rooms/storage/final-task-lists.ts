/**
 * Each topic has a list of its rooms of final tasks, so that a load can find them. The list is a system record, because it must outlast
 * whatever replaces or removes the topic's own record. A room is listed after it's stored, and unlisted before it's removed.
 */

import type { Ids } from "../room-context.js";
import type { RoomStore } from "../store.js";
import { endedTopicOf, finalTaskListKey } from "./system-keys.js";
import { readSystemRecord, writeSystemRecord } from "./system-records.js";

/** Each conflict means that another writer has succeeded, and few write one list. */
const ATTEMPTS_MAX = 20;

export async function readFinalTaskList(store: RoomStore, topic: string): Promise<readonly string[]> {
  const list = await readSystemRecord<readonly string[]>(store, finalTaskListKey(topic));
  return list?.value ?? [];
}

/** Does nothing unless `room` is a room of final tasks. */
export function listFinalTaskRoom(store: RoomStore, room: string, ids: Ids): Promise<void> {
  return setListed(store, room, true, ids);
}

/** Does nothing unless `room` is a room of final tasks. */
export function unlistFinalTaskRoom(store: RoomStore, room: string, ids: Ids): Promise<void> {
  return setListed(store, room, false, ids);
}

async function setListed(store: RoomStore, room: string, isListed: boolean, ids: Ids): Promise<void> {
  const topic = endedTopicOf(room);
  if (topic === undefined) return;

  const key = finalTaskListKey(topic);
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const list = await readSystemRecord<readonly string[]>(store, key);
    const names = list?.value ?? [];
    if (names.includes(room) === isListed) return;

    const value = isListed ? [...names, room] : names.filter((name) => name !== room);
    if (list !== undefined && value.length === 0) await store.remove(key, list.tag);
    else if (await writeSystemRecord(store, key, list, { value }, ids)) return;
  }
  throw new Error(`the store refused ${key} ${ATTEMPTS_MAX} times`);
}
