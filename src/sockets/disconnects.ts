import { setImmediate } from "node:timers";
import type { Broadcast } from "../channels/delivery/broadcast.js";
import type { DisconnectWatcher, PubSub, Subscriber } from "../channels/delivery/pubsub.js";

/** Every node with socket ids hears all disconnects here. */
const TOPIC = "phx_disconnects";

/** When an id was last disconnected. Times are those of `#lastTime`. */
interface Latest {
  readonly time: number;
  /** The watch whose `connect` has sent it. */
  readonly sender: number | undefined;
  /** The time of the last one from another sender. */
  readonly otherTime: number;
}

/**
 * Remembers disconnects for the clients that can't hear them yet. A connection hears them in the topic of its id, but only `connect` tells
 * the id, and it may have read the user's rights before the application changed them.
 */
export class Disconnects implements DisconnectWatcher, Subscriber {
  readonly #pubsub: PubSub;
  /** Counts watches and disconnects. A watch is named by the time at which it began. */
  #lastTime = 0;
  /** Both have the oldest first. */
  readonly #watches = new Set<number>();
  readonly #latestById = new Map<string, Latest>();
  /** The watch whose `connect` is on the stack. */
  #sender: number | undefined = undefined;

  constructor(pubsub: PubSub) {
    this.#pubsub = pubsub;
  }

  /** For a node whose sockets have ids. */
  async start(): Promise<void> {
    await this.#pubsub.subscribe(TOPIC, this);
  }

  announce(id: string): void {
    this.#pubsub.sendToOthers(TOPIC, "sent", { id });
  }

  receive({ payload }: Broadcast): void {
    // Only nodes can publish on this topic.
    this.note((payload as { readonly id: string }).id);
  }

  note(id: string): void {
    if (this.#watches.size === 0) return;

    const sender = this.#sender;
    const otherTime = this.#timeOf(id, sender);
    this.#latestById.delete(id);
    this.#latestById.set(id, { time: ++this.#lastTime, sender, otherTime });
  }

  /** Remembers all disconnects from now on. The caller MUST pass the result to `unwatch`. */
  watch(): number {
    this.#watches.add(++this.#lastTime);
    return this.#lastTime;
  }

  /**
   * Calls `connect`, which may close the user's older connections. What it sends before its first `await` doesn't count for this watch.
   * Later, nothing tells its disconnects from others: an async context also passes to other callers' work, as in a queue.
   */
  callAs<Result>(watch: number | undefined, connect: () => Result): Result {
    this.#sender = watch;
    try {
      return connect();
    } finally {
      this.#sender = undefined;
    }
  }

  /** Whether the id was disconnected since the watch began. */
  has(id: string, watch: number): boolean {
    return this.#timeOf(id, watch) > watch;
  }

  /** When another sender than this one last disconnected the id, or 0. */
  #timeOf(id: string, except: number | undefined): number {
    const latest = this.#latestById.get(id);
    if (latest === undefined) return 0;

    return latest.sender === except ? latest.otherTime : latest.time;
  }

  /** A closure of the caller would keep its handshake in memory until then. */
  unwatchAfterTurn(watch: number): void {
    setImmediate(() => this.unwatch(watch));
  }

  unwatch(watch: number): void {
    this.#watches.delete(watch);
    if (this.#latestById.size === 0) return;

    const [oldest = Number.POSITIVE_INFINITY] = this.#watches;
    for (const [id, { time }] of this.#latestById) {
      if (time > oldest) return;
      this.#latestById.delete(id);
    }
  }
}
