/** Documents for code on the server, on any node and without a socket. */

import * as Y from "yjs";
import { RefusalError } from "../channels/delivery/refusal.js";
import { failures } from "../rooms/failures.js";
import type { RoomHandle } from "../rooms/room-types.js";
import { SimurghError } from "../shared/errors.js";
import { pause } from "../shared/pause.js";
import { Reply, requireSync } from "../shared/result.js";
import { systemClock } from "../system/clock.js";
import { checkUpdate } from "./check-update.js";
import { newClientId, returnClientId, takeClientId } from "./client-ids.js";
import { decodeDocument } from "./decode-document.js";
import type { StoredUpdates } from "./document-state.js";
import { baseOf, type EditBase } from "./edit-base.js";
import { isStoredDocument, toBase64 } from "./protocol.js";
import { actions, type Edit, storeUpdate } from "./updates.js";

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
  const stored = updatesOf(await room.state());
  return stored && decodeDocument(stored);
}

function updatesOf(state: unknown): StoredUpdates | undefined {
  if (state === undefined || isStoredDocument(state)) return state;

  throw new TypeError("readDocument requires a room whose channel uses withDocument");
}

/** The options of `editDocument`. */
export interface EditOptions {
  /** Calls with the same author may share a `clientID`, so that frequent edits don't grow the document. Default: an id for each call. */
  readonly author?: string;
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
  { author }: EditOptions = {},
): Promise<Result> {
  const handle = room as RoomHandle; // The type of a document's room leaves its actions out.

  requireOk(await retrying(() => handle.call(actions.open, {})));
  const stored = await read(handle);

  const doc = decodeDocument(stored);
  const base = baseOf(stored, doc);
  const id = takeClientId(author, doc);
  doc.clientID = id;
  const { result, update } = await record(doc, change);

  // The application may keep the copy, and edit it again.
  doc.clientID = newClientId();
  const clock = Y.getState(doc.store, id);

  await store(handle, update, base);
  returnClientId(author, id, clock);
  return result;
}

async function read(room: RoomHandle): Promise<StoredUpdates> {
  const reply = await retrying(async () => new Reply("ok", { state: await room.state() }));
  requireOk(reply);

  const stored = updatesOf(Object(reply.response).state);
  if (stored === undefined) throw failure(failures.notFound);
  return stored;
}

async function store(room: RoomHandle, update: Uint8Array, base: EditBase): Promise<void> {
  const checked = checkUpdate(toBase64(update));
  if (checked === undefined) return;

  // An erased document must not come back.
  const only = "existing";
  const append = (edit: Edit) => retrying(() => room.call(actions.append, { ...edit, base }, { only }));
  requireOk(await storeUpdate(checked, append));
}

/** Rejects for a change that its update would not contain. */
async function record<Result>(
  doc: Y.Doc,
  change: (doc: Y.Doc) => Result,
): Promise<{ result: Result; update: Uint8Array }> {
  const hasGaps = (): boolean => doc.store.pendingStructs !== null || doc.store.pendingDs !== null;
  const hadGaps = hasGaps();

  // One transaction makes one update, unless observers of the application edit, too.
  const updates: Uint8Array[] = [];
  doc.on("update", (update: Uint8Array) => updates.push(update));
  const result = doc.transact(() => requireSync("the function passed to editDocument", change(doc)));

  // Yjs's `PermanentUserData` listens to this event, and records who has deleted something in a timer.
  const hasDeleted = () => updates.some((update) => Y.decodeUpdate(update).ds.clients.size > 0);
  if (doc._observers.has("afterTransaction") && hasDeleted()) await pause(systemClock, 1);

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

/** The reply behind a rejection of `call` or `state`. */
function refusalOf(error: unknown): Reply {
  if (error instanceof RefusalError) return error.refusal;
  if (error instanceof SimurghError && error.cause instanceof Reply) return error.cause;
  throw error;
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
