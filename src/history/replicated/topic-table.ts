import { topicCost } from "../log/memory-cost.js";
import type { MessageLog } from "../log/message-log.js";
import { tickMs } from "./cluster.js";
import { Recency, type RecencyEntry } from "./recency.js";
import type { NodeContext } from "./role.js";
import { TopicCopy } from "./topic-copy.js";

/** How often each topic gets a tick within `ttlMs`, also if it has nothing to do. */
const ticksPerTtl = 8;

/** A topic is not evicted so soon after its use, or it could be removed again before the push that needed it has arrived. */
const evictionAgeMs = 1_000;

export interface TopicEvents {
  /** The topic is still in use on this node. Called several times within `ttlMs`. */
  onInUse(topic: TopicCopy): void;
  onRemoved(topic: TopicCopy): void;
}

/** The topics that this node has a copy of. It gives them their ticks, and removes those that are not used any more. */
export class TopicTable {
  readonly #node: NodeContext;
  readonly #events: TopicEvents;
  readonly #topics = new Map<string, RecencyEntry<TopicCopy>>();
  readonly #recency = new Recency<TopicCopy>();
  /** Topics that may have something to do at the next tick. */
  readonly #busy = new Set<TopicCopy>();
  /** Goes through all topics, a few at each tick. */
  #cursor: Iterator<RecencyEntry<TopicCopy>> = this.#topics.values();

  constructor(node: NodeContext, events: TopicEvents) {
    this.#node = node;
    this.#events = events;
  }

  *all(): Iterable<TopicCopy> {
    for (const { item } of this.#topics.values()) yield item;
  }

  get busy(): Iterable<TopicCopy> {
    return this.#busy;
  }

  get(name: string): TopicCopy | undefined {
    return this.#topics.get(name)?.item;
  }

  /** Returns the copy of a topic that is used now. Creates it if necessary. */
  use(name: string): TopicCopy {
    const { host, retention } = this.#node;
    let entry = this.#topics.get(name);
    if (entry === undefined) {
      retention.allocate(topicCost(name));
      entry = this.#recency.add(new TopicCopy(name, this.#node), host.now());
      this.#topics.set(name, entry);
    } else {
      this.#recency.touch(entry, host.now());
    }

    this.#busy.add(entry.item);
    return entry.item;
  }

  /**
   * A topic with subscribers on this node does not count towards `nodeBytes`. It cannot be evicted, so it would only push out the
   * messages. The limits of the connections bound the number of such topics.
   */
  setOpen(topic: TopicCopy, isOpen: boolean): void {
    if (topic.isOpen === isOpen) return;

    const { host, retention } = this.#node;
    topic.isOpen = isOpen;
    topic.usedAtMs = host.now();
    if (isOpen) retention.free(topicCost(topic.name));
    else retention.allocate(topicCost(topic.name));
  }

  markBusy(topic: TopicCopy): void {
    this.#busy.add(topic);
  }

  tick(): void {
    for (const topic of this.#busy) {
      topic.tick();
      if (topic.isIdle) this.#busy.delete(topic);
    }

    const count = Math.ceil((this.#topics.size * ticksPerTtl * tickMs) / this.#node.retention.limits.ttlMs);
    for (let checked = 0; checked < count; checked++) {
      const next = this.#cursor.next();
      if (next.done === true) this.#cursor = this.#topics.values();
      else this.#check(next.value);
    }
  }

  /** Removes the least recently used topic that nothing needs, unless it was used after `usedByMs`. Returns whether there was one. */
  evict(usedByMs: number, growing: MessageLog | undefined): boolean {
    const nowMs = this.#node.host.now();
    const limitMs = Math.min(usedByMs, nowMs - evictionAgeMs);

    for (let entry = this.#recency.oldest; entry && entry.atMs <= limitMs; entry = this.#recency.oldest) {
      const topic = entry.item;
      if (topic.isIdle && !topic.isUsed && topic.log !== growing) {
        this.#remove(entry);
        return true;
      }
      this.#recency.touch(entry, nowMs);
    }
    return false;
  }

  #check(entry: RecencyEntry<TopicCopy>): void {
    const topic = entry.item;
    topic.tick();
    if (topic.isUsed) this.#events.onInUse(topic);
    if (!topic.isIdle) this.#busy.add(topic);

    const { host, retention } = this.#node;
    if (host.now() - topic.usedAtMs > 2 * retention.limits.ttlMs) this.#remove(entry);
  }

  #remove(entry: RecencyEntry<TopicCopy>): void {
    const topic = entry.item;
    topic.close();
    this.#topics.delete(topic.name);
    this.#recency.remove(entry);
    this.#busy.delete(topic);
    this.#node.retention.free(topicCost(topic.name));
    this.#events.onRemoved(topic);
  }
}
