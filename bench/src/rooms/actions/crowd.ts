import { Client } from "./client.js";
import { repeatableRandom, WORD_PERIOD_MS } from "./model.js";
import type { Server } from "./server.js";
import { topicsOf, type Workload } from "./workloads.js";

/** The clients of one workload on one server. */
export class Crowd {
  readonly server: Server;
  readonly workload: Workload;
  /** The actions that the server has confirmed so far. */
  accepted = 0;

  readonly #clients: Client[] = [];
  readonly #below = repeatableRandom();

  constructor(server: Server, workload: Workload) {
    this.server = server;
    this.workload = workload;
  }

  /** The clients of each room are spread evenly over the nodes. */
  async join(): Promise<void> {
    const ports = this.server.ports();

    for (const topic of topicsOf(this.workload)) {
      for (let seat = 0; seat < this.workload.clientsPerRoom; seat++) {
        const port = ports[this.#clients.length % ports.length];
        if (port === undefined) throw new Error("no node runs");

        this.#clients.push(await Client.join(port, topic));
      }
    }
  }

  /** Begins actions for `durationMs`, and resolves when all of them are confirmed. */
  async act(durationMs: number): Promise<void> {
    const { kind, underWay } = this.workload;
    const endsAtMs = performance.now() + durationMs;

    const work = this.#clients.flatMap((client) =>
      kind === "text"
        ? [this.#stream(client, Math.ceil(durationMs / WORD_PERIOD_MS))]
        : Array.from({ length: underWay }, () => this.#pushUntil(client, endsAtMs)),
    );
    await Promise.all(work);
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  /** Throws unless the rooms have counted exactly the accepted actions. */
  async requireCounted(): Promise<void> {
    const counted = await this.server.count(topicsOf(this.workload));
    if (counted === this.accepted) return;

    throw new Error(
      `${this.workload.title}: ${this.accepted} actions were accepted, but ${counted} are stored`,
    );
  }

  async #pushUntil(client: Client, endsAtMs: number): Promise<void> {
    const { items } = this.workload;

    while (performance.now() < endsAtMs) {
      await client.push("act", items === 0 ? {} : { id: this.#below(items), x: this.#below(1_000) });
      this.accepted++;
    }
  }

  /** Each word counts as an action. */
  async #stream(client: Client, words: number): Promise<void> {
    await Promise.all([client.next("streamed"), client.push("stream", { words })]);
    this.accepted += words;
  }
}
