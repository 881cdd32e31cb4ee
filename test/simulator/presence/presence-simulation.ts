import { NodePresence, type PresenceContext } from "../../../src/presence/node-presence.js";
import type { PresenceSettings } from "../../../src/presence/settings.js";
import { Prng } from "../../support/prng.js";
import type { FaultHistory } from "../fault-history.js";
import type { Incarnation } from "../incarnation.js";
import type { Scheduler } from "../scheduler.js";
import { ConsistencyCheck } from "./consistency-check.js";
import { type PresenceCounts, PresenceModel } from "./model.js";
import {
  drawPresencePlan,
  type PresenceBounds,
  type PresencePlan,
  presenceBounds,
  settingsOf,
} from "./plan.js";
import { PresenceInstance } from "./presence-instance.js";
import { ShutdownCheck } from "./shutdown-check.js";
import { PresenceUsers } from "./users.js";
import { fetchedField } from "./view.js";

/** Virtual time between two checks of all nodes. */
const checkEveryUs = 250_000;

/** Creates the presence of a node. Tests use it to inject faults. */
export type CreatePresence = (settings: PresenceSettings, context: PresenceContext) => NodePresence;

/** Options of a {@link PresenceSimulation}. */
export interface PresenceSimulationOptions {
  readonly seed: number;
  readonly scheduler: Scheduler;
  readonly faultHistory: FaultHistory;
  readonly nodes: number;
  readonly plan: Partial<PresencePlan>;
  readonly create?: CreatePresence | undefined;
  readonly incarnations: () => Iterable<Incarnation>;
}

/** Simulates presence on all nodes and checks it. */
export class PresenceSimulation {
  readonly plan: PresencePlan;
  readonly bounds: PresenceBounds;
  readonly users: PresenceUsers;
  readonly #parts: PresenceSimulationOptions;
  readonly #model = new PresenceModel();
  readonly #consistency: ConsistencyCheck;
  readonly #shutdownCheck: ShutdownCheck;
  readonly #settings: PresenceSettings;
  readonly #fetching: Prng;

  constructor(parts: PresenceSimulationOptions) {
    const { seed, scheduler, faultHistory } = parts;
    this.#parts = parts;
    this.plan = { ...drawPresencePlan(new Prng(seed, "presence plan")), ...parts.plan };
    this.bounds = presenceBounds(this.plan);
    this.#fetching = new Prng(seed, "fetch");
    this.#settings = settingsOf(this.plan, () => undefined);
    const { plan, bounds } = this;
    const topics = Array.from({ length: plan.topics }, (_, index) => `hall:${index}`);
    const instances = (): PresenceInstance[] => this.#instances();
    this.#consistency = new ConsistencyCheck({
      scheduler,
      faultHistory,
      plan,
      bounds,
      model: this.#model,
      topics,
      instances,
    });
    this.#shutdownCheck = new ShutdownCheck({
      scheduler,
      faultHistory,
      topics,
      instances,
      model: this.#model,
    });
    this.users = new PresenceUsers(new Prng(seed, "people"), topics, plan.keys, instances);
    this.#checkPeriodically();
  }

  get counts(): PresenceCounts {
    return this.#model.counts;
  }

  /** Creates the presence of a new incarnation. */
  settle(incarnation: Incarnation): void {
    const { scheduler, create } = this.#parts;
    const { clock, random } = incarnation.process;
    const make: CreatePresence = create ?? ((settings, context) => new NodePresence(settings, context));
    const node = make(this.#settingsFor(incarnation), {
      pubsub: incarnation.pubsub,
      clock,
      random,
      logger: incarnation.logger,
      reportError: () => {},
    });
    incarnation.instance = new PresenceInstance({
      scheduler,
      incarnation,
      plan: this.plan,
      model: this.#model,
      node,
    });
  }

  /** Called before a node shuts down. */
  leaving(incarnation: Incarnation): void {
    this.#shutdownCheck.leaving(incarnation);
  }

  /** Called after a node has announced its shutdown. */
  left(incarnation: Incarnation): void {
    this.#shutdownCheck.left(incarnation);
  }

  /** The first difference between the nodes and the model. Undefined if there is none. */
  disagreement(): string | undefined {
    return this.#consistency.disagreement();
  }

  /** Each node has a different delay. */
  #settingsFor({ process }: Incarnation): PresenceSettings {
    const { scheduler } = this.#parts;
    const { fetchMs } = this.plan;
    if (fetchMs === undefined) return this.#settings;
    const chance = this.#fetching;
    return settingsOf(this.plan, (_topic, presences) => {
      const fetched = Object.fromEntries(
        Object.entries(presences).map(([key, presence]) => [key, { ...presence, [fetchedField]: key }]),
      );
      if (chance.chance(0.3)) return fetched;
      return new Promise((resolve) =>
        scheduler.after(chance.between(0, fetchMs) * 1_000, () => process.handle(() => resolve(fetched))),
      );
    });
  }

  #instances(): PresenceInstance[] {
    return [...this.#parts.incarnations()].flatMap(({ instance }) => instance ?? []);
  }

  #checkPeriodically(): void {
    this.#parts.scheduler.after(checkEveryUs, () => {
      this.#consistency.check();
      this.#checkPeriodically();
    });
  }
}
