import type { Cancel, Clock } from "../../contracts/clock.js";
import type { StoreHistoryHost } from "../../contracts/store.js";

/** A starting node asks here whether there are old nodes. A node that knows of none answers. Each message is one byte. */
const CHANNEL = "old-nodes";
const QUESTION = 1;
const THERE_ARE_NONE = 2;

/** Finds the nodes whose history is not in a store. */
export interface OldNodes {
  /** Calls `onHeard` for each status of another node. */
  watch(onHeard: (node: string, hasStore: boolean) => void): Cancel;
  connectedNodes(): readonly string[];
  /** Running nodes answer the start of this one within this time, unless they are busy. */
  readonly answerMs: number;
  /** A node that has not answered is heard within this time. */
  readonly heardWithinMs: number;
}

export interface SearchContext {
  readonly clock: Clock;
  readonly oldNodes: OldNodes;
  readonly notices: Pick<StoreHistoryHost, "publish" | "subscribe">;
}

export interface SearchListener {
  onOldNode(): void;
  hasOldNodes(): boolean;
}

/**
 * Finds out, when a node starts, whether its cluster has nodes without a store. Afterwards it goes on reporting them.
 *
 * Usually a running node with a store answers at once. If none does, this may be the deploy that adds the store, so the node waits for
 * the statuses of the others.
 */
export class OldNodeSearch {
  /** Resolves when this node knows whether there are old nodes. It takes long only if a connected node stays silent. */
  readonly done: Promise<void>;

  readonly #context: SearchContext;
  readonly #listener: SearchListener;
  #stage: "waiting for answers" | "waiting for silent nodes" | "done" = "waiting for answers";
  readonly #nodesWithStore = new Set<string>();
  #resolve = (): void => {};
  readonly #cancels: Cancel[] = [];

  constructor(context: SearchContext, listener: SearchListener) {
    this.#context = context;
    this.#listener = listener;
    this.done = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  get hasWaitedForAnswers(): boolean {
    return this.#stage !== "waiting for answers";
  }

  /** Call it as soon as the engine has started, so that it hears how the other nodes answer. */
  async start(): Promise<void> {
    this.#watchStatuses();

    const { notices } = this.#context;
    const subscription = notices.subscribe(CHANNEL, ([message]) => this.#onMessage(message));
    this.#cancels.push(subscription.end);

    await subscription.ready;
    if (this.#stage !== "done") notices.publish(CHANNEL, Uint8Array.of(QUESTION));
  }

  stop(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#end();
  }

  #onMessage(message: number | undefined): void {
    if (message === THERE_ARE_NONE) this.#end();

    const knowsOfNone = this.#stage === "done" && !this.#listener.hasOldNodes();
    if (message === QUESTION && knowsOfNone)
      this.#context.notices.publish(CHANNEL, Uint8Array.of(THERE_ARE_NONE));
  }

  #watchStatuses(): void {
    const { clock, oldNodes } = this.#context;

    const onHeard = (node: string, hasStore: boolean): void => {
      if (!hasStore) {
        this.#listener.onOldNode();
        this.#end();
      } else if (this.#stage !== "done") {
        this.#nodesWithStore.add(node);
        this.#endIfAllHeard();
      }
    };
    const onAnswerTime = (): void => {
      if (this.#stage === "done") return;

      this.#stage = "waiting for silent nodes";
      this.#endIfAllHeard();
    };

    this.#cancels.push(
      oldNodes.watch(onHeard),
      clock.after(oldNodes.answerMs, onAnswerTime),
      clock.after(oldNodes.heardWithinMs, () => this.#end()),
    );
  }

  #endIfAllHeard(): void {
    if (this.#stage !== "waiting for silent nodes") return;

    if (this.#context.oldNodes.connectedNodes().every((node) => this.#nodesWithStore.has(node))) this.#end();
  }

  #end(): void {
    this.#stage = "done";
    this.#resolve();
  }
}
