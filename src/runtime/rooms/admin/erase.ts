import { lastTasksName } from "../../../core/rooms/last-task-names.js";
import { isLastRecord } from "../../../core/rooms/lives.js";
import { LOG_MS, ROOM_FORMAT, type RoomRecord } from "../../../core/rooms/record.js";
import { ENDED_PREFIX, eraseLastState, markEnded, topicOfEnded } from "../store/ended-rooms.js";
import { StoredRoom } from "../store/stored-room.js";
import { type AdminHost, lacksMethod, nowMsOf } from "./admin-host.js";
import { type Committed, commitAsOperator, firstRecord, type NextHead } from "./operator-commit.js";
import { findNames, lastTaskNames } from "./room-names.js";

/** The time for broadcasts that are on their way from the room to its history. */
const OUTBOX_MS = 2_000;

/**
 * The record is replaced by an empty one, which the nodes remove later. Without a record, they would take the room for lost, and begin
 * it anew for its clients.
 */
export async function eraseTopic(host: AdminHost, topic: string): Promise<{ hadRoom: boolean }> {
  const { store, clock, ids, nodes } = host;
  if (store.list === undefined) throw lacksMethod("list");
  if (store.eraseLog === undefined) throw lacksMethod("eraseLog");
  const nowMs = await nowMsOf(host);

  const committed = await commitAsOperator(host, topic, async (base, next) => {
    if (base === undefined) return undefined;

    const mayHaveClients = base.status === "open" || isLastRecord({ ...base, format: ROOM_FORMAT });
    if (mayHaveClients) await markEnded(store, topic, base.epoch, nowMs, ids);
    return emptyRecord(next, nowMs);
  });
  await eraseBesideRecord(host, topic, committed);
  const { base } = committed;

  // A node may be about to store these. An empty record in their place prevents that.
  const coming = base?.jobs.flatMap(({ key, last }) => (last ? [lastTasksName(topic, key)] : [])) ?? [];
  for (const name of new Set([...coming, ...(await lastTaskNames(store, topic))])) {
    const emptied = await commitAsOperator(host, name, async (_, next) => emptyRecord(next, nowMs));
    await eraseBesideRecord(host, name, emptied);
  }

  for (const key of await findNames(store, ENDED_PREFIX, (name) => topicOfEnded(name) === topic))
    await eraseLastState(store, key, ids);

  if (base !== undefined && base.outbox.length > 0)
    await new Promise<void>((resolve) => clock.after(OUTBOX_MS, resolve));
  await nodes.eraseHistory(topic);

  return { hadRoom: base?.status === "open" };
}

function emptyRecord(next: NextHead, nowMs: number): RoomRecord {
  return { ...firstRecord(next, nowMs), status: "ended", expiresAtMs: nowMs + LOG_MS };
}

async function eraseBesideRecord(host: AdminHost, room: string, { record }: Committed): Promise<void> {
  await host.store.eraseLog?.(room, record?.version ?? Number.MAX_SAFE_INTEGER);
  await new StoredRoom(host.store, room, host).removeSnapshots(undefined);
}
