import type { Clock } from "../../shared/clock.js";
import { readRecord } from "../../shared/json.js";
import { settlesWithin } from "../../shared/settles-within.js";
import type { Counters } from "./counters.js";
import type { SendQueue, Turn } from "./send-queue.js";
import { encodeFrame, kinds, topicBytesMax } from "./wire.js";

/** Largest number of characters in the topics of a frame. A longer list continues in the next frame. */
const frameCharsMax = 65_536;

/** Whether other nodes can receive messages on a topic: it must be well-formed and not too long. */
export function isAnnounceable(topic: string): boolean {
  const bytes = Buffer.from(topic);
  return bytes.length <= topicBytesMax && bytes.toString() === topic;
}

/**
 * Encodes changes of interest, such as `+room:1` and `-room:2`, as one or more frames. Each has the next number, and must be
 * acknowledged.
 */
export function encodeInterest(sequence: number, changes: Iterable<string>): Buffer[] {
  const lists: string[][] = [[]];
  let chars = 0;
  for (const change of changes) {
    if (chars > 0 && chars + change.length > frameCharsMax) {
      lists.push([]);
      chars = 0;
    }
    chars += change.length;
    lists.at(-1)?.push(change);
  }

  return lists.map((list, i) =>
    encodeFrame(kinds.interest, JSON.stringify({ sequence: sequence + i, changes: list })),
  );
}

interface InterestChange {
  readonly sequence: number;
  readonly changes: readonly string[];
}

/** Decodes the body of an interest frame; undefined when it is malformed. */
export function decodeInterest(body: Buffer): InterestChange | undefined {
  const { sequence, changes } = readRecord(body.toString());
  const isValid = Number.isSafeInteger(sequence) && Array.isArray(changes);
  if (!isValid || !changes.every((change) => typeof change === "string")) return undefined;
  return { sequence: Number(sequence), changes };
}

/** The link to a node that receives messages. */
export interface InterestedPeer {
  readonly peerName: string;
  readonly sendQueue: SendQueue;
  readonly topics: Set<string>;
  /** Largest frame that the peer accepts. */
  readonly frameBytesMax: number;
  /** The kind of frame in which it takes a message of the history. Undefined: it must get none. */
  readonly copyKind: number | undefined;
  sendFrame(frame: Buffer): void;
}

interface Interest {
  readonly peers: InterestedPeer[];
  /** The header of its message frames. Created with the first message. */
  head: Buffer | undefined;
}

/** The topics that other nodes have subscribers for. */
export class RemoteInterest {
  readonly topics = new Map<string, Interest>();

  apply(peer: InterestedPeer, { changes }: InterestChange): void {
    for (const change of changes) {
      const topic = change.slice(1);
      if (change.startsWith("+")) this.#add(peer, topic);
      else this.#remove(peer, topic);
    }
  }

  clear(peer: InterestedPeer): void {
    for (const topic of peer.topics) this.#remove(peer, topic);
  }

  /** Another link leads to the same node. */
  move(from: InterestedPeer, to: InterestedPeer): void {
    for (const topic of from.topics) this.#add(to, topic);
    this.clear(from);
  }

  #add(peer: InterestedPeer, topic: string): void {
    if (peer.topics.has(topic)) return;
    peer.topics.add(topic);
    const interest = this.topics.get(topic);
    if (interest === undefined) this.topics.set(topic, { peers: [peer], head: undefined });
    else interest.peers.push(peer);
  }

  #remove(peer: InterestedPeer, topic: string): void {
    const interest = this.topics.get(topic);
    if (!peer.topics.delete(topic) || interest === undefined) return;
    interest.peers.splice(interest.peers.indexOf(peer), 1);
    if (interest.peers.length === 0) this.topics.delete(topic);
  }
}

/**
 * Sends the topics that this node has subscribers for to its peers: all of them when a link opens, then the changes of each
 * turn. The frames are numbered, and an acknowledgement covers all earlier numbers.
 */
export class InterestSync {
  /** The topics that this node has subscribers for. */
  readonly topics: Set<string>;
  /** The last number that each peer has acknowledged. */
  readonly #peers = new Map<InterestedPeer, number>();
  readonly #turn: Turn;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #counters: Counters;
  #sequence = 0;
  /** The changes of this turn: whether each topic has subscribers. */
  readonly #changes = new Map<string, boolean>();
  /** Resolves when every peer has acknowledged the changes of this turn, or after a timeout. */
  #announced: Promise<void> | undefined;
  #waiting: { readonly sequence: number; readonly resolve: () => void }[] = [];

  constructor(topics: Set<string>, turn: Turn, clock: Clock, timeoutMs: number, counters: Counters) {
    this.topics = topics;
    this.#turn = turn;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#counters = counters;
  }

  /** Sends all topics to a new link. Returns the number that the peer must acknowledge. */
  addPeer(peer: InterestedPeer): number {
    // It does not have to acknowledge earlier changes.
    this.#peers.set(peer, this.#sequence);
    return this.#send(
      [peer],
      [...this.topics].map((topic) => `+${topic}`),
    );
  }

  removePeer(peer: InterestedPeer): void {
    if (this.#peers.delete(peer)) this.#resolveAcknowledged();
  }

  /** Another link leads to the same node. */
  movePeer(from: InterestedPeer, to: InterestedPeer): void {
    this.#peers.set(to, this.#peers.get(from) ?? this.#sequence);
    this.#peers.delete(from);
  }

  /** A peer acknowledged all changes up to `sequence`. */
  onAck(peer: InterestedPeer, sequence: number): void {
    this.#peers.set(peer, sequence);
    this.#resolveAcknowledged();
  }

  /** Resolves when every linked peer knows that `topics` has changed. Undefined when there is no peer. */
  change(topic: string, isAdded: boolean): Promise<void> | undefined {
    if (this.#peers.size === 0) return undefined;

    this.#changes.set(topic, isAdded);
    this.#announced ??= new Promise((resolve) => this.#turn.atEnd(() => resolve(this.#announce())));
    return this.#announced;
  }

  async #announce(): Promise<void> {
    this.#announced = undefined;
    const changes = [...this.#changes].map(([topic, isAdded]) => `${isAdded ? "+" : "-"}${topic}`);
    this.#changes.clear();

    const sequence = this.#send(this.#peers.keys(), changes);
    const acknowledged = new Promise<void>((resolve) => this.#waiting.push({ sequence, resolve }));
    this.#resolveAcknowledged();

    const isInTime = await settlesWithin(this.#clock, this.#timeoutMs, acknowledged);
    if (!isInTime) this.#counters.interest_timeouts += 1;
  }

  /** Returns the number of the last frame. */
  #send(peers: Iterable<InterestedPeer>, changes: readonly string[]): number {
    const frames = encodeInterest(this.#sequence + 1, changes);
    this.#sequence += frames.length;
    for (const peer of peers) for (const frame of frames) peer.sendFrame(frame);
    return this.#sequence;
  }

  #resolveAcknowledged(): void {
    // Infinite without peers, so that nothing waits.
    const acknowledged = Math.min(...this.#peers.values());
    const isDone = ({ sequence }: { readonly sequence: number }) => sequence <= acknowledged;
    for (const one of this.#waiting) if (isDone(one)) one.resolve();
    this.#waiting = this.#waiting.filter((one) => !isDone(one));
  }
}
