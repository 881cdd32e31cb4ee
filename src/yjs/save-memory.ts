import { backgroundPause } from "../system/background-pause.js";
import { documentBytesMax } from "./decoded-size.js";

/** A save that hangs must not hold up the others permanently. */
const HOLD_MS_MAX = 60_000;

/** Starts saves in order, as long as their decoded documents fit into a budget. */
class SaveQueue {
  readonly #bytesMax: number;
  readonly #waiting: { readonly bytes: number; start(): void }[] = [];
  #heldBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  async run(bytes: number, save: () => Promise<void>): Promise<void> {
    await new Promise<void>((start) => {
      this.#waiting.push({ bytes, start });
      this.#startWaiting();
    });

    const saving = save();
    const timer = new AbortController();
    try {
      await Promise.race([saving, backgroundPause(HOLD_MS_MAX, timer.signal)]);
    } finally {
      timer.abort();
      this.#heldBytes -= bytes;
      this.#startWaiting();
    }
    return saving;
  }

  #startWaiting(): void {
    for (let [next] = this.#waiting; next !== undefined; [next] = this.#waiting) {
      if (this.#heldBytes > 0 && this.#heldBytes + next.bytes > this.#bytesMax) return;

      this.#waiting.shift();
      this.#heldBytes += next.bytes;
      next.start();
    }
  }
}

/** Small documents have their own queue, so that large ones can't hold up their saves. */
const smallBytesMax = documentBytesMax / 64;
const queues = { small: new SaveQueue(documentBytesMax / 4), large: new SaveQueue(documentBytesMax) };

/** Runs `save` once this process has memory for another document of this size. */
export function withMemory(bytes: number, save: () => Promise<void>): Promise<void> {
  return (bytes <= smallBytesMax ? queues.small : queues.large).run(bytes, save);
}
