import type { Cancel, Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { HandoverMark } from "./store.js";

/** How often a node sets the mark again, which expires after a day. */
const RENEW_MS = 6 * 3_600_000;
/** The pause after a failed write of the mark. */
const RETRY_MS = 60_000;

/** Finds the nodes whose history is not in a store. */
export interface OldNodes {
  /** Calls `onHeard` for each status of such a node. */
  watch(onHeard: () => void): Cancel;
  /** Makes quiet nodes send their status. */
  ask(): Promise<void>;
  /** A running node is heard within this time. */
  readonly heardWithinMs: number;
}

export interface SearchContext {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly oldNodes: OldNodes;
}

export interface SearchListener {
  onOldNode(): void;
  hasOldNodes(): boolean;
}

/**
 * Finds out, when a node starts, whether its cluster has nodes without a store. Afterwards it goes on reporting them.
 *
 * Usually the mark in the store says that there are none. Without it, this may be the deploy that adds the store, so the node waits for
 * the statuses of the others.
 */
export class OldNodeSearch {
  /** Resolves when this node knows whether there are old nodes. */
  readonly done: Promise<void>;

  readonly #mark: HandoverMark | undefined;
  readonly #context: SearchContext;
  readonly #listener: SearchListener;
  #stage: "searching" | "done" | "stopped" = "searching";
  #resolve = (): void => {};
  readonly #cancels: Cancel[] = [];
  /** The last write of the mark. Each one waits for the one before. */
  #writing = Promise.resolve();
  #cancelWrite: Cancel = () => {};

  constructor(mark: HandoverMark | undefined, context: SearchContext, listener: SearchListener) {
    this.#mark = mark;
    this.#context = context;
    this.#listener = listener;
    this.done = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  get isDone(): boolean {
    return this.#stage !== "searching";
  }

  /** Call it as soon as the engine has started, so that it hears how the other nodes answer. */
  start(): void {
    const { clock, oldNodes } = this.#context;
    const onHeard = (): void => {
      this.#listener.onOldNode();
      this.#end();
    };

    this.#cancels.push(
      oldNodes.watch(onHeard),
      clock.after(oldNodes.heardWithinMs, () => this.#end()),
    );
    this.#search().catch((cause: unknown) => this.#warn("other nodes not asked for their status", cause));
  }

  /** Call it when the result of `hasOldNodes` has changed. */
  updateMark(): void {
    if (this.#stage === "done") this.#writing = this.#writing.then(() => this.#writeMark());
  }

  stop(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#cancelWrite();
    this.#stage = "stopped";
    this.#resolve();
  }

  async #search(): Promise<void> {
    const isMarked = await this.#mark
      ?.isSet()
      .catch((cause: unknown) => this.#warn("handover mark not read", cause));
    if (isMarked) this.#end();
    if (this.isDone) return;

    const { logger, oldNodes } = this.#context;
    logger.info("listening for nodes without a store", { seconds: oldNodes.heardWithinMs / 1_000 });
    await oldNodes.ask();
  }

  #end(): void {
    if (this.isDone) return;

    this.#stage = "done";
    this.#resolve();
    this.updateMark();
  }

  /** Never rejects. */
  async #writeMark(): Promise<void> {
    if (this.#mark === undefined || this.#stage !== "done") return;
    this.#cancelWrite();

    let nextInMs = RENEW_MS;
    try {
      await (this.#listener.hasOldNodes() ? this.#mark.clear() : this.#mark.set());
    } catch (cause) {
      this.#warn("handover mark not written", cause);
      nextInMs = RETRY_MS;
    }

    if (this.#stage === "done")
      this.#cancelWrite = this.#context.clock.after(nextInMs, () => this.updateMark());
  }

  /** A stop closes the store, so its requests are expected to fail then. */
  #warn(message: string, cause: unknown): void {
    if (this.#stage !== "stopped") this.#context.logger.warn(message, { error: String(cause) });
  }
}
