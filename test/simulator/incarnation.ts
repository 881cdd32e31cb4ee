import { PubSub } from "../../src/channels/delivery/pubsub.js";
import type { PubSubAdapter, PubSubEvent } from "../../src/cluster/pubsub-adapter.js";
import type { Logger } from "../../src/shared/logger.js";
import type { PresenceInstance } from "./presence/presence-instance.js";
import type { Process } from "./process.js";
import type { Scheduler } from "./scheduler.js";
import type { SimSubscriber } from "./subscriber.js";

/** The states of an incarnation, in order. A crash leads to "over". */
export type IncarnationState = "starting" | "running" | "stopping" | "over";

function tracingLogger(scheduler: Scheduler, name: string): Logger {
  const at = (level: string) => (message: string, fields?: object) => {
    scheduler.note("log", name, level, message, fields === undefined ? "" : JSON.stringify(fields));
  };
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

/** One start of a node, with the real PubSub over the engine under test. */
export class Incarnation {
  readonly name: string;
  /** Counts the starts of this node. */
  readonly number: number;
  readonly process: Process;
  readonly pubsub: PubSub;
  readonly adapter: PubSubAdapter;
  readonly logger: Logger;
  /** The presence of this node, if presence is simulated. */
  instance: PresenceInstance | undefined;
  /** Until then, other nodes may confuse it with an earlier incarnation, because its wall clock was set back. */
  excusedUntilUs = 0;
  readonly startedAtUs: number;
  state: IncarnationState = "starting";
  readonly subscribers = new Set<SimSubscriber>();
  /** Subscriptions that are not confirmed yet. */
  joining = 0;
  /** Number of published messages. */
  published = 0;
  /** Nodes that are up according to the events, with the time of their `node_up`. */
  readonly up = new Map<string, number>();

  constructor(scheduler: Scheduler, process: Process, number: number, adapter: PubSubAdapter) {
    this.name = process.name;
    this.number = number;
    this.process = process;
    this.adapter = adapter;
    this.startedAtUs = scheduler.nowUs;
    const { clock, random } = process;
    this.logger = tracingLogger(scheduler, process.name);
    this.pubsub = new PubSub(adapter, { nodeName: process.name, clock, random, logger: this.logger });
    this.pubsub.watch((event) => this.#watch(scheduler, event));
  }

  get running(): boolean {
    return this.state === "running" && this.process.alive;
  }

  /** Name and number of the incarnation. */
  get label(): string {
    return `${this.name}#${this.number}`;
  }

  #watch(scheduler: Scheduler, event: PubSubEvent): void {
    if (event.type !== "node_up" && event.type !== "node_down") return;
    scheduler.note(event.type, this.label, event.node);
    if (event.node === this.name) scheduler.fail(`${this.label}: ${event.type} of itself`);
    if (event.type === "node_up") {
      if (this.up.has(event.node)) scheduler.fail(`${this.label}: node_up of ${event.node}, which was up`);
      this.up.set(event.node, scheduler.nowUs);
    } else if (!this.up.delete(event.node)) {
      scheduler.fail(`${this.label}: node_down of ${event.node}, which was not up`);
    }
  }

  /** Checks that `nodes()` agrees with the events. */
  checkNodes(scheduler: Scheduler): void {
    const nodes = this.pubsub.nodes();
    const same = nodes.length === this.up.size && nodes.every((node) => this.up.has(node));
    if (same || this.state === "stopping" || this.state === "over") return;
    scheduler.fail(`${this.label}: nodes() lists [${nodes}], but the events report [${[...this.up.keys()]}]`);
  }
}
