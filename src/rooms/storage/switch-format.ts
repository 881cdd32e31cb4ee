/** Switches the format of a store's large rooms, with or without running nodes. */

import type { Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import { pause } from "../../shared/pause.js";
import { headOf, type RoomRecord, silentCommit } from "../record.js";
import type { RoomContext } from "../room-context.js";
import type { RoomStore } from "../store.js";
import { RoomStorage } from "./room-storage.js";
import { FORMAT_AGE_MS_MAX, type RoomFormat, readFormat, writeFormat } from "./store-format.js";
import { SNAPSHOTS_DUE_AT_MS, topicOfSlot } from "./system-keys.js";

/** The longest time until each running node has read the setting. */
const PROPAGATION_MS = FORMAT_AGE_MS_MAX + 1_000;

const PAGE = 100;

/** Attempts in a row that may fail because a node writes the same key. */
const CONFLICTS_MAX = 100;

type Context = Pick<RoomContext, "ids" | "pacer"> & { readonly clock: Clock };

/** Resolves with the number of rooms that it has rewritten, when the running nodes use the format. It can run again after a failure. */
export async function switchFormat(
  store: RoomStore,
  roomFormat: RoomFormat,
  context: Context,
): Promise<number> {
  for (
    let attempt = 1;
    !(await writeFormat(store, await readFormat(store), { roomFormat }, context.ids));
    attempt++
  ) {
    if (attempt === CONFLICTS_MAX) throw refusal("nodes keep changing the setting: run the command again");
  }

  await pause(context.clock, PROPAGATION_MS);
  return roomFormat === 1 ? rewriteLargeRooms(store, context) : 0;
}

async function rewriteLargeRooms(store: RoomStore, context: Context): Promise<number> {
  let rewritten = 0;
  let previousPage = "";

  // Each room that is done leaves the list.
  for (let repeats = 0; repeats < CONFLICTS_MAX; ) {
    const slots = await store.due(SNAPSHOTS_DUE_AT_MS, SNAPSHOTS_DUE_AT_MS, PAGE);
    const topics = [...new Set(slots.flatMap(({ room }) => topicOfSlot(room) ?? []))];
    if (topics.length === 0) return rewritten;

    for (const topic of topics)
      if (await rewrite(new RoomStorage(store, topic, context), context)) rewritten++;

    const page = JSON.stringify(topics.sort());
    repeats = page === previousPage ? repeats + 1 : 0;
    previousPage = page;
  }
  throw refusal("some rooms are too busy to be rewritten: stop the nodes, and run the command again");
}

/** A commit that changes nothing. Also for a room in format 1: a frozen node may be about to name one of its snapshots. */
async function rewrite(room: RoomStorage, { ids }: Context): Promise<boolean> {
  const { record: base } = await room.read();
  if (base === undefined) {
    await room.removeSnapshots(undefined);
    return false;
  }

  const [version, tag] = [base.version + 1, ids.next()];
  const record: RoomRecord = { ...headOf(base), state: base.state, version, tag };

  const isWritten = (await room.write(base, record, silentCommit(record, base.tag))) !== undefined;
  // After a conflict, the commit of a node has done the same. In a busy room, this one would never win.
  await room.removeSnapshots(record);
  return isWritten && base.derivation !== undefined;
}

function refusal(reason: string): SimurghError {
  return new SimurghError("store_unusable", reason);
}
