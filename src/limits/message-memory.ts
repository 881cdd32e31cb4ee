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

/** From this share on, even a connection that holds nothing may lose a large broadcast. It leaves room for bursts to many users. */
const BROADCASTS_SHARE = 1 / 5;

/**
 * The shares of the process's memory that a copy of one message may take. Schemas and rooms make several copies, and other handlers may
 * make none.
 */
const COPY_SHARES = { copied: 1 / 16, uncopied: 1 / 4 };

/** A copy of a shorter message takes at most a few megabytes. */
const CHECKED_FROM_LENGTH = 2_000;

interface Account {
  bytes: number;
}

/** What a message takes. Many channels can hold one broadcast, which counts once for the node. */
interface Cost {
  bytes: number;
  /** Whether it stays within `SMALL_MESSAGE_BYTES`, even when it is parsed. */
  readonly isSmall: boolean;
  holds?: Set<Hold>;
  /** For a broadcast: the account of the receiver that has held it first. */
  receiver?: Account;
}

interface BroadcastCost extends Cost {
  /** An estimate from the text. */
  readonly parsedBytes: number;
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
  readonly #memoryBytes: number;
  readonly #bytesMax: number;
  #bytes = 0;
  /** By the connection, and by the receiver of broadcasts. */
  readonly #accounts = new WeakMap<object, Account>();
  readonly #holds = new WeakMap<object, Hold>();
  readonly #costs = new WeakMap<Broadcast, BroadcastCost>();
  /** A handler whose promise never settles releases nothing, although its message is collected in the end. */
  readonly #collected = new FinalizationRegistry<Hold>((hold) => this.#end(hold));

  constructor(memoryBytes = Number.POSITIVE_INFINITY) {
    this.#memoryBytes = memoryBytes;
    this.#bytesMax = memoryBytes * MEMORY_SHARE;
  }

  /** Whether a schema or an action could fill the heap just by copying this message. */
  isTooLargeToCopy(
    message: Message,
    frame: string | Uint8Array,
    receiver: { passesUncopied(message: Message): boolean } | undefined,
  ): boolean {
    if (frame.length < CHECKED_FROM_LENGTH) return false;

    const share = receiver?.passesUncopied(message) ? COPY_SHARES.uncopied : COPY_SHARES.copied;
    return integerKeyBytesIn(message.payload, frame) > this.#memoryBytes * share;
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

  /**
   * Whether a broadcast may wait or be parsed, as far as the node's total goes. Many connections can fill a node with one broadcast each.
   * `receiver` stands for the application's callbacks, such as a route. It's refused only while it holds other connections' broadcasts,
   * so a hung service doesn't affect the callbacks that don't use it.
   */
  takesBroadcast(connection: object, receiver: object, broadcast: Broadcast): boolean {
    if (this.#bytes < this.#memoryBytes * BROADCASTS_SHARE) return true;

    const cost = this.#costOf(broadcast);
    const isHeld = Boolean(cost.holds?.size);
    if (isHeld && broadcast.isParsed) return true;

    const heldBytes = this.#accountOf(connection).bytes;
    if (heldBytes + cost.parsedBytes <= GRANTED_BYTES) return true;

    // The parsed payload would stay with whoever holds the text.
    const keeper = (isHeld && cost.receiver) || this.#accountOf(receiver);
    return keeper.bytes - heldBytes <= GRANTED_BYTES;
  }

  /** Whether an item is about all that its connection holds. */
  isAlone(item: object): boolean {
    const hold = this.#holds.get(item);
    return hold !== undefined && hold.account.bytes - hold.cost.bytes <= GRANTED_BYTES;
  }

  /** `waiting` is the number of messages that wait in the same channel. */
  hold(connection: object, message: Message, frame: string | Uint8Array, waiting = 0): void {
    const bytes = heapBytesOfMessage(frame) + integerKeyBytesIn(message.payload, frame);
    this.#add(connection, message, { bytes, isSmall: bytes <= SMALL_MESSAGE_BYTES }, waiting);
  }

  /** The same for an item of a mailbox that passes a broadcast to the application. */
  holdBroadcast(
    connection: object,
    receiver: object,
    item: object,
    broadcast: Broadcast,
    waiting: number,
  ): void {
    const cost = this.#costOf(broadcast);
    if (!cost.holds?.size) cost.receiver = this.#accountOf(receiver);
    this.#add(connection, item, cost, waiting);
  }

  /** The same for a broadcast from the history, which no other client shares. `laterBytes` of the replay wait behind it. */
  holdReplayed(connection: object, receiver: object, broadcast: Broadcast, laterBytes: number): void {
    const bytes = heapBytesOfBroadcast(broadcast) + laterBytes;
    const cost = { bytes, isSmall: bytes <= SMALL_MESSAGE_BYTES, receiver: this.#accountOf(receiver) };
    this.#add(connection, broadcast, cost, 0);
  }

  #accountOf(owner: object): Account {
    const account = this.#accounts.get(owner) ?? { bytes: 0 };
    this.#accounts.set(owner, account);
    return account;
  }

  #costOf(broadcast: Broadcast): BroadcastCost {
    return this.#costs.get(broadcast) ?? this.#watchCost(broadcast);
  }

  #watchCost(broadcast: Broadcast): BroadcastCost {
    const parsedBytes = heapBytesOfMessage(broadcast.content);
    const isSmall = parsedBytes <= SMALL_MESSAGE_BYTES;
    const cost: BroadcastCost = { bytes: heapBytesOfBroadcast(broadcast), parsedBytes, isSmall };
    this.#costs.set(broadcast, cost);

    broadcast.onParsed = () => {
      const addedBytes = heapBytesOfBroadcast(broadcast) - cost.bytes;
      cost.bytes += addedBytes;
      if (!cost.holds?.size) return;

      this.#count(cost, addedBytes);
      for (const { account } of cost.holds) account.bytes += addedBytes;
    };
    return cost;
  }

  #add(connection: object, item: object, cost: Cost, waiting: number): void {
    const { bytes, isSmall } = cost;
    if (isSmall && waiting === 0) return;

    const account = this.#accountOf(connection);
    account.bytes += bytes;
    cost.holds ??= new Set();
    if (cost.holds.size === 0) this.#count(cost, bytes);

    const hold = { cost, account };
    cost.holds.add(hold);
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

  #end(hold: Hold): void {
    const { cost, account } = hold;
    account.bytes -= cost.bytes;
    cost.holds?.delete(hold);
    if (cost.holds?.size === 0) this.#count(cost, -cost.bytes);
  }

  #count({ receiver }: Cost, bytes: number): void {
    this.#bytes += bytes;
    if (receiver !== undefined) receiver.bytes += bytes;
  }
}

/** A broadcast stays text until some callback reads it. */
export function heapBytesOfBroadcast(broadcast: Broadcast): number {
  const { content, isParsed } = broadcast;
  if (!isParsed) return HEAP_BYTES.message + 2 * content.length;

  // Nothing has copied the payload, so its integer keys take only a limited multiple of their text.
  const keyBytes = integerKeyBytesIn(broadcast.payload, content);
  return heapBytesOfMessage(content) + Math.min(keyBytes, BYTES_PER_CHARACTER_MAX * content.length);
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
