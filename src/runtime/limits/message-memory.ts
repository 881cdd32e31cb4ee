import type { Message } from "../../core/protocol/message.js";

/** An estimate for a parsed message. A list of empty objects takes 20 times its text. */
const HEAP_BYTES = { message: 100, character: 4, part: 64, key: 32 };

/** A few messages of up to this size are never refused, so that a flood does not lock other clients out. */
export const SMALL_MESSAGE_BYTES = 4_000;
const SMALL_MESSAGES_MAX = 4;

/** Of the memory of the process. */
const MEMORY_SHARE = 1 / 8;

interface Hold {
  bytes: number;
}

/** The memory of the parsed joins and pushes of a node that wait, or whose handlers do. Rooms count their actions themselves. */
export class MessageMemory {
  readonly #bytesMax: number;
  #bytes = 0;
  readonly #holds = new WeakMap<Message, Hold>();
  /** A handler whose promise never settles releases nothing, although its message is collected in the end. */
  readonly #collected = new FinalizationRegistry<Hold>((hold) => this.#end(hold));

  constructor(memoryBytes = Number.POSITIVE_INFINITY) {
    this.#bytesMax = memoryBytes * MEMORY_SHARE;
  }

  /** `waiting` is the number of messages that wait in the same channel. */
  takes(frame: string | Uint8Array, waiting = 0): boolean {
    return this.#bytes < this.#bytesMax || isModest(heapBytesOfMessage(frame), waiting);
  }

  hold(message: Message, frame: string | Uint8Array, waiting = 0): void {
    const hold = { bytes: heapBytesOfMessage(frame) };
    if (isModest(hold.bytes, waiting)) return;

    this.#bytes += hold.bytes;
    this.#holds.set(message, hold);
    this.#collected.register(message, hold, hold);
  }

  /** Does nothing if the message is not held. */
  release(message: Message): void {
    const hold = this.#bytes === 0 ? undefined : this.#holds.get(message);
    if (hold === undefined) return;

    this.#collected.unregister(hold);
    this.#end(hold);
  }

  #end(hold: Hold): void {
    this.#bytes -= hold.bytes;
    hold.bytes = 0;
  }
}

function isModest(bytes: number, waiting: number): boolean {
  return bytes <= SMALL_MESSAGE_BYTES && waiting < SMALL_MESSAGES_MAX;
}

/** A binary frame with JSON MUST be given as that text. */
export function heapBytesOfMessage(frame: string | Uint8Array): number {
  const { message, character, part, key } = HEAP_BYTES;
  if (typeof frame !== "string") return message + frame.length;

  return message + character * frame.length + part * countPartsIn(frame) + key * countOf(":", frame);
}

/** The objects and lists of a JSON text, or more if its strings have brackets. */
export function countPartsIn(json: string): number {
  return countOf("{", json) + countOf("[", json);
}

function countOf(character: string, text: string): number {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count++;
  return count;
}
