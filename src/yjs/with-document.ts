import * as Y from "yjs";
import {
  type AnyChannel,
  type AnyHandler,
  type Channel,
  channelWith,
} from "../channels/channel-definition.js";
import type { ChannelContext } from "../channels/channel-types.js";
import { invalid } from "../options/option-checks.js";
import type { ActionCaller, ActionTypes, RoomTypes } from "../rooms/room-types.js";
import { tooOld } from "../shared/load-package.js";
import { andThen, error, type HandlerResult, Reply, toReply } from "../shared/result.js";
import { awareness, setAwareness } from "./awareness.js";
import { type CheckedUpdate, checkUpdate } from "./check-update.js";
import { append, compact, type DocumentState, type StoredUpdates, stateOf } from "./document-state.js";
import { docOf, events, isStoredDocument } from "./protocol.js";
import { scheduleSave, withSaves } from "./saves.js";

const appendAction = "doc_append";

type Loaded = Y.Doc | Uint8Array | Reply | null | undefined;

/** Options of `withDocument`. */
export interface DocumentOptions {
  /**
   * Returns the first content of a new room: a document, or the result of `Y.encodeStateAsUpdate`. `error(…)` refuses the join. Default: an
   * empty document, as when it returns nothing.
   */
  load?(topic: string): Loaded | PromiseLike<Loaded>;
  /** Gets a copy of the document 2 s after an edit, on one node. It is called again after further edits, and if it throws. */
  save?(topic: string, doc: Y.Doc): unknown;
  /** Milliseconds without clients and unsaved edits after which the room is deleted. Default: the room stays in the store. */
  readonly idleMs?: number | undefined;
}

type DocumentRoom = RoomTypes<DocumentState, StoredUpdates, Readonly<Record<never, never>>>;

type Edit = CheckedUpdate & { readonly mustCompact: boolean };
type Caller = ActionCaller<{ [appendAction]: ActionTypes<Edit> }>;

/** The channels whose `join` has replied with `canWrite: true`. */
const writers = new WeakSet<object>();

/**
 * Makes each topic of a channel a Yjs document, for `documentProvider`. The channel's `join` decides who may read, and replies with
 * `{ canWrite }`. See docs/recipes/yjs.md.
 *
 * @example
 * ```ts
 * import { withDocument } from "simurgh/yjs";
 *
 * const notes = withDocument(
 *   channel<object, { name: string }>().join((ch) => ({ canWrite: ch.assigns.name === "Ada" })),
 * );
 * ```
 */
export function withDocument<
  Sends,
  Assigns extends object,
  Params,
  Joined extends { readonly canWrite: boolean },
  Pushes,
  History extends boolean,
>(
  channel: Channel<Sends, Assigns, Params, Joined, Pushes, History>,
  options: DocumentOptions = {},
): Channel<Sends, Assigns, Params, Joined, Pushes, History, DocumentRoom> {
  const { callbacks } = channel;
  const { load, save, idleMs } = options;
  if (Y.decodeUpdate === undefined) throw tooOld("yjs");
  if (callbacks.join === undefined) throw invalid("withDocument needs a channel with join");
  if (callbacks.room !== undefined)
    throw invalid("withDocument gives the channel its state: remove .state(…), and use the option load");

  const join = { ...callbacks.join, handle: admitting(callbacks.join.handle) };

  const stored = channelWith({ ...callbacks, join, presence: awareness }).state(
    async (topic) => firstState(await load?.(topic)),
    {
      idleMs,
      // Version 1 is a plain list of updates, as applications have stored it without this entry.
      version: 2,
      migrate: ({ updates }: { updates: string[] }) => ({
        ...stateOf(docOf({ merged: [], updates })),
        unsavedEdits: 1,
      }),
    },
  );

  const document: AnyChannel = withSaves(stored, options)
    .view(({ merged, updates }) => ({ merged, updates }))
    .internalAction(appendAction, (room, payload: unknown) => {
      appendEdit(room.state, payload as Edit); // Only `storeUpdate` calls this action.
      if (save !== undefined) scheduleSave(room);
    })
    .on(events.update, (ch: object, payload) => storeUpdate(ch as Caller, payload)) // The channel has state.
    .on(events.awareness, setAwareness);

  // Only the provider pushes the new events, so their types are left out.
  return document as Channel<Sends, Assigns, Params, Joined, Pushes, History, DocumentRoom>;
}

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
  const state = await room.state();
  if (state === undefined) return undefined;
  if (!isStoredDocument(state))
    throw new TypeError("readDocument needs a room whose channel uses withDocument");

  return docOf(state);
}

function admitting(join: AnyHandler): AnyHandler {
  return (ch, params) =>
    andThen<HandlerResult, HandlerResult>(join(ch, params), (result) => {
      const reply = toReply(result);
      if (reply !== undefined && reply.status !== "ok") return result;

      const { canWrite } = Object(reply?.response);
      if (typeof canWrite !== "boolean")
        throw new TypeError(
          "the join of a document must return { canWrite: true }, { canWrite: false } or error(…)",
        );
      if (canWrite) writers.add(ch);

      const context = ch as ChannelContext<object, object>; // The first argument of every callback.
      context.afterJoin(() => awareness.pushState(context));
      return result;
    });
}

function firstState(loaded: Loaded): DocumentState | Reply {
  if (loaded instanceof Reply) return loaded;
  if (loaded instanceof Y.Doc) return stateOf(loaded);

  const doc = new Y.Doc();
  if (loaded instanceof Uint8Array) Y.applyUpdate(doc, loaded);
  else if (loaded !== undefined && loaded !== null)
    throw new TypeError("load must return a Y.Doc of the same copy of yjs, a Uint8Array, or nothing");

  return stateOf(doc);
}

async function storeUpdate(ch: Caller, payload: unknown): Promise<HandlerResult> {
  if (!writers.has(ch)) return error({ reason: "read only" });

  const checked = checkUpdate(Object(payload).update);
  if (checked === undefined) return error({ reason: "invalid update" });

  const reply = await ch.call(appendAction, { ...checked, mustCompact: false });
  if (!isTooLarge(reply)) return reply;

  // Only the room knows its limit. Without a compaction, a full document could not even shrink.
  const secondReply = await ch.call(appendAction, { ...checked, mustCompact: true });
  return isTooLarge(secondReply) ? error({ reason: "document too large" }) : secondReply;
}

function isTooLarge({ response }: Reply): boolean {
  return Object(response).reason === "state too large";
}

function appendEdit(state: DocumentState, { update, deletedLength, mustCompact }: Edit): void {
  append(state, update, deletedLength);
  state.unsavedEdits++;
  if (mustCompact) compact(state);
}
