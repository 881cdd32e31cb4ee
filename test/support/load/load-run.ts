import { Collector } from "../../../load/src/coordinator/collector.js";
import type { FromWorker, ToWorker } from "../../../load/src/link/messages.js";
import { parseScenario } from "../../../load/src/scenario/parse-scenario.js";
import type { LoadPlan } from "../../../load/src/scenario/plan.js";
import type { LoadScenario } from "../../../load/src/scenario/scenario.js";
import { nowUs } from "../../../load/src/wire/clock.js";
import { LoadWorker } from "../../../load/src/worker/load-worker.js";
import { until } from "../wait.js";

/** Parses a valid scenario. */
export function planOf(scenario: LoadScenario): LoadPlan {
  const plan = parseScenario(scenario);
  if (Array.isArray(plan)) throw new Error(JSON.stringify(plan));
  return plan;
}

/** The interval of the workers' reports. It is short, because tests wait for reports. */
const tickMs = 100;

/** Several workers in this process. They exchange messages without sockets. */
export class LoadHarness {
  readonly collector = new Collector(1);
  readonly #workers: LoadWorker[];
  readonly #zeroUs = nowUs();
  readonly #plan: LoadPlan;
  /** The number of deliveries that each worker still expects. */
  readonly #pending = new Map<number, number | null>();

  constructor(scenario: LoadScenario, workers = 2) {
    this.#plan = planOf(scenario);
    this.#workers = Array.from({ length: workers }, (_, worker) => {
      const order = {
        kind: "plan",
        run: "t3st",
        worker,
        workers,
        zeroUs: this.#zeroUs,
        plan: this.#plan,
      } as const;
      return new LoadWorker(order, -this.#zeroUs, (message) => this.#onMessage(worker, message), tickMs);
    });
    this.send({ kind: "ramp", atUs: this.nowUs() });
  }

  readonly nowUs = () => nowUs() - this.#zeroUs;

  /** Sends a message to all workers. */
  send(message: ToWorker): void {
    for (const worker of this.#workers) worker.handle(JSON.parse(JSON.stringify(message)));
  }

  #onMessage(from: number, message: FromWorker): void {
    if (message.kind === "tick" || message.kind === "final") this.collector.add(from, message);
    if (message.kind === "status") {
      this.collector.setStatus(from, message.status);
      this.#pending.set(from, message.pending);
    }
    if (message.kind !== "relay") return;
    this.#workers.forEach((worker, other) => {
      if (other !== from) worker.handle(JSON.parse(JSON.stringify(message)));
    });
  }

  /** Waits until all clients have joined. */
  async joined(): Promise<void> {
    await until(
      () => this.collector.status().joined === this.#plan.connections,
      "all clients have joined",
      15_000,
    );
  }

  /** Waits until `joined` clients have joined and `failed` joins have failed. */
  async settled(joined: number, failed: number): Promise<void> {
    const { collector } = this;
    const isReached = () => collector.status().joined === joined && collector.counters.joinErrors >= failed;
    await until(isReached, `${joined} clients have joined, and ${failed} joins have failed`, 15_000);
  }

  /** Publishes for the scenario's duration, and resolves when all has been sent. */
  async publish(messages: number): Promise<void> {
    this.send({ kind: "go", atUs: this.nowUs() + 20_000 });
    await until(() => this.sent >= messages, `${messages} messages are sent`, 30_000);
  }

  /** Resolves once some messages have been sent. */
  async someSent(): Promise<void> {
    await until(() => this.sent > 0, "the first messages are sent", 30_000);
  }

  /** The number of sent messages that the workers have reported. */
  get sent(): number {
    return this.collector.counters.published + this.collector.counters.unsent;
  }

  /** Waits until all messages have arrived, then checks them. */
  async finish(): Promise<void> {
    this.send({ kind: "stop" });
    const isQuiet = () => this.#workers.every((_, worker) => this.#pending.get(worker) === 0);
    await until(isQuiet, "all messages have arrived", 40_000).catch(() => {});
    this.send({ kind: "finish" });
  }

  /** Stops the workers. */
  close(): void {
    for (const worker of this.#workers) worker.close();
  }
}
