import { Broadcast } from "../../../src/channels/delivery/broadcast.js";
import { parseMessage } from "../../../src/presence/state/message.js";
import { nameOf, type ReplicaId } from "../../../src/presence/state/replica-id.js";
import { PRESENCE_PREFIX } from "../../../src/presence/tracker.js";

/** What a node has received from another tracker. */
export interface RemoteTracker {
  readonly id: ReplicaId;
  readonly name: string;
  /** All refs of its presences begin with it. */
  readonly refPrefix: string;
  lastUs: number;
  /** When it announced its shutdown. */
  leftUs: number | undefined;
}

/** Whether a topic is used by trackers only. */
export function isTrackerTopic(topic: string): boolean {
  return topic.startsWith(PRESENCE_PREFIX);
}

/** Records when a node received messages from other trackers. */
export class ReceivedMessages {
  readonly #trackers = new Map<ReplicaId, RemoteTracker>();
  /** When the engine reported `node_down`. */
  readonly #lostUs = new Map<string, number>();

  /** Records a message of another tracker. */
  message(topic: string, data: Uint8Array, nowUs: number): void {
    const message = parseMessage(Broadcast.decode(topic, data)?.payload);
    if (message === undefined) return;
    const { from, type } = message;
    const known = this.#trackers.get(from);
    const refPrefix = from.slice(from.indexOf("-") + 1, from.indexOf("@"));
    const tracker = known ?? { id: from, name: nameOf(from), refPrefix, lastUs: nowUs, leftUs: undefined };
    if (known === undefined) this.#trackers.set(from, tracker);
    if (type === "shutdown") tracker.leftUs ??= nowUs;
    else tracker.lastUs = nowUs;
  }

  lost(name: string, nowUs: number): void {
    this.#lostUs.set(name, nowUs);
  }

  /** Since when a tracker has been silent after `node_down`. Undefined if a message has arrived since. */
  lostSinceUs({ name, lastUs }: RemoteTracker): number | undefined {
    const lostUs = this.#lostUs.get(name);
    return lostUs !== undefined && lostUs >= lastUs ? lostUs : undefined;
  }

  all(): IterableIterator<RemoteTracker> {
    return this.#trackers.values();
  }
}
