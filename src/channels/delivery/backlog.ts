import type { Frame } from "../frame.js";
import type { Batch } from "./encoded-frame.js";

/**
 * What waits for a client that is behind. A message with a key removes the earlier one with that key, and takes its own place at the
 * end. So the client gets fewer messages, but never in another order: no old position of a cursor follows the news that it is gone.
 */
export class Backlog {
  byteLength = 0;
  /** In the order of insertion. Messages without a key have a number. */
  readonly #messages = new Map<string | number, Frame | Batch>();
  #nextNumber = 0;

  /** Returns whether the message has replaced another one. */
  add(frames: Frame | Batch, key: string | number = this.#nextNumber++): boolean {
    const replaced = this.#messages.get(key);
    this.#messages.delete(key);
    this.#messages.set(key, frames);

    this.byteLength += frames.byteLength - (replaced?.byteLength ?? 0);
    return replaced !== undefined;
  }

  [Symbol.iterator](): Iterator<Frame | Batch> {
    return this.#messages.values();
  }
}
