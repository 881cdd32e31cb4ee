import type { PubSubHost } from "../../cluster/pubsub-adapter.js";
import { defaultLimits, type HistoryLimits } from "../../options/history-limits.js";
import type { Cancel, Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import { pauseWhile } from "../../shared/pause.js";
import type { Random } from "../../shared/random.js";
import { createEpoch } from "../create-epoch.js";
import { createTombstone } from "../log/gaps.js";
import type { HistoryListener, HistoryStore, KeptMessage } from "../store.js";
import { tickMs } from "./cluster.js";
import { decodeNodeFrame, encodeNodeFrame } from "./history-codec.js";
import type { HistoryHost } from "./host.js";
import { TopicCopies } from "./topic-copies.js";

/** How often the history and its links get a tick, in milliseconds. */
export const historyTickMs = tickMs;

/** How long a node that stops waits for the others to take over: longer than it takes them to notice a suspended node. */
export const stopMs = 5_000;

/** Frames carry up to 64 KiB of other messages beside the largest. */
const frameOverheadBytes = 131_072;

/** The links between the histories of two nodes. */
export interface HistoryLinks {
  /** Sends a frame. Frames to one node arrive in order, or its link is lost. */
  send(peer: string, frame: Uint8Array): void;
  readonly frameBytesMax: number;
  /** Linked nodes with subscribers of a topic. */
  subscribed(topic: string): Iterable<string>;
  /** Sends a message to the subscribers on nodes that keep no history. */
  copy(topic: string, data: Uint8Array): void;
  /** Whether nodes may be running that have not answered yet. */
  isSearching(): boolean;
  /** Called once in {@link historyTickMs}. */
  tick?(): void;
}

/** Ids are unique only within a topic. */
function keyOf(topic: string, { id }: KeptMessage): string {
  return `${topic}\n${id}`;
}

/** The history of all engines but a single Redis server: in memory, with copies on the nodes that this one is linked with. */
export class MemoryHistory extends TopicCopies implements HistoryStore {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #messageBytesMax: number;
  readonly #cancelTick: Cancel;
  /** Messages of this node that are not delivered yet. */
  readonly #own = new Set<string>();

  /** Without `links` the messages stay on this node, and are lost with it. */
  constructor(
    { nodeName, clock, random }: Pick<PubSubHost, "nodeName" | "clock" | "random">,
    listener: HistoryListener,
    limits: Partial<HistoryLimits> | undefined,
    links?: HistoryLinks,
  ) {
    const host: HistoryHost = {
      name: nodeName,
      keeps: listener.keeps,
      now: () => clock.monotonic(),
      createEpoch: () => createEpoch(random),
      send: (peer, topic, frame) => links?.send(peer, encodeNodeFrame(topic, frame)),
      subscribed: (topic) => links?.subscribed(topic) ?? [],
      isSearching: () => links?.isSearching() ?? false,
      deliver: (topic, message, position) => {
        listener.deliver(topic, message, position);
        if (this.#own.size > 0 && this.#own.delete(keyOf(topic, message))) links?.copy(topic, message.data);
      },
      missed: (topic, position) => listener.missed(topic, position),
    };
    super(host, { ...defaultLimits, ...limits }, links !== undefined);

    this.#clock = clock;
    this.#random = random;
    this.#messageBytesMax = (links?.frameBytesMax ?? Number.POSITIVE_INFINITY) - frameOverheadBytes;
    this.#cancelTick = clock.every(historyTickMs, () => {
      links?.tick?.();
      this.tick();
    });
  }

  append(topic: string, message: KeptMessage): Promise<void> {
    return new Promise((resolve, reject) => {
      const bytesMax = this.#messageBytesMax;
      if (message.data.length > bytesMax)
        throw new SimurghError("payload_too_large", `a message with history is limited to ${bytesMax} bytes`);

      const key = keyOf(topic, message);
      this.#own.add(key);
      this.publish(topic, message, (isKept) => {
        this.#own.delete(key);
        if (isKept) resolve();
        else reject(new SimurghError("history_timeout", `no other node confirmed a message on ${topic}`));
      });
    });
  }

  resume(topic: string, since?: string): Promise<void> {
    return new Promise((resolve) => this.catchUp(topic, since, resolve));
  }

  erase(topic: string): Promise<void> {
    return this.append(topic, createTombstone(this.#random));
  }

  async stop(): Promise<void> {
    this.leave();

    await pauseWhile(this.#clock, stopMs, () => this.hasRemainingPeers && !this.canStop);
    this.#cancelTick();
  }

  /** Handles a frame of another node. An empty one: the peer keeps no history. Returns false for a malformed frame. */
  receive(peer: string, bytes: Uint8Array): boolean {
    if (bytes.length === 0) {
      this.onLost(peer);
      return true;
    }

    const decoded = decodeNodeFrame(bytes);
    if (decoded !== undefined) this.onFrame(peer, decoded.topic, decoded.frame);
    return decoded !== undefined;
  }
}
