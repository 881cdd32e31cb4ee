import type { Broadcast } from "../channels/delivery/broadcast.js";
import { heapBytesOfBroadcast } from "../limits/message-memory.js";
import { Fifo } from "../shared/fifo.js";

/**
 * The broadcasts that a channel has yet to deliver. A list would keep each delivered broadcast, with its parsed payload, until the last one
 * is delivered.
 */
export class DeliveryQueue {
  /** The memory of the broadcasts that wait. Undefined for a live broadcast, which the mailbox counts once for all its clients. */
  replayBytes: number | undefined = undefined;
  readonly #broadcasts = new Fifo<Broadcast>();

  static ofLive(broadcast: Broadcast): DeliveryQueue {
    const queue = new DeliveryQueue();
    queue.#broadcasts.push(broadcast);
    return queue;
  }

  addReplay(broadcasts: readonly Broadcast[]): this {
    for (const broadcast of broadcasts) {
      this.#broadcasts.push(broadcast);
      this.replayBytes = (this.replayBytes ?? 0) + heapBytesOfBroadcast(broadcast);
    }
    return this;
  }

  shift(): Broadcast | undefined {
    const broadcast = this.#broadcasts.shift();
    if (broadcast !== undefined && this.replayBytes !== undefined)
      this.replayBytes -= heapBytesOfBroadcast(broadcast);
    return broadcast;
  }

  [Symbol.iterator](): Iterator<Broadcast> {
    return this.#broadcasts[Symbol.iterator]();
  }
}
