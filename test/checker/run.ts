import { mkdirSync } from "node:fs";
import { lasting } from "../support/lasting.js";
import { Prng } from "../support/prng.js";
import { Balancer } from "./balancer.js";
import { Cluster, type ClusterSettings } from "./cluster.js";
import { Journal } from "./journal.js";
import { Network } from "./network.js";
import type { Plan } from "./plan.js";
import type { Judgement, Role, Scene, Service, Stage, Violation } from "./scene.js";
import { watchStalls } from "./stall-watch.js";

export interface Outcome extends Judgement {
  readonly plan: Plan;
  readonly journal: Journal;
}

/** One seed: starts a cluster and a workload, injects the faults, and asks the judge of the workload. */
export class Run {
  readonly #plan: Plan;
  readonly #settings: ClusterSettings;
  readonly #journal = new Journal();
  readonly #cleanUps: (() => unknown)[] = [];

  constructor(plan: Plan, settings: ClusterSettings) {
    this.#plan = plan;
    this.#settings = settings;
  }

  /** A run that cannot be completed has the violation `stuck`. */
  async perform(): Promise<Outcome> {
    const judgement = await this.#judge().catch((error: unknown): Judgement => {
      const stuck = { kind: "stuck", text: String(error), atMs: Date.now() };
      return { violations: [stuck], summary: "not judged", evidence: null };
    });

    await this.cleanUp();
    return { ...judgement, plan: this.#plan, journal: this.#journal };
  }

  /** Ends all processes of the run. */
  async cleanUp(): Promise<void> {
    while (this.#cleanUps.length > 0) await this.#cleanUps.pop()?.();
  }

  async #judge(): Promise<Judgement> {
    const scene = await this.#setScene();
    const { plan, cluster, journal, random } = scene;
    const traffic = await plan.workload.start(scene);
    journal.note("the traffic begins");
    await cluster.growTo(plan.nodes);

    for (const fault of plan.faults) {
      await traffic.beforeFault?.();

      const { startedCount } = cluster;
      const fromMs = Date.now();
      journal.note(`fault ${fault.name}`);
      // The fault meets messages in transit.
      await lasting(random.between(50, 150));
      await fault.inject(scene);
      await cluster.untilReady();
      journal.faults.push({ fromMs, untilMs: Date.now() });
      await traffic.afterFault?.();

      // The guarantees hold as soon as a new node is ready. Nothing shows when the cluster has recovered from other faults.
      if (cluster.startedCount === startedCount) await lasting(random.between(700, 2_000));
    }

    await lasting(1_000);
    journal.note("the traffic ends");
    const judgement = await traffic.finish();

    const crashes = cluster.crashed.map(
      ({ name }): Violation => ({ kind: "crashed", text: `${name} ended by itself`, atMs: Date.now() }),
    );
    return { ...judgement, violations: [...crashes, ...judgement.violations] };
  }

  async #setScene(): Promise<Scene> {
    const plan = this.#plan;
    const journal = this.#journal;
    const atEnd = (cleanUp: () => unknown) => void this.#cleanUps.push(cleanUp);
    mkdirSync(this.#settings.logFolder, { recursive: true });

    // This process is the clients, the load balancer and the network.
    atEnd(
      watchStalls((fromMs, untilMs) => {
        journal.stalls.push({ process: "the checker", fromMs, durationMs: untilMs - fromMs });
      }),
    );

    const network = new Network(plan.faults.some(({ usesNetwork }) => usesNetwork));
    atEnd(() => network.end());
    const storeNetwork = new Network(plan.faults.some(({ usesStoreNetwork }) => usesStoreNetwork));
    atEnd(() => storeNetwork.end());
    const stage: Stage = {
      plan,
      journal,
      network,
      storeNetwork,
      random: new Prng(plan.seed, "details"),
      atEnd,
    };

    const services = new Map<Role, Service>();
    for (const setup of plan.setups) services.set(setup.role, await setup.start(stage));

    const balancer = new Balancer(new Prng(plan.seed, "routing"), plan.balancerClosesWhenDown);
    await balancer.listen();
    atEnd(() => balancer.end());

    const cluster = new Cluster(stage, this.#settings, [...services.values()], balancer);
    atEnd(() => cluster.end());
    await cluster.growTo(plan.beginsWithOne ? 1 : plan.nodes);

    return { ...stage, cluster, balancer, services };
  }
}
