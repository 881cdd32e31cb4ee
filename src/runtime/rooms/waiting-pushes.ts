import type { Message } from "../../core/protocol/message.js";
import type { RoomMemory } from "./limits/memory.js";
import { countPartsIn } from "./operations.js";

/** An estimate for a parsed push. A list of empty objects takes 20 times its text. */
const HEAP_BYTES = { push: 100, character: 4, part: 64 };

/** A push of up to this size is never refused if it is the only one of its channel, so that a flood does not lock other clients out. */
const SMALL_PUSH_BYTES = 4_000;

/** The pushes of one channel that wait for their turn, as while earlier actions wait for the store. */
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
    const bytes = heapBytesOfPush(frame);
    const isModest = bytes <= SMALL_PUSH_BYTES && this.#pushes.size === 0;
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

function heapBytesOfPush(frame: string | Uint8Array): number {
  if (typeof frame !== "string") return HEAP_BYTES.push + frame.length;
  return HEAP_BYTES.push + HEAP_BYTES.character * frame.length + HEAP_BYTES.part * countPartsIn(frame);
}
