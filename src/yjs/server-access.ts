/** Documents for code on the server, on any node and without a socket. */

import * as Y from "yjs";
import { RefusalError } from "../channels/delivery/refusal.js";
import { failures } from "../rooms/failures.js";
import { topicOfRoom } from "../rooms/room-handle.js";
import type { RoomHandle } from "../rooms/room-types.js";
import { SimurghError } from "../shared/errors.js";
import { pause } from "../shared/pause.js";
import { type Reply, requireSync } from "../shared/result.js";
import { systemClock } from "../system/clock.js";
import { checkUpdate } from "./check-update.js";
import { newClientId, returnClientId, takeClientId } from "./client-ids.js";
import type { StoredUpdates } from "./document-state.js";
import { docOf, isStoredDocument, toBase64 } from "./protocol.js";
import { actions, storeUpdate } from "./updates.js";

/** As long as a client retries its push. */
const RETRY_FOR_MS = 60_000;
const RETRY_AFTER_MS = 1_000;

/**
 * A copy of the present document, or undefined if its room does not exist. Changes of the copy are not stored.
 *
 * @example
 * ```ts
 * import { readDocument } from "simurgh/yjs";
 *
 * const doc = await readDocument(endpoint.room("doc:minutes"));
 * console.log(doc?.getText().toString());
 * ```
 */
export async function readDocument(room: { state(): Promise<unknown> }): Promise<Y.Doc | undefined> {
  const stored = await readUpdates(room);
  return stored && docOf(stored);
}

async function readUpdates(room: { state(): Promise<unknown> }): Promise<StoredUpdates | undefined> {
  const state = await room.state();
  if (state === undefined || isStoredDocument(state)) return state;

  throw new TypeError("readDocument requires a room whose channel uses withDocument");
}

/**
 * Calls `change` once with a copy of the document, and resolves with its result when the changes are stored. They merge with edits that
 * others make meanwhile. A room that does not exist is created, with `load`. Rejects with `room_unavailable`.
 *
 * @example
 * ```ts
 * import { editDocument } from "simurgh/yjs";
 *
 * await editDocument(endpoint.room("doc:minutes"), (doc) => {
 *   doc.getMap("meta").set("isApproved", true);
 * });
 * ```
 */
export async function editDocument<Result>(
  room: { state(): Promise<unknown>; call(...args: never[]): Promise<unknown> },
  change: (doc: Y.Doc) => Result,
): Promise<Result> {
  const handle = room as RoomHandle; // The type of a document's room leaves its actions out.

  requireOk(await retrying(() => handle.call(actions.open, {})));
  const before = await readUpdates(room);
  if (before === undefined) throw failure(failures.notFound);

  const doc = docOf(before);
  const topic = topicOfRoom(room);
  const id = takeClientId(topic, doc);
  const firstClock = Y.getState(doc.store, id);
  doc.clientID = id;
  const { result, update } = record(doc, change);

  // The application may keep the copy, and edit it again.
  doc.clientID = newClientId();
  const clock = Y.getState(doc.store, id);

  await store(handle, update);

  // If the store was rolled back meanwhile, the update waits for the id's earlier edits, and nobody sees it.
  const buildsOnId = firstClock > 0 && clock > firstClock;
  if (buildsOnId && (await hasLostEdits(room, before, id, firstClock))) throw failure(failures.unavailable);

  returnClientId(topic, id, clock);
  return result;
}

async function store(room: RoomHandle, update: Uint8Array): Promise<void> {
  const checked = checkUpdate(toBase64(update));
  if (checked === undefined) return;

  // Another room in this topic may have other content, on which the update could not build.
  const only = "existing";
  requireOk(await storeUpdate(checked, (edit) => retrying(() => room.call(actions.append, edit, { only }))));
}

/** Whether the room now lacks edits of `id` before `clock`, which it had in `before`. */
async function hasLostEdits(
  room: { state(): Promise<unknown> },
  before: StoredUpdates,
  id: number,
  clock: number,
): Promise<boolean> {
  // A failed read is no reason to doubt the store's confirmation.
  const now = await readUpdates(room).catch(() => undefined);
  if (now === undefined) return false;

  // Most calls only extend the lists, which saves decoding the document again.
  const isExtended = (list: keyof StoredUpdates) =>
    before[list].every((item, index) => item === now[list][index]);
  if (isExtended("merged") && isExtended("updates")) return false;

  return Y.getState(docOf(now).store, id) < clock;
}

/** Throws for a change that its update would not contain. */
function record<Result>(doc: Y.Doc, change: (doc: Y.Doc) => Result): { result: Result; update: Uint8Array } {
  const hasGaps = (): boolean => doc.store.pendingStructs !== null || doc.store.pendingDs !== null;
  const hadGaps = hasGaps();

  // One transaction makes one update, unless observers of the application edit, too.
  const updates: Uint8Array[] = [];
  doc.on("update", (update: Uint8Array) => updates.push(update));
  const result = doc.transact(() => requireSync("the function passed to editDocument", change(doc)));

  if (hasGaps() && !hadGaps)
    throw new TypeError("editDocument cannot store an update that builds on edits which the document lacks");
  if ([...doc.subdocs].some(({ store }) => store.clients.size > 0))
    throw new TypeError("editDocument cannot store the content of a subdocument: give it a topic of its own");

  return { result, update: Y.mergeUpdates(updates) };
}

/** Yjs ignores an update that it has already. The application could not retry: it would make a new update, and double the text. */
async function retrying(call: () => Promise<Reply>): Promise<Reply> {
  const untilMs = systemClock.monotonic() + RETRY_FOR_MS;
  let mayHaveCommitted = false;

  for (;;) {
    const reply = await call().catch(refusalOf);
    if (reply.status === "ok") return reply;

    mayHaveCommitted ||= isFailure(reply, failures.unavailable);
    const isTemporary = isFailure(reply, failures.unavailable) || isFailure(reply, failures.busy);
    if (!isTemporary || systemClock.monotonic() >= untilMs)
      return mayHaveCommitted ? failures.unavailable : reply;

    await pause(systemClock, RETRY_AFTER_MS);
  }
}

function refusalOf(cause: unknown): Reply {
  if (cause instanceof RefusalError) return cause.refusal;
  throw cause;
}

/** By its reason, because the reply may have come from another node. */
function isFailure({ response }: Reply, expected: Reply): boolean {
  return Object(response).reason === Object(expected.response).reason;
}

function requireOk(reply: Reply): void {
  if (reply.status !== "ok") throw failure(reply);
}

function failure(reply: Reply): SimurghError {
  const { reason = reply.status } = Object(reply.response);
  const hint = isFailure(reply, failures.unknownAction)
    ? "; it requires a channel that uses withDocument"
    : "";
  return new SimurghError("room_unavailable", `editDocument failed: ${reason}${hint}`, { cause: reply });
}
