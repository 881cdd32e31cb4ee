import type { Cancel, Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { HandoverMark } from "./store.js";

/** How often a node sets the migration flag again, which expires after a day. */
const RENEW_MS = 6 * 3_600_000;
/** The pause after a failed write of the flag. */
const RETRY_MS = 60_000;

/** Finds the nodes whose history is not in a store. */
export interface StorelessNodes {
  /** Calls `onHeard` for each status of such a node. */
  watch(onHeard: () => void): Cancel;
  /** Makes quiet nodes send their status. */
  ask(): Promise<void>;
  /** The longest that it takes to hear a running node. */
  readonly heardWithinMs: number;
}

export interface SearchContext {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly storelessNodes: StorelessNodes;
}

export interface SearchListener {
  onStorelessNode(): void;
  hasStorelessNodes(): boolean;
}

/**
 * Finds out, when a node starts, whether its cluster has nodes without a store. Afterwards it goes on reporting them.
 *
 * Usually the migration flag in the store says that there are none. Without it, this may be the deploy that adds the store, so the node
 * waits for the statuses of the others.
 */
export class StorelessNodeSearch {
  /** Resolves when this node knows whether there are nodes without a store. */
  readonly done: Promise<void>;

  readonly #flag: HandoverMark | undefined;
  readonly #context: SearchContext;
  readonly #listener: SearchListener;
  #stage: "searching" | "done" | "stopped" = "searching";
  #resolve = (): void => {};
  readonly #cancels: Cancel[] = [];
  /** The last write of the flag. Each one waits for the one before. */
  #writing = Promise.resolve();
  #cancelWrite: Cancel = () => {};

  constructor(flag: HandoverMark | undefined, context: SearchContext, listener: SearchListener) {
    this.#flag = flag;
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
    const { clock, storelessNodes } = this.#context;
    const onHeard = (): void => {
      this.#listener.onStorelessNode();
      this.#end();
    };

    this.#cancels.push(
      storelessNodes.watch(onHeard),
      clock.after(storelessNodes.heardWithinMs, () => this.#end()),
    );
    this.#search().catch((cause: unknown) => this.#warn("other nodes not asked for their status", cause));
  }

  /** Call it when the result of `hasStorelessNodes` has changed. */
  updateFlag(): void {
    if (this.#stage === "done") this.#writing = this.#writing.then(() => this.#writeFlag());
  }

  stop(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#cancelWrite();
    this.#stage = "stopped";
    this.#resolve();
  }

  async #search(): Promise<void> {
    const isFlagSet = await this.#flag
      ?.isSet()
      .catch((cause: unknown) => this.#warn("handover mark not read", cause));
    if (isFlagSet) this.#end();
    if (this.isDone) return;

    const { logger, storelessNodes } = this.#context;
    logger.info("listening for nodes without a store", { seconds: storelessNodes.heardWithinMs / 1_000 });
    await storelessNodes.ask();
  }

  #end(): void {
    if (this.isDone) return;

    this.#stage = "done";
    this.#resolve();
    this.updateFlag();
  }

  /** Never rejects. */
  async #writeFlag(): Promise<void> {
    if (this.#flag === undefined || this.#stage !== "done") return;
    this.#cancelWrite();

    let nextInMs = RENEW_MS;
    try {
      await (this.#listener.hasStorelessNodes() ? this.#flag.clear() : this.#flag.set());
    } catch (cause) {
      this.#warn("handover mark not written", cause);
      nextInMs = RETRY_MS;
    }

    if (this.#stage === "done")
      this.#cancelWrite = this.#context.clock.after(nextInMs, () => this.updateFlag());
  }

  /** A stop closes the store, so its requests are expected to fail then. */
  #warn(message: string, cause: unknown): void {
    if (this.#stage !== "stopped") this.#context.logger.warn(message, { error: String(cause) });
  }
}
