import { setTimeout as pause } from "node:timers/promises";
import { BenchProcess } from "../../process.js";
import { sum } from "../../stats.js";
import type { CarrierName } from "./carriers.js";
import type { Arrivals } from "./node.js";

/** A flood has at most `window` messages of a sender under way. */
const FLOOD = { burst: 500, window: 5_000 };

/** Neither API tells when a listener begins to hear other nodes. */
const LISTEN_MS = 300;

interface Setup {
  readonly carrier: CarrierName;
  readonly url: string;
  readonly size: number;
  readonly direction: "first to others" | "all to all";
}

/** Counts are sums over all receivers. Latencies are those of the slowest one. */
export interface Delivery extends Arrivals {
  readonly lost: number;
}

/** Starts nodes, and ends them after `run`. */
export async function withTraffic<T>(
  { carrier, url, size, direction }: Setup,
  run: (traffic: Traffic) => Promise<T>,
): Promise<T> {
  const nodes = Array.from({ length: size }, () => new BenchProcess("./cluster/postgres/node.js"));
  const senders = direction === "all to all" ? nodes : nodes.slice(0, 1);
  const receivers = direction === "all to all" ? nodes : nodes.slice(1);

  try {
    for (const node of nodes) await node.ask({ ask: "start", carrier, url });
    await askAll(receivers, { ask: "listen" });
    await pause(LISTEN_MS);

    return await run(new Traffic(senders, receivers));
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

function askAll<T>(nodes: Iterable<BenchProcess>, request: object): Promise<T[]> {
  return Promise.all([...nodes].map((node) => node.ask<T>(request)));
}

/** Makes nodes send messages. Call `report` after each `pace` or `flood`. */
export class Traffic {
  readonly #senders: readonly BenchProcess[];
  readonly #receivers: readonly BenchProcess[];
  /** By each sender, since the last report. */
  #sent = 0;

  constructor(senders: readonly BenchProcess[], receivers: readonly BenchProcess[]) {
    this.#senders = senders;
    this.#receivers = receivers;
  }

  /** Sends at a rate that the senders share, and waits for the messages. */
  async pace(totalPerSecond: number, durationMs: number): Promise<void> {
    const perSecond = totalPerSecond / this.#senders.length;
    const count = Math.ceil((perSecond * durationMs) / 1_000);

    await askAll(this.#senders, { ask: "paced", perSecond, count });
    this.#sent += count;
    await this.#waitFor(this.#sent);
  }

  /** Sends as fast as messages arrive. Resolves with the seconds until the last one has. */
  async flood(durationMs: number): Promise<number> {
    const startMs = performance.now();

    while (performance.now() < startMs + durationMs) {
      await askAll(this.#senders, { ask: "burst", count: FLOOD.burst });
      this.#sent += FLOOD.burst;
      await this.#waitFor(this.#sent + FLOOD.burst - FLOOD.window);
    }

    await this.#waitFor(this.#sent);
    return (performance.now() - startMs) / 1_000;
  }

  async report(): Promise<Delivery> {
    const all = await askAll<Arrivals>(this.#receivers, { ask: "report" });
    if (all.some(({ count }) => count === 0)) throw new Error("a node has received no message");

    const count = sum(all.map((one) => one.count));
    const expected = this.#sent * sum(this.#receivers.map((node) => this.#sendersTo(node)));
    this.#sent = 0;

    return {
      count,
      lost: expected - count,
      outOfOrder: sum(all.map((one) => one.outOfOrder)),
      p50Ms: Math.max(...all.map((one) => one.p50Ms)),
      p99Ms: Math.max(...all.map((one) => one.p99Ms)),
    };
  }

  /** CPU time of all nodes so far, in seconds. */
  async cpuS(): Promise<number> {
    return sum(await askAll<number>(new Set([...this.#senders, ...this.#receivers]), { ask: "cpu" }));
  }

  #sendersTo(receiver: BenchProcess): number {
    return this.#senders.filter((sender) => sender !== receiver).length;
  }

  async #waitFor(countOfEach: number): Promise<void> {
    await Promise.all(
      this.#receivers.map((node) => node.ask({ ask: "wait", count: countOfEach * this.#sendersTo(node) })),
    );
  }
}
