/** What happens to unsaved edits when a provider, its client or its page closes. */

import { reasonOf } from "../../client/errors.js";
import { after } from "../../client/timer.js";
import type { DocumentChannel } from "./document-channel.js";
import type { UnsavedEdits } from "./unsaved-edits.js";

/** How long `useClient` keeps trying to store the last edits after the unmount. */
const LAST_EDITS_MS = 10_000;

/**
 * Firefox closes the connection when a navigation starts, right after `beforeunload`. The user can go on typing until `pagehide`. The
 * navigation may also be cancelled, so neither event ends anything.
 */
const leavingEvents = ["beforeunload", "pagehide"];

interface Page {
  addEventListener?(type: string, listener: () => void): void;
  removeEventListener?(type: string, listener: () => void): void;
}
const page: Page = globalThis as object; // Node has neither function.

interface Waiter {
  resolve(): void;
  reject(error: Error): void;
}

/** Sends the last edits, tells the program whether they were stored, and warns about those that were not. */
export class Closing {
  readonly #provider: { readonly error: Error | undefined };
  readonly #channel: DocumentChannel;
  readonly #edits: UnsavedEdits;
  readonly #changed: () => void;
  readonly #waiters: Waiter[] = [];
  #hasWarned = false;

  constructor(
    provider: { readonly error: Error | undefined },
    channel: DocumentChannel,
    edits: UnsavedEdits,
    changed: () => void,
  ) {
    this.#provider = provider;
    this.#channel = channel;
    this.#edits = edits;
    this.#changed = changed;
  }

  get isClientClosed(): boolean {
    const { status, isPaused } = this.#channel.socket();
    return status === "closed" || isPaused;
  }

  /** Call it with the join. */
  watch(): void {
    this.#channel.socket().closingListeners.add(this.#onClientClosing);
    for (const type of leavingEvents) page.addEventListener?.(type, this.#flush);
  }

  /** Call it with the leave. */
  unwatch(): void {
    this.#channel.socket().closingListeners.delete(this.#onClientClosing);
    for (const type of leavingEvents) page.removeEventListener?.(type, this.#flush);
  }

  whenSaved(): Promise<void> {
    queueMicrotask(() => this.review());
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  /** Call it after each change. */
  review(): void {
    if (this.#edits.isEmpty) {
      this.#hasWarned = false;
      for (const { resolve } of this.#waiters.splice(0)) resolve();
      return;
    }

    const { isClientClosed } = this;
    if (isClientClosed) this.warnOfLoss();

    const hasGivenUp = isClientClosed || this.#channel.status === "closed" || this.#edits.isRefused;
    if (!hasGivenUp) return;

    const error =
      this.#failure() ?? new Error(`${this.#channel.topic} was closed before its edits were stored`);
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }

  /** Does nothing if all edits are stored. */
  warnOfLoss(): void {
    if (this.#edits.isEmpty || this.#hasWarned) return;
    this.#hasWarned = true;

    const cause = reasonOf(
      this.#failure() ?? "it was closed before they were confirmed; await provider.whenSaved() first",
    );
    console.warn(`simurgh: the last edits of ${this.#channel.topic} may be lost: ${cause}`);
  }

  #failure(): Error | undefined {
    return this.#channel.error ?? this.#provider.error;
  }

  readonly #flush = (): void => this.#edits.flush();

  readonly #onClientClosing = (): Promise<unknown> | undefined => {
    this.#flush();
    if (this.#edits.isEmpty) return undefined;

    return new Promise<void>((resolve) => {
      const cancel = after(LAST_EDITS_MS, () => {
        resolve();
        // A channel that is offline already does not notice that its client closes.
        after(0, this.#changed);
      });
      const finish = (): void => {
        cancel();
        resolve();
      };
      // A failure is reported as the provider's `error`, or by a warning.
      this.whenSaved().then(finish, finish);
    });
  };
}
