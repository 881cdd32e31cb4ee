import { setTimeout as pause } from "node:timers/promises";
import type { Address } from "../../cluster/network.js";
import { probe } from "../../system/probe.js";
import { failedChecksMax } from "../balancer/balancer.js";

/** The interval of the checks, and the time for an answer. */
const checkMs = 1_000;

/** If no other node answers either, the whole machine may be stalled. Then a node gets this many checks. */
const failedChecksAloneMax = 30;

export interface WatchdogEvents {
  othersServe(): boolean;
  /** The process must be killed. Its clients notice that it hangs only when it ends. */
  onHung(): void;
}

/** Watches the health port of one process, which stops answering when the process is frozen, or its event loop has been blocked for 30 s. */
export class Watchdog {
  #failures = 0;
  #isStopped = false;

  constructor(address: Address, events: WatchdogEvents) {
    void this.#watch(address, events);
  }

  get isAnswering(): boolean {
    return this.#failures === 0;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #watch(address: Address, events: WatchdogEvents): Promise<void> {
    while (!this.#isStopped) {
      const [answer] = await Promise.all([
        probe(address, "/ready", checkMs),
        pause(checkMs, 0, { ref: false }),
      ]);
      // A shortage is a problem of this process. A refusal means that the node has closed the port, and stops.
      if (answer !== "shortage") this.#failures = answer === "failed" ? this.#failures + 1 : 0;

      const failuresMax = events.othersServe() ? failedChecksMax : failedChecksAloneMax;
      if (this.#failures >= failuresMax && !this.#isStopped) return events.onHung();
    }
  }
}
