import type { Logger } from "../../shared/logger.js";
import type { DiscoveredNode, DiscoveryHost, DiscoveryStrategy } from "./strategy.js";

/** Runs the discovery strategies of a node, and combines their results. */
export class Discovery {
  readonly #strategies: ReadonlySet<DiscoveryStrategy>;
  readonly #changed: (nodes: readonly DiscoveredNode[]) => void;
  /** The last result of each strategy. A failed lookup does not change it. */
  readonly #found = new Map<DiscoveryStrategy, readonly DiscoveredNode[]>();
  readonly #failing = new Set<DiscoveryStrategy>();
  readonly #counts = { discovery_updates: 0, discovery_failures: 0 };
  #answered = Promise.resolve();
  #onAnswered = (): void => {};

  /** `changed` receives all nodes after each lookup. */
  constructor(strategies: readonly DiscoveryStrategy[], changed: (nodes: readonly DiscoveredNode[]) => void) {
    this.#strategies = new Set(strategies);
    this.#changed = changed;
  }

  /** Whether no lookup has worked yet, and some have failed. */
  get hasOnlyFailed(): boolean {
    return this.#found.size === 0 && this.#failing.size > 0;
  }

  /** Resolves when each strategy has reported a result or a failure since `start`, or at `stop`. */
  get answered(): Promise<void> {
    return this.#answered;
  }

  /** Rejects if one of the strategies cannot start. Call `stop` also then. */
  async start(environment: Omit<DiscoveryHost, "update" | "failed">): Promise<void> {
    this.#answered = new Promise((resolve) => {
      this.#onAnswered = resolve;
    });

    const { logger } = environment;
    const starts = [...this.#strategies].map((strategy) =>
      strategy.start({
        ...environment,
        update: (nodes) => this.#onUpdate(strategy, nodes, logger),
        failed: (reason) => this.#onFailure(strategy, reason, logger),
      }),
    );
    await Promise.all(starts);
  }

  #onUpdate(strategy: DiscoveryStrategy, nodes: readonly DiscoveredNode[], logger: Logger): void {
    this.#counts.discovery_updates += 1;

    const wasFailing = this.#failing.delete(strategy);
    if (wasFailing) logger.info("discovery recovered", { strategy: strategy.kind });

    this.#found.set(strategy, nodes);
    this.#changed([...this.#found.values()].flat());
    this.#noteAnswer();
  }

  #onFailure(strategy: DiscoveryStrategy, reason: string, logger: Logger): void {
    this.#counts.discovery_failures += 1;

    // Only the first failure in a row is logged.
    if (this.#failing.has(strategy)) return;
    this.#failing.add(strategy);
    logger.warn("discovery fails, known nodes are kept", {
      strategy: strategy.kind,
      reason,
      fix: "check the discovery settings and the network; until then, new nodes may not be found",
    });
    this.#noteAnswer();
  }

  #noteAnswer(): void {
    const hasAnswered = (strategy: DiscoveryStrategy) =>
      this.#found.has(strategy) || this.#failing.has(strategy);
    if ([...this.#strategies].every(hasAnswered)) this.#onAnswered();
  }

  async stop(): Promise<void> {
    this.#onAnswered();
    await Promise.all([...this.#strategies].map((strategy) => strategy.stop()));
    this.#found.clear();
    this.#failing.clear();
  }

  /** Totals, and the counters of each strategy under its kind. */
  stats(): Record<string, number> {
    const sums: Record<string, number> = { ...this.#counts };
    for (const strategy of this.#strategies) {
      for (const [name, value] of Object.entries(strategy.stats())) {
        const key = `discovery_${strategy.kind}_${name}`;
        sums[key] = (sums[key] ?? 0) + value;
      }
    }
    return sums;
  }
}
