import type { Broadcast } from "../channels/delivery/broadcast.js";
import type { Message } from "../channels/protocol/message.js";
import { integerKeyBytesIn } from "./integer-keys.js";

/** An estimate for a parsed message. A list of empty objects takes 20 times its text. */
const HEAP_BYTES = { message: 100, character: 4, part: 64, key: 32 };

/** Apart from integer keys, no JSON takes more. So brackets within strings cannot raise the estimate further. */
const BYTES_PER_CHARACTER_MAX = 32;

/** The only waiting message of a channel does not count against a limit if it is no larger than this. */
export const SMALL_MESSAGE_BYTES = 4_000;

/** A connection may always take this much, so that a flood does not lock it out. A join with a long token fits. */
const GRANTED_BYTES = 32_000;

/** Of the memory of the process. */
const MEMORY_SHARE = 1 / 8;

/** A copy of one message may take this share of the memory for all. A shorter message takes at most a few megabytes. */
const COPY_SHARE = 1 / 2;
const CHECKED_FROM_LENGTH = 2_000;

const LARGE_BROADCAST_BYTES = 1_000_000;

interface Account {
  bytes: number;
}

/** What a message takes. Many channels can hold one broadcast, which counts once for the node. */
interface Cost {
  readonly bytes: number;
  holders: number;
}

interface Hold {
  readonly cost: Cost;
  readonly account: Account;
}

/**
 * The memory of the parsed joins, pushes and broadcasts of a node that wait, or whose handlers do.
 *
 * Rooms count their pushes in `WaitingPushes`, which cannot serve here: it measures every push, forgets a push when it begins to run, and
 * has no account for each connection.
 */
export class MessageMemory {
  readonly #bytesMax: number;
  #bytes = 0;
  /** By the connection. */
  readonly #accounts = new WeakMap<object, Account>();
  readonly #holds = new WeakMap<object, Hold>();
  readonly #costs = new WeakMap<Broadcast, Cost>();
  /** A handler whose promise never settles releases nothing, although its message is collected in the end. */
  readonly #collected = new FinalizationRegistry<Hold>((hold) => this.#end(hold));

  constructor(memoryBytes = Number.POSITIVE_INFINITY) {
    this.#bytesMax = memoryBytes * MEMORY_SHARE;
  }

  /** Whether a schema or an action could fill the heap just by copying this message. */
  isTooLargeToCopy({ payload }: Message, frame: string | Uint8Array): boolean {
    return (
      frame.length >= CHECKED_FROM_LENGTH && integerKeyBytesIn(payload, frame) > this.#bytesMax * COPY_SHARE
    );
  }

  /** A connection may add a message while it holds less than is free. So the largest holders are refused first. */
  takes(connection: object, frame: string | Uint8Array): boolean {
    const freeBytes = this.#bytesMax - this.#bytes;
    if (this.#bytes < freeBytes) return true;

    const heldBytes = this.#accounts.get(connection)?.bytes ?? 0;
    return heldBytes < freeBytes || heldBytes + heapBytesOfMessage(frame) <= GRANTED_BYTES;
  }

  /** Whether a connection may add no message of any size. */
  holdsTooMuch(connection: object): boolean {
    return !this.takes(connection, "");
  }

  /** `waiting` is the number of messages that wait in the same channel. */
  hold(connection: object, message: Message, frame: string | Uint8Array, waiting = 0): void {
    const bytes = heapBytesOfMessage(frame) + integerKeyBytesIn(message.payload, frame);
    this.#add(connection, message, { bytes, holders: 0 }, waiting);
  }

  /** The same for an item of a mailbox that passes a broadcast to the application. */
  holdBroadcast(connection: object, item: object, broadcast: Broadcast, waiting: number): void {
    const cost = this.#costs.get(broadcast) ?? { bytes: heapBytesOfBroadcast(broadcast), holders: 0 };
    this.#costs.set(broadcast, cost);
    this.#add(connection, item, cost, waiting);
  }

  #add(connection: object, item: object, cost: Cost, waiting: number): void {
    const { bytes } = cost;
    if (bytes <= SMALL_MESSAGE_BYTES && waiting === 0) return;

    const account = this.#accounts.get(connection) ?? { bytes: 0 };
    this.#accounts.set(connection, account);
    account.bytes += bytes;
    if (cost.holders === 0) this.#bytes += bytes;
    cost.holders++;

    const hold = { cost, account };
    this.#holds.set(item, hold);
    this.#collected.register(item, hold, hold);
  }

  /** Does nothing if the message or item is not held. */
  release(item: object): void {
    const hold = this.#bytes === 0 ? undefined : this.#holds.get(item);
    if (hold === undefined) return;

    this.#holds.delete(item);
    this.#collected.unregister(hold);
    this.#end(hold);
  }

  #end({ cost, account }: Hold): void {
    account.bytes -= cost.bytes;
    cost.holders--;
    if (cost.holders === 0) this.#bytes -= cost.bytes;
  }
}

/** A broadcast waits as text, and each channel parses one at a time. That matters only if the result is very large. */
function heapBytesOfBroadcast({ content }: Broadcast): number {
  const parsedBytes = heapBytesOfMessage(content);
  return parsedBytes > LARGE_BROADCAST_BYTES
    ? parsedBytes
    : Math.min(parsedBytes, HEAP_BYTES.message + 2 * content.length);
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
