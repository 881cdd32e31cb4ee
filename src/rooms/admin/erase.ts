import type { NodeHistory } from "../../history/node-history.js";
import { pause } from "../../shared/pause.js";
import { isLastRecord } from "../instances.js";
import { LOG_MS, ROOM_FORMAT, type RoomRecord } from "../record.js";
import { eraseLastState, markEnded } from "../storage/ended-rooms.js";
import { RoomStorage } from "../storage/room-storage.js";
import { ENDED_PREFIX, finalTasksName, topicOfEnded } from "../storage/system-keys.js";
import type { RoomStore } from "../store.js";
import { type AdminHost, lacksMethod, nowMsOf } from "./admin-host.js";
import { invalidInput } from "./input-checks.js";
import {
  commitAsOperator,
  firstRecord,
  type NextHead,
  replaceAsOperator,
  type StoredRecord,
} from "./operator-commit.js";
import { finalTaskNames, findNames } from "./room-names.js";

/**
 * How long an erase waits for the writes that nodes may still have in flight: an entry of the log, a snapshot, or a broadcast for the
 * history.
 */
const STRAGGLERS_MS = 2_000;

/**
 * The record is replaced by an empty one, which the nodes remove later. Without a record, they would take the room for lost, and begin
 * it anew for its clients.
 */
export async function eraseTopic(host: AdminHost, topic: string): Promise<{ hadRoom: boolean }> {
  const { store, clock, ids, nodes } = host;
  if (store.list === undefined) throw lacksMethod("list");
  if (store.eraseLog === undefined) throw lacksMethod("eraseLog");
  const nowMs = await nowMsOf(host);

  const { base, record } = await replaceAsOperator(host, topic, async (base, next) => {
    if (base === undefined) return undefined;

    const mayHaveClients = base.status === "open" || isLastRecord({ ...base, format: ROOM_FORMAT });
    if (mayHaveClients) await markEnded(store, topic, base.epoch, nowMs, ids);
    return emptyRecord(next, nowMs);
  });
  await eraseBesideRecord(host, topic, record?.version);

  // A node may be about to store these. An empty record in their place prevents that.
  const coming = base?.finalTasks.map(({ endTag }) => finalTasksName(topic, endTag)) ?? [];
  for (const name of new Set([...coming, ...(await finalTaskNames(store, topic))])) {
    const emptied = await replaceAsOperator(host, name, async (_, next) => emptyRecord(next, nowMs));
    await eraseBesideRecord(host, name, emptied.record?.version);
  }

  for (const key of await findNames(store, ENDED_PREFIX, (name) => topicOfEnded(name) === topic))
    await eraseLastState(store, key, ids);

  if (base !== undefined && record !== undefined && mayHaveStragglers(store, base, nowMs)) {
    await pause(clock, STRAGGLERS_MS);
    // A commit that has lost against the empty record has the same version.
    await eraseBesideRecord(host, topic, record.version + 1);
  }
  await nodes.eraseHistory(topic);

  if (base === undefined) refusePattern(topic);

  return { hadRoom: base?.status === "open" };
}

/** The erase of an application without rooms, whose nodes have not opened the rooms of their store. */
export async function eraseOnlyHistory(
  history: Pick<NodeHistory, "erase">,
  topic: string,
): Promise<{ hadRoom: boolean }> {
  await history.erase(topic);
  refusePattern(topic);

  return { hadRoom: false };
}

/** A real topic can end with `*`, so this check comes after the erase has found no room. */
function refusePattern(topic: string): void {
  if (topic.endsWith("*"))
    throw invalidInput(
      "erase accepts one topic, not a pattern: list the rooms and erase each, or select idle rooms",
    );
}

/**
 * Erases a room only if its record still has this tag. The rest of the topic stays, as after an end by `idleMs`: its history, and the
 * final tasks of earlier rooms, may be in use.
 */
export async function eraseIfUnchanged(
  host: AdminHost,
  topic: string,
  tag: string,
  nowMs: number,
): Promise<boolean> {
  const { record } = await commitAsOperator(host, topic, async (base, next) =>
    base?.tag === tag ? emptyRecord(next, nowMs) : undefined,
  );
  if (record === undefined) return false;

  await eraseBesideRecord(host, topic, record.version);
  return true;
}

function mayHaveStragglers(
  store: RoomStore,
  { outbox, committedAtMs }: StoredRecord,
  nowMs: number,
): boolean {
  const isInProcess = store.heapBytes !== undefined;
  return !isInProcess && (outbox.length > 0 || nowMs - committedAtMs < STRAGGLERS_MS);
}

function emptyRecord(next: NextHead, nowMs: number): RoomRecord {
  return { ...firstRecord(next, nowMs), status: "ended", expiresAtMs: nowMs + LOG_MS };
}

async function eraseBesideRecord(
  host: AdminHost,
  room: string,
  beforeVersion = Number.MAX_SAFE_INTEGER,
): Promise<void> {
  await host.store.eraseLog?.(room, beforeVersion);
  await new RoomStorage(host.store, room, host).removeRemains(undefined);
}
