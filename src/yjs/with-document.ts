import * as Y from "yjs";
import { Denial, refusesWithoutReply } from "../channels/admission-result.js";
import {
  type AnyChannel,
  type AnyHandler,
  type Channel,
  channelWith,
} from "../channels/channel-definition.js";
import { invalid, refuseExtra } from "../options/option-checks.js";
import { checkOptionsOf } from "../options/read-options.js";
import type { ActionCaller, ActionTypes, RoomTypes } from "../rooms/room-types.js";
import { tooOld } from "../shared/load-package.js";
import { andThen, error, type HandlerResult, Reply, toReply } from "../shared/result.js";
import { awareness } from "./awareness.js";
import { checkUpdate } from "./check-update.js";
import { decodeDocument } from "./decode-document.js";
import { type DocumentState, hasDeletedContent, type StoredUpdates, stateOf } from "./document-state.js";
import { events, READ_ONLY } from "./protocol.js";
import { noteEdit, schedulePurge, withPurges } from "./purges.js";
import { withSaves } from "./saves.js";
import { actions, appendEdit, type Edit, storeUpdate } from "./updates.js";

type Loaded = Y.Doc | Uint8Array | Reply | null | undefined;

/** Options of `withDocument`. */
export interface DocumentOptions {
  /**
   * Returns the first content of a new room: a document, or the result of `Y.encodeStateAsUpdate`. `error(…)` refuses the join. Default: an
   * empty document, as when it returns `null` or nothing. It can run on several nodes at once.
   */
  load?(topic: string): Loaded | PromiseLike<Loaded>;
  /**
   * Gets a copy of the document 2 s after an edit. It is called again after further edits, and if it throws. A call on a frozen node can
   * finish after a later one, so merge the copy into what is stored.
   */
  save?(topic: string, doc: Y.Doc): unknown;
  /** Milliseconds without clients and unsaved edits after which the room is deleted. Default: the room stays in the store. */
  readonly idleMs?: number | undefined;
}

type DocumentRoom = RoomTypes<DocumentState, StoredUpdates, Readonly<Record<never, never>>>;

type Caller = ActionCaller<{ [actions.append]: ActionTypes<Edit> }>;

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
  ...extra: readonly never[]
): Channel<Sends, Assigns, Params, Joined, Pushes, History, DocumentRoom> {
  refuseExtra("withDocument", extra[0]);
  checkOptionsOf("withDocument()", options, { load: true, save: true, idleMs: true });

  const { callbacks } = channel;
  const { load, idleMs } = options;
  if (Y.decodeUpdate === undefined) throw tooOld("yjs");
  if (callbacks.join === undefined) throw invalid("withDocument needs a channel with join");
  if (callbacks.room !== undefined)
    throw invalid("withDocument gives the channel its state: remove .state(…), and use the load option");
  if (callbacks.presence !== undefined)
    throw invalid("a document has its own presence: remove .presence(…), and use the provider's awareness");

  const join = { ...callbacks.join, handle: admitting(callbacks.join.handle) };

  const stored = channelWith({ ...callbacks, join, presence: awareness }).state(
    async (topic) => firstState(await load?.(topic)),
    {
      idleMs,
      // Version 1 is a plain list of updates, as applications have stored it without this entry.
      version: 2,
      oldestPageVersion: 1,
      migrate: ({ updates }: { updates: string[] }) => ({
        ...stateOf(decodeDocument({ merged: [], updates })),
        unsavedEdits: 1,
      }),
    },
  );

  const document: AnyChannel = withSaves(withPurges(stored), options)
    .view(({ merged, updates }) => ({ merged, updates }))
    .internalAction(actions.append, (room, payload: unknown) => appendEdit(room, payload as Edit)) // Only `storeUpdate` calls it.
    // The call creates the room. One that 0.5 has written can have deleted content without a timer.
    .internalAction(actions.open, (room) => {
      if (hasDeletedContent(room.state)) schedulePurge(room);
    })
    .on(events.update, (ch: object, payload) => receiveUpdate(ch as Caller, payload)); // The channel has state.

  // Only the provider pushes the new events, so their types are left out.
  return document as Channel<Sends, Assigns, Params, Joined, Pushes, History, DocumentRoom>;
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
      return result;
    });
}

async function receiveUpdate(ch: Caller, payload: unknown): Promise<HandlerResult> {
  if (!writers.has(ch)) return error({ reason: READ_ONLY });

  const checked = checkUpdate(Object(payload).update);
  if (checked === undefined) return error({ reason: "invalid update" });

  noteEdit(ch, checked.deletedLength > 0);
  return storeUpdate(checked, (edit) => ch.call(actions.append, edit));
}

/** Plain JavaScript can return more than `Loaded`. */
function firstState(loaded: Loaded | false): DocumentState | Reply {
  if (loaded instanceof Reply) return loaded;
  if (loaded === false || refusesWithoutReply(loaded)) return new Denial("load", loaded);

  // Even a document goes through its bytes, because it may keep deleted content for undo.
  const doc = new Y.Doc();
  if (loaded !== undefined && loaded !== null) Y.applyUpdate(doc, bytesOf(loaded));
  return stateOf(doc);
}

function bytesOf(loaded: Y.Doc | Uint8Array): Uint8Array {
  if (loaded instanceof Y.Doc) return Y.encodeStateAsUpdate(loaded);

  if (!(loaded instanceof Uint8Array)) {
    throw new TypeError(
      "load must return a Y.Doc, a Uint8Array, or nothing. For a Y.Doc of another copy of yjs, return Y.encodeStateAsUpdate(doc)",
    );
  }

  // Version 2 begins with a zero, which version 1 reads as "no content". An empty document of version 1 is just two zeros.
  if (loaded[0] === 0 && loaded.length > 2) {
    throw new TypeError(
      "load must return the bytes of Y.encodeStateAsUpdate. For bytes from Y.encodeStateAsUpdateV2, return Y.convertUpdateFormatV2ToV1(bytes)",
    );
  }
  return loaded;
}
