import { once } from "node:events";
import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import type { Cancel, Clock } from "../shared/clock.js";
import { pause } from "../shared/pause.js";
import { settlesWithin } from "../shared/settles-within.js";
import type { GapKind, Gaps } from "./entrances.js";

const TOPIC = "phx_entrances";

/** Questions that arrive within this time share one answer. */
const ANSWER_GAP_MS = 50;

/** The longest wait for the subscription, which may be behind a backlog of revocations. */
const SUBSCRIBE_MS_MAX = 5_000;

/** How long a new node gives the others to answer. It counts steps, because a busy node reads no answers meanwhile. */
const LISTEN = { steps: 10, stepMs: 100 };

/** A broker lists a node only at its next announcement. */
const UNLISTED_MS_MAX = 5_000;

interface Notice {
  readonly node: string;
  readonly gaps: Gaps;
  readonly wantsAnswer: boolean;
}

/** What the entrances of other nodes cannot apply. A worker has no entrances itself, and another node may have met other tokens. */
export class PeerGaps implements Subscriber {
  readonly #pubsub: PubSub;
  readonly #clock: Clock;
  readonly #ownGaps: () => Gaps;
  /** Only nodes that have gaps. Times are monotonic. */
  readonly #byNode = new Map<string, { readonly gaps: Gaps; readonly atMs: number }>();
  readonly #stopped = new AbortController();
  /** Undefined before the start. */
  #asked: Promise<unknown> | undefined = undefined;
  /** Monotonic. */
  #askedAtMs = Number.POSITIVE_INFINITY;
  #heard: Promise<void> | undefined = undefined;
  #unwatch: Cancel | undefined = undefined;
  #cancelAnswer: Cancel | undefined = undefined;

  constructor(pubsub: PubSub, clock: Clock, ownGaps: () => Gaps) {
    this.#pubsub = pubsub;
    this.#clock = clock;
    this.#ownGaps = ownGaps;
  }

  /** A second call has no effect. */
  start(): void {
    if (this.#asked !== undefined || this.#pubsub.engine === "local" || this.#stopped.signal.aborted) return;

    this.#unwatch = this.#pubsub.watch((event) => {
      if (event.type === "engine_up") this.#send(true);
      if (event.type === "node_up") this.tell();
    });
    this.#asked = Promise.resolve(this.#pubsub.subscribe(TOPIC, this)).then(() => {
      this.#askedAtMs = this.#clock.monotonic();
      this.#send(true);
    });
  }

  /** Resolves when the other nodes have had time to answer this one's start, or at the stop. */
  heard(): Promise<void> {
    this.start();
    this.#heard ??= this.#listen();
    return this.#heard;
  }

  async #listen(): Promise<void> {
    const clock = this.#clock;
    const { signal } = this.#stopped;
    if (this.#asked === undefined) return;

    const pastSteps = Math.max(clock.monotonic() - this.#askedAtMs, 0) / LISTEN.stepMs;
    await settlesWithin(clock, SUBSCRIBE_MS_MAX, Promise.race([this.#asked, once(signal, "abort")]));
    for (let step = pastSteps; step < LISTEN.steps; step++) await pause(clock, LISTEN.stepMs, signal);
  }

  stop(): void {
    this.#stopped.abort();
    this.#unwatch?.();
    this.#cancelAnswer?.();
    this.#pubsub.unsubscribe(TOPIC, this);
  }

  /** Tells the other nodes of this one's gaps, if it has any. */
  tell(): void {
    if (this.#asked === undefined || this.#stopped.signal.aborted || !hasAny(this.#ownGaps())) return;

    this.#cancelAnswer ??= this.#clock.after(ANSWER_GAP_MS, () => {
      this.#cancelAnswer = undefined;
      this.#send(false);
    });
  }

  receive({ payload }: { readonly payload: unknown }): void {
    // Only nodes can publish on this topic.
    const { node, gaps, wantsAnswer } = payload as Notice;
    this.#forgetGone();

    if (hasAny(gaps)) this.#byNode.set(node, { gaps, atMs: this.#clock.monotonic() });
    else this.#byNode.delete(node);
    if (wantsAnswer) this.tell();
  }

  /** The cause and the fix, if a running node has such a gap. */
  find(kind: GapKind): string | undefined {
    this.#forgetGone();
    return [...this.#byNode.values()].find(({ gaps }) => gaps[kind] !== undefined)?.gaps[kind];
  }

  #forgetGone(): void {
    // A node that is cut off can't tell who is running.
    if (this.#byNode.size === 0 || !this.#pubsub.healthy) return;

    const nodes = new Set(this.#pubsub.nodes());
    const recentMs = this.#clock.monotonic() - UNLISTED_MS_MAX;
    for (const [node, { atMs }] of this.#byNode)
      if (!nodes.has(node) && atMs < recentMs) this.#byNode.delete(node);
  }

  #send(wantsAnswer: boolean): void {
    if (this.#stopped.signal.aborted) return;

    const notice: Notice = { node: this.#pubsub.nodeName, gaps: this.#ownGaps(), wantsAnswer };
    this.#pubsub.sendToOthers(TOPIC, "gaps", notice);
  }
}

function hasAny(gaps: Gaps): boolean {
  return Object.values(gaps).some((reason) => reason !== undefined);
}
