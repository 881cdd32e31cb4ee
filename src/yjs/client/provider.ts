import { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";
import type { TypesAt } from "../../client/bindings/channel-binding.js";
import type { Client } from "../../client/connect.js";
import { ChannelError } from "../../client/errors.js";
import { Listeners } from "../../client/listeners.js";
import type { ChannelsOf, RejoinArguments, TopicOf } from "../../client/types.js";
import type { StoredUpdates } from "../document-state.js";
import { applyUpdates, isStoredDocument } from "../protocol.js";
import { OtherCarets, OwnCaret } from "./carets.js";
import type { DocumentChannel } from "./document-channel.js";
import { UnsavedEdits } from "./unsaved-edits.js";

/** A Yjs provider. Pass `doc` and `awareness` to the binding of your editor. */
export interface DocumentProvider {
  readonly doc: Y.Doc;
  readonly awareness: Awareness;
  /** Whether the provider is connected, and `doc` has the server's content. */
  readonly isSynced: boolean;
  /** Whether `doc` has edits that the server has not stored yet. */
  readonly hasUnsavedChanges: boolean;
  /** What the server's `join` has replied. False before the first join. It stays while the client is offline. */
  readonly canWrite: boolean;
  /** Why the join or the latest save has failed, usually a `ChannelError`. A lost connection is no error. */
  readonly error: Error | undefined;
  /** Calls `listener` after each change of `isSynced`, `hasUnsavedChanges`, `canWrite` or `error`. Returns a function that removes it. */
  onStatus(listener: () => void): () => void;
  /** Removes the page's caret, and stops following `doc`. The topic is left once the edits so far are saved or refused. */
  destroy(): void;
}

/** Options of `documentProvider`. */
export interface ProviderOptions<Params = object> {
  /** A document of your own. Its content is merged with the server's. Default: a new one. */
  readonly doc?: Y.Doc | undefined;
  /** An `Awareness` of your own, for that document. `destroy` leaves it usable. Default: a new one. */
  readonly awareness?: Awareness | undefined;
  /** The params of the join, or a function that returns them. */
  readonly params?: Params | undefined;
}

/** Joins a topic whose channel uses `withDocument`, and keeps a Yjs document in sync with it. See docs/recipes/yjs.md. */
export function documentProvider<App, Topic extends TopicOf<ChannelsOf<App>>>(
  client: Client<App>,
  topic: Topic,
  options: ProviderOptions<RejoinArguments<TypesAt<App, Topic>>[0]> = {},
): DocumentProvider {
  const channel: unknown = client.channel(topic);
  // The provider checks the first state.
  return new Provider(channel as DocumentChannel, options);
}

class Provider implements DocumentProvider {
  readonly doc: Y.Doc;
  readonly awareness: Awareness;
  readonly #channel: DocumentChannel;
  readonly #edits: UnsavedEdits;
  readonly #ownCaret: OwnCaret;
  readonly #otherCarets: OtherCarets;
  readonly #ownsAwareness: boolean;
  readonly #endError = new ChannelError("document", "closed", { reason: "room ended" });
  readonly #listeners = new Listeners();
  /** The state that `doc` has. */
  #applied: StoredUpdates = { merged: [], updates: [] };
  /** Each join has a new reply. This is the reply to the latest join whose state has arrived. */
  #syncedReply: object | undefined = undefined;
  #announced: readonly unknown[] = [];
  #isApplying = false;
  #isDestroyed = false;

  constructor(channel: DocumentChannel, options: ProviderOptions<unknown>) {
    const { awareness, params, doc = awareness?.doc ?? new Y.Doc() } = options;
    this.doc = doc;
    this.awareness = awareness ?? new Awareness(doc);
    this.#ownsAwareness = awareness === undefined;
    this.#channel = channel;
    this.#edits = new UnsavedEdits(this, channel, () => this.#changed());
    this.#ownCaret = new OwnCaret(this.awareness, channel);
    this.#otherCarets = new OtherCarets(this.awareness, channel);

    if (hasContent(doc)) this.#edits.add(Y.encodeStateAsUpdate(doc));
    doc.on("update", this.#onUpdate);
    doc.on("destroy", this.destroy);

    channel.onState((state) => this.#receive(state));
    channel.onStatus(() => this.#changed());
    // The store may have lost edits, and Yjs cannot apply later ones without them.
    channel.on("room_gap", () => {
      if (this.canWrite) this.#edits.compare();
    });

    // `error` has the refusal.
    channel.join(params).catch(() => {});
  }

  get isSynced(): boolean {
    return this.#channel.status === "joined" && this.#channel.reply === this.#syncedReply;
  }

  get hasUnsavedChanges(): boolean {
    return !this.#edits.isEmpty;
  }

  get canWrite(): boolean {
    return this.#channel.reply?.canWrite === true;
  }

  get error(): Error | undefined {
    if (this.#channel.hasEnded) return this.#endError;
    return this.#channel.error ?? this.#edits.error;
  }

  readonly onStatus = this.#listeners.add;

  readonly destroy = (): void => {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;

    this.doc.off("update", this.#onUpdate);
    this.doc.off("destroy", this.destroy);
    this.#ownCaret.stop();
    this.#otherCarets.stop();
    if (this.#ownsAwareness) this.awareness.destroy();
    this.#changed();
  };

  readonly #onUpdate = (update: Uint8Array, origin: unknown): void => {
    // Yjs tidies up the formatting after an update. A reader leaves it to the writers to save that.
    const isOfReader = this.#isApplying && !this.canWrite;
    if (origin === this || isOfReader) return;

    this.#edits.add(update);
    this.#changed();
  };

  #receive(state: StoredUpdates): void {
    const { status, reply, topic } = this.#channel;
    if (!isStoredDocument(state)) throw new Error(`the channel of ${topic} does not use withDocument`);

    const hadContent = hasContent(this.doc);
    if (!this.#isDestroyed) this.#apply(state);
    if (status !== "joined" || reply === this.#syncedReply) return;

    this.#syncedReply = reply;
    if (hadContent && (this.canWrite || this.hasUnsavedChanges)) this.#edits.compare();
    else this.#edits.save();

    this.#ownCaret.send();
    this.#changed();
  }

  #apply(state: StoredUpdates): void {
    const merged = addedItems(this.#applied.merged, state.merged);
    const updates = addedItems(this.#applied.updates, state.updates);
    this.#applied = state;

    this.#isApplying = true;
    try {
      applyUpdates(this.doc, { merged, updates }, this);
    } finally {
      this.#isApplying = false;
    }
  }

  #changed(): void {
    if (this.#isDestroyed) {
      if (!this.#edits.isPending || this.#channel.status === "closed") this.#channel.leave();
      return;
    }

    // An edit arrives in the middle of the editor's update, during which a listener must not change the editor.
    queueMicrotask(() => this.#announce());
  }

  #announce(): void {
    const status = [this.isSynced, this.hasUnsavedChanges, this.canWrite, this.error];
    if (this.#isDestroyed || status.every((value, index) => value === this.#announced[index])) return;

    this.#announced = status;
    this.#listeners.call();
  }
}

function hasContent(doc: Y.Doc): boolean {
  return doc.store.clients.size > 0;
}

/** The lists of a state grow at their end, or begin anew. Yjs ignores an update that it has already. */
function addedItems(before: string[], after: string[]): string[] {
  return before === after ? [] : after.filter((item, index) => item !== before[index]);
}
