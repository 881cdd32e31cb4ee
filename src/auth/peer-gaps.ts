import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import type { PubSubEvent } from "../cluster/pubsub-adapter.js";
import type { Cancel, Clock } from "../shared/clock.js";
import { pause } from "../shared/pause.js";
import type { GapKind, Gaps } from "./entrances.js";

const TOPIC = "phx_entrances";

/** Notices that are due within this time become one. */
const NOTICE_GAP_MS = 50;

/**
 * How long a new node listens. A worker listens longer, until any node with entrances has answered. It counts steps, because a busy node
 * reads no answers meanwhile.
 */
const LISTEN = { stepMs: 100, stepsMin: 10, stepsMax: 50 };

/** A node that is gone without a word may only have stalled. */
const LOST_MS_MAX = 60_000;

/** The names that a node remembers, and that fit into one notice. */
const OTHER_SUBJECTS = { knownMax: 10_000, toldMax: 1_000 };

interface Notice {
  readonly node: string;
  /** Undefined: the node has no entrances. */
  readonly gaps: Gaps | undefined;
  readonly wantsAnswer: boolean;
  /** Those that the node has met since its last notice. */
  readonly otherSubjects: readonly string[] | undefined;
}

/** What the entrances of other nodes cannot apply. A worker has no entrances itself, and another node may have met other tokens. */
export class PeerGaps implements Subscriber {
  readonly #pubsub: PubSub;
  readonly #clock: Clock;
  readonly #ownGaps: () => Gaps | undefined;
  /** `atMs`: when the node was last heard, or lost. Monotonic. */
  readonly #byNode = new Map<string, { readonly gaps: Gaps | undefined; atMs: number }>();
  /** The revoked names that a socket's `user` function has returned for a token with another subject. Not stored, so a deploy ends it. */
  readonly #otherSubjects = new Set<string>();
  readonly #untold = new Set<string>();
  #state: "idle" | "started" | "stopped" = "idle";
  /** Monotonic. */
  #askedAtMs = Number.POSITIVE_INFINITY;
  #heard: Promise<void> | undefined = undefined;
  #due: { wantsAnswer: boolean; readonly cancel: Cancel } | undefined = undefined;
  #unwatch: Cancel | undefined = undefined;

  constructor(pubsub: PubSub, clock: Clock, ownGaps: () => Gaps | undefined) {
    this.#pubsub = pubsub;
    this.#clock = clock;
    this.#ownGaps = ownGaps;
  }

  /** A second call has no effect. */
  start(): void {
    if (this.#state !== "idle" || this.#pubsub.engine === "local") return;
    this.#state = "started";

    this.#unwatch = this.#pubsub.watch((event) => this.#follow(event));
    void Promise.resolve(this.#pubsub.subscribe(TOPIC, this)).then(() => {
      this.#askedAtMs = this.#clock.monotonic();
      this.#send(true);
    });
  }

  stop(): void {
    this.#state = "stopped";
    this.#unwatch?.();
    this.#due?.cancel();
    this.#pubsub.unsubscribe(TOPIC, this);
  }

  /** Resolves when the other nodes have had time to answer this one's start. Call `start` first. */
  heard(): Promise<void> {
    this.#heard ??= this.#listen();
    return this.#heard;
  }

  async #listen(): Promise<void> {
    if (this.#state !== "started") return;

    const pastSteps = Math.max(this.#clock.monotonic() - this.#askedAtMs, 0) / LISTEN.stepMs;

    for (let step = pastSteps; step < LISTEN.stepsMax; step++) {
      if (step >= LISTEN.stepsMin && (this.knowsEntrances || this.#pubsub.nodes().length === 0)) return;
      await pause(this.#clock, LISTEN.stepMs);
    }
  }

  /** Whether this node has entrances, or has heard of another node's. */
  get knowsEntrances(): boolean {
    return this.#ownGaps() !== undefined || [...this.#byNode.values()].some(({ gaps }) => gaps !== undefined);
  }

  /** The cause and the fix, if a node that is running or was just lost has such a gap. */
  find(kind: GapKind): string | undefined {
    this.#forgetLost();
    for (const [node, { gaps }] of this.#byNode)
      if (gaps?.[kind] !== undefined) return `on ${node}, ${gaps[kind]}`;
    return undefined;
  }

  /** Tells the other nodes of this one's gaps. */
  tell(wantsAnswer = false): void {
    if (this.#state !== "started") return;

    this.#due ??= { wantsAnswer, cancel: this.#clock.after(NOTICE_GAP_MS, this.#sendDue) };
    this.#due.wantsAnswer ||= wantsAnswer;
  }

  hasOtherSubject(user: string): boolean {
    return this.#otherSubjects.has(user);
  }

  tellOtherSubject(user: string): void {
    this.#addOtherSubject(user);
    if (this.#state === "started") this.#untold.add(user);
    this.tell();
  }

  #addOtherSubject(user: string): void {
    this.#otherSubjects.add(user);

    const [oldest = ""] = this.#otherSubjects;
    if (this.#otherSubjects.size > OTHER_SUBJECTS.knownMax) this.#otherSubjects.delete(oldest);
  }

  receive({ payload }: { readonly payload: unknown }): void {
    // Only nodes can publish on this topic.
    const { node, gaps, wantsAnswer, otherSubjects = [] } = payload as Notice;
    for (const user of otherSubjects) this.#addOtherSubject(user);
    this.#byNode.set(node, { gaps, atMs: this.#clock.monotonic() });
    if (wantsAnswer) this.tell();
  }

  #follow(event: PubSubEvent): void {
    if (event.type === "engine_up" || event.type === "node_up") this.tell(true);
    if (event.type !== "node_down") return;

    const known = this.#byNode.get(event.node);
    if (event.reason === "left") this.#byNode.delete(event.node);
    else if (known !== undefined) known.atMs = this.#clock.monotonic();
    this.#forgetLost();
  }

  #forgetLost(): void {
    // A node that is cut off can't tell who is running.
    if (!this.#pubsub.healthy) return;

    const nodes = new Set(this.#pubsub.nodes());
    const recentMs = this.#clock.monotonic() - LOST_MS_MAX;
    for (const [node, { atMs }] of this.#byNode)
      if (!nodes.has(node) && atMs < recentMs) this.#byNode.delete(node);
  }

  readonly #sendDue = (): void => {
    this.#send(this.#due?.wantsAnswer === true);
    this.#due = undefined;
  };

  #send(wantsAnswer: boolean): void {
    if (this.#state !== "started") return;

    const untold = [...this.#untold];
    this.#untold.clear();

    do {
      const otherSubjects = untold.length > 0 ? untold.splice(0, OTHER_SUBJECTS.toldMax) : undefined;
      const notice: Notice = {
        node: this.#pubsub.nodeName,
        gaps: this.#ownGaps(),
        wantsAnswer,
        otherSubjects,
      };
      this.#pubsub.sendToOthers(TOPIC, "gaps", notice);
    } while (untold.length > 0);
  }
}
