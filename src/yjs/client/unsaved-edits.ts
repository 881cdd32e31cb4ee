import * as Y from "yjs";
import { Backoff } from "../../client/backoff.js";
import { ChannelError } from "../../client/errors.js";
import { isTemporary } from "../../client/refusals.js";
import { docOf, events, toBase64 } from "../protocol.js";
import type { DocumentChannel } from "./document-channel.js";

/** The least pause after a failure. Without it, each key would send a refused paste again. */
const RETRY_MS_MIN = 500;

interface Owner {
  readonly doc: Y.Doc;
  readonly isSynced: boolean;
}

/** Saves the edits of a page. One push is under way at a time, and the next one has all edits since. */
export class UnsavedEdits {
  /** Why the latest push has failed. */
  error: Error | undefined = undefined;
  readonly #owner: Owner;
  readonly #channel: DocumentChannel;
  readonly #changed: () => void;
  #updates: Uint8Array[] = [];
  /** Whether `#updates` may differ from what the server lacks. */
  #mustCompare = false;
  /** Whether there is a reason for another push. */
  #isDue = false;
  #isSaving = false;

  constructor(owner: Owner, channel: DocumentChannel, changed: () => void) {
    this.#owner = owner;
    this.#channel = channel;
    this.#changed = changed;
  }

  get isEmpty(): boolean {
    return this.#updates.length === 0;
  }

  /** False if all is saved, or if the server has refused the rest. */
  get isPending(): boolean {
    return this.#isDue || this.#isSaving;
  }

  add(update: Uint8Array): void {
    this.#updates.push(update);
    this.save();
  }

  /** Saves whatever the server lacks. It may have lost edits, or have got them from another tab. */
  compare(): void {
    this.#mustCompare = true;
    this.save();
  }

  save(): void {
    this.#isDue = true;
    if (!this.#isSaving) void this.#saveAll();
  }

  async #saveAll(): Promise<void> {
    const backoff = new Backoff(1_000, 10_000);
    this.#isSaving = true;

    while (this.#isDue && this.#owner.isSynced) {
      this.#isDue = false;
      try {
        await this.#saveOnce();
        this.error = undefined;
      } catch (cause) {
        this.#fail(cause);
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS_MIN + backoff.nextDelayMs()));
      }
    }

    this.#isSaving = false;
    this.#changed();
  }

  async #saveOnce(): Promise<void> {
    const { state } = this.#channel;
    if (this.#mustCompare && state !== undefined) this.#updates = missingIn(docOf(state), this.#owner.doc);
    this.#mustCompare = false;
    this.#changed();

    const count = this.#updates.length;
    if (count === 0) return;

    await this.#channel.push(events.update, { update: toBase64(Y.mergeUpdates(this.#updates)) });
    this.#updates.splice(0, count);
  }

  #fail(cause: unknown): void {
    // A push also times out while the page is offline, which is no error.
    if (this.#owner.isSynced) this.error = cause instanceof Error ? cause : new Error(String(cause));

    // The user may delete what was too large. The updates would still have it.
    this.#mustCompare = true;
    this.#isDue ||= mayPass(cause);
    this.#changed();
  }
}

/** The changes of `doc` that `stored` lacks. They pass through `stored`, which drops old deletions, and text that is kept only for undo. */
function missingIn(stored: Y.Doc, doc: Y.Doc): Uint8Array[] {
  const updates: Uint8Array[] = [];
  stored.on("update", (update: Uint8Array) => updates.push(update));
  Y.applyUpdate(stored, Y.encodeStateAsUpdate(doc, Y.encodeStateVector(stored)));

  return updates;
}

/** A final refusal is about the update or the user. The push is tried again only after another edit or join. */
function mayPass(cause: unknown): boolean {
  return cause instanceof ChannelError && (cause.status !== "error" || isTemporary(cause));
}
