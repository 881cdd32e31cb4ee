import type { Message } from "../channels/protocol/message.js";

/** An estimate for a parsed message. A list of empty objects takes 20 times its text. */
const HEAP_BYTES = { message: 100, character: 4, part: 64, key: 32 };

/** No JSON takes more, so brackets within strings cannot raise the estimate further. */
const BYTES_PER_CHARACTER_MAX = 32;

/** The only waiting message of a channel does not count against a limit if it is no larger than this. */
export const SMALL_MESSAGE_BYTES = 4_000;

/** A connection may always take this much, so that a flood does not lock it out. A join with a long token fits. */
const GRANTED_BYTES = 32_000;

/** Of the memory of the process. */
const MEMORY_SHARE = 1 / 8;

interface Account {
  bytes: number;
}

interface Hold {
  bytes: number;
  readonly account: Account;
}

/**
 * The memory of the parsed joins and pushes of a node that wait, or whose handlers do.
 *
 * Rooms count their pushes in `WaitingPushes`, which cannot serve here: it measures every push, forgets a push when it begins to run, and
 * has no account for each connection.
 */
export class MessageMemory {
  readonly #bytesMax: number;
  #bytes = 0;
  /** By the connection. */
  readonly #accounts = new WeakMap<object, Account>();
  readonly #holds = new WeakMap<Message, Hold>();
  /** A handler whose promise never settles releases nothing, although its message is collected in the end. */
  readonly #collected = new FinalizationRegistry<Hold>((hold) => this.#end(hold));

  constructor(memoryBytes = Number.POSITIVE_INFINITY) {
    this.#bytesMax = memoryBytes * MEMORY_SHARE;
  }

  /** A connection may add a message while it holds less than is free. So the largest holders are refused first. */
  takes(connection: object, frame: string | Uint8Array): boolean {
    const freeBytes = this.#bytesMax - this.#bytes;
    if (this.#bytes < freeBytes) return true;

    const heldBytes = this.#accounts.get(connection)?.bytes ?? 0;
    return heldBytes < freeBytes || heldBytes + heapBytesOfMessage(frame) <= GRANTED_BYTES;
  }

  /** `waiting` is the number of messages that wait in the same channel. */
  hold(connection: object, message: Message, frame: string | Uint8Array, waiting = 0): void {
    const bytes = heapBytesOfMessage(frame);
    if (bytes <= SMALL_MESSAGE_BYTES && waiting === 0) return;

    const account = this.#accounts.get(connection) ?? { bytes: 0 };
    this.#accounts.set(connection, account);
    account.bytes += bytes;
    this.#bytes += bytes;

    const hold = { bytes, account };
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
    hold.account.bytes -= hold.bytes;
    hold.bytes = 0;
  }
}

/** A binary frame with JSON MUST be given as that text. */
export function heapBytesOfMessage(frame: string | Uint8Array): number {
  const { message, character, part, key } = HEAP_BYTES;
  if (typeof frame !== "string") return message + frame.length;

  const bytes = character * frame.length + part * countPartsIn(frame) + key * countOf(":", frame);
  return message + Math.min(bytes, BYTES_PER_CHARACTER_MAX * frame.length);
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
