import type { Message } from "../../channels/protocol/message.js";
import { heapBytesOfMessage, SMALL_MESSAGE_BYTES } from "../../limits/message-memory.js";
import type { RoomMemory } from "../limits/memory.js";

interface Waiting {
  readonly push: Message;
  readonly bytes: number;
  readonly arrivedAtMs: number;
}

/**
 * The pushes of one channel that have not begun to run, for example because earlier actions wait for the store.
 *
 * `MessageMemory` cannot serve: it skips most small messages, but each push here needs its time of arrival, and counts against
 * `rooms.memoryBytesMax`.
 */
export class WaitingPushes {
  readonly #memory: RoomMemory;
  /** The oldest first, which is nearly always the next to go. */
  #pushes: Waiting[] = [];

  constructor(memory: RoomMemory) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#pushes.length;
  }

  /** Returns false if the node has no memory for the push. */
  add(push: Message, frame: string | Uint8Array, arrivedAtMs: number): boolean {
    const bytes = heapBytesOfMessage(frame);
    const isModest = bytes <= SMALL_MESSAGE_BYTES && this.#pushes.length === 0;
    if (!isModest && !this.#memory.takesPushes()) return false;

    this.#pushes.push({ push, bytes, arrivedAtMs });
    this.#memory.holdPush(bytes);
    return true;
  }

  /** Returns when the push arrived, if it was waiting. */
  delete(push: Message): number | undefined {
    const index = this.#pushes.findIndex((waiting) => waiting.push === push);
    const [waiting] = index < 0 ? [] : this.#pushes.splice(index, 1);

    this.#memory.holdPush(-(waiting?.bytes ?? 0));
    return waiting?.arrivedAtMs;
  }

  clear(): void {
    for (const { bytes } of this.#pushes) this.#memory.holdPush(-bytes);
    this.#pushes = [];
  }
}
