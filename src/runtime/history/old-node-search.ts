import type { Cancel, Clock } from "../../contracts/clock.js";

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

/** Finds out, when a node starts, whether its cluster has nodes without a store. Afterwards it goes on reporting them. */
export class OldNodeSearch {
  /** Resolves when this node knows whether there are old nodes. It takes long only if a connected node stays silent. */
  readonly done: Promise<void>;

  readonly #nodes: OldNodes;
  readonly #clock: Clock;
  #stage: "waiting for answers" | "waiting for silent nodes" | "done" = "waiting for answers";
  readonly #nodesWithStore = new Set<string>();
  #resolve = (): void => {};
  readonly #cancels: Cancel[] = [];

  constructor(nodes: OldNodes, clock: Clock) {
    this.#nodes = nodes;
    this.#clock = clock;
    this.done = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  get hasWaitedForAnswers(): boolean {
    return this.#stage !== "waiting for answers";
  }

  /** Call it as soon as the engine has started, so that it hears how the other nodes answer. */
  start(onOldNode: () => void): void {
    const onHeard = (node: string, hasStore: boolean): void => {
      if (!hasStore) {
        onOldNode();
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
      this.#nodes.watch(onHeard),
      this.#clock.after(this.#nodes.answerMs, onAnswerTime),
      this.#clock.after(this.#nodes.heardWithinMs, () => this.#end()),
    );
  }

  stop(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#end();
  }

  #endIfAllHeard(): void {
    if (this.#stage !== "waiting for silent nodes") return;

    if (this.#nodes.connectedNodes().every((node) => this.#nodesWithStore.has(node))) this.#end();
  }

  #end(): void {
    this.#stage = "done";
    this.#resolve();
  }
}
