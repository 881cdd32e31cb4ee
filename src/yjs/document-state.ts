/**
 * A document as the state of a room. Clients get each change of a state, so a compaction sends them the whole document. Compactions are
 * therefore rarer in a larger document, and their cost for each edit is the same at any size.
 */

import * as Y from "yjs";
import type { Channel } from "../channels/channel-definition.js";
import type { RoomTypes } from "../rooms/room-types.js";
import { decodeDocument } from "./decode-document.js";
import { heapBytesOf } from "./decoded-size.js";
import { fromBase64, toBase64 } from "./protocol.js";

/** A document as Yjs updates in base64. This is what clients see of the state. */
export interface StoredUpdates {
  /** In version 2 of Yjs's encoding, which is much denser for many edits. The first one is the result of the last compaction. */
  merged: string[];
  /** The latest edits, in version 1, which is shorter for a single edit. */
  updates: string[];
}

/** The state of a document's room. Read it with `readDocument`. */
export interface DocumentState extends StoredUpdates {
  /** What can still be added or deleted before the next compaction. */
  bytesLeft: number;
  /** Counts the edits. Only a node of 0.7 subtracts those that it has saved. */
  unsavedEdits: number;
  /** Set by such a node while its save is under way. */
  isSaving: boolean;
  savingSinceMs?: number;
  /** When the deleted content is removed. Missing if none is due. */
  purgeAtMs?: number;
  /** An estimate of the decoded document's memory. Each edit raises it, and a compaction corrects it. Missing in a room of 0.6. */
  heapBytes?: number;
}

type Nothing = Readonly<Record<never, never>>;

/** A channel with a document's state, while `withDocument` builds it. */
export type StoredChannel = Channel<
  object,
  object,
  never,
  never,
  Nothing,
  false,
  RoomTypes<DocumentState, DocumentState, Nothing>
>;

/** Merging this many updates shrinks typed text to about a sixth, and keeps the lists of the state short. */
const UPDATES_MAX = 32;

/** A state is compacted when it has changed by this share. With the cost of base64, it stays within twice the document's size. */
const CHANGED_SHARE_MAX = 1 / 3;

const BASE64_PER_BYTE = 4 / 3;

export function stateOf(doc: Y.Doc): DocumentState {
  const whole = toBase64(Y.encodeStateAsUpdateV2(doc));
  const bytesLeft = Math.floor(whole.length * CHANGED_SHARE_MAX);

  return {
    merged: [whole],
    updates: [],
    bytesLeft,
    unsavedEdits: 0,
    isSaving: false,
    heapBytes: heapBytesOf(doc),
  };
}

/** Makes one update of all, without the deleted content. */
export function compact(state: DocumentState): void {
  const { merged, updates, bytesLeft, heapBytes } = stateOf(decodeDocument(state));
  Object.assign(state, { merged, updates, bytesLeft, heapBytes });
}

/** Whether a compaction would remove content. Only the updates since the last one can have any that is deleted. */
export function hasDeletedContent({ merged, updates }: StoredUpdates): boolean {
  return (
    merged.slice(1).some((update) => Y.decodeUpdateV2(fromBase64(update)).ds.clients.size > 0) ||
    updates.some((update) => Y.decodeUpdate(fromBase64(update)).ds.clients.size > 0)
  );
}

/** `deletedLength`: the characters and items that the update deletes. */
export function append(state: DocumentState, update: string, deletedLength: number): void {
  state.updates.push(update);
  state.bytesLeft -= storedBytes([update]) + Math.ceil(deletedLength * BASE64_PER_BYTE);

  if (state.bytesLeft < 0) compact(state);
  else if (state.updates.length >= UPDATES_MAX) mergeLatest(state);
}

function mergeLatest(state: DocumentState): void {
  const updates = [...state.updates];
  const merged = toBase64(Y.convertUpdateFormatV1ToV2(Y.mergeUpdates(updates.map(fromBase64))));

  state.merged.push(merged);
  state.updates = [];
  state.bytesLeft += storedBytes(updates) - storedBytes([merged]);
}

function storedBytes(updates: readonly string[]): number {
  return updates.reduce((bytes, update) => bytes + update.length + '"",'.length, 0);
}
