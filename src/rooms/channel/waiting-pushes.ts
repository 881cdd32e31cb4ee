import type { Message } from "../../channels/protocol/message.js";
import { heapBytesOfMessage, SMALL_MESSAGE_BYTES } from "../../limits/message-memory.js";
import type { RoomMemory } from "../limits/memory.js";

/**
 * The pushes of one channel that have not begun to run, for example because earlier actions wait for the store.
 *
 * `MessageMemory` cannot serve: it skips most small messages, but each push here needs its time of arrival, and counts against
 * `rooms.memoryBytesMax`.
 */
export class WaitingPushes {
  readonly #memory: RoomMemory;
  readonly #pushes = new Map<Message, { readonly bytes: number; readonly arrivedAtMs: number }>();

  constructor(memory: RoomMemory) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#pushes.size;
  }

  /** Returns false if the node has no memory for the push. */
  add(push: Message, frame: string | Uint8Array, arrivedAtMs: number): boolean {
    const bytes = heapBytesOfMessage(frame);
    const isModest = bytes <= SMALL_MESSAGE_BYTES && this.#pushes.size === 0;
    if (!isModest && !this.#memory.takesPushes()) return false;

    this.#pushes.set(push, { bytes, arrivedAtMs });
    this.#memory.holdPush(bytes);
    return true;
  }

  /** Returns when the push arrived, if it was waiting. */
  delete(push: Message): number | undefined {
    const waiting = this.#pushes.get(push);

    this.#memory.holdPush(-(waiting?.bytes ?? 0));
    this.#pushes.delete(push);
    return waiting?.arrivedAtMs;
  }

  clear(): void {
    for (const push of this.#pushes.keys()) this.delete(push);
  }
}
