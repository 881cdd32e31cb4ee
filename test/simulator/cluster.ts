import { mesh } from "../../src/adapters/mesh/mesh.js";
import type { PubSubAdapter } from "../../src/cluster/pubsub-adapter.js";
import type { DeliveryChecker } from "./delivery-checker.js";
import type { FaultHistory } from "./fault-history.js";
import { Incarnation } from "./incarnation.js";
import { meshTimeouts } from "./mesh-timeouts.js";
import type { SimNetwork } from "./network.js";
import { ObservedAdapter } from "./observed-adapter.js";
import type { PresenceSimulation } from "./presence/presence-simulation.js";
import { Process } from "./process.js";
import type { Scheduler } from "./scheduler.js";

/** The port of every node. Each node has its own host. */
const port = 7_000;

/** The secret of the cluster. */
const secret = "a secret of the simulator";

/** How long a stopped process is checked for timers and connections. */
const checkAfterStopUs = 5_000_000;

/** A node of the cluster. It keeps its name and host when it restarts. */
export interface Member {
  readonly name: string;
  readonly host: string;
  /** Nodes that this one dials. */
  readonly dials: readonly Member[];
  incarnation: Incarnation | undefined;
  incarnations: number;
  /** Offset of the host's wall clock, in milliseconds. */
  wallOffsetMs: number;
  /** Start of the latest incarnation, by the host's wall clock. */
  startedAtMs: number;
}

/** Wraps the adapter of each node. Tests use it to inject faults. */
export type WrapAdapter = (adapter: PubSubAdapter) => PubSubAdapter;

/** Options of a {@link Cluster}. */
export interface ClusterOptions {
  readonly seed: number;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly faultHistory: FaultHistory;
  readonly wrapAdapter: WrapAdapter;
}

/** Starts, stops and kills the simulated nodes. */
export class Cluster {
  readonly members: readonly Member[];
  /** Set after construction, because the checker needs the incarnations. */
  checker: DeliveryChecker | undefined;
  /** Set if presence is simulated. */
  presence: PresenceSimulation | undefined;
  readonly #parts: ClusterOptions;

  constructor(parts: ClusterOptions, members: readonly Member[]) {
    this.#parts = parts;
    this.members = members;
    parts.scheduler.everyStep(() => {
      for (const incarnation of this.incarnations()) incarnation.checkNodes(parts.scheduler);
    });
  }

  /** Incarnations that have not ended. */
  *incarnations(): IterableIterator<Incarnation> {
    for (const { incarnation } of this.members) if (incarnation !== undefined) yield incarnation;
  }

  /** Incarnations that have started and do not stop. */
  running(): Incarnation[] {
    return [...this.incarnations()].filter((incarnation) => incarnation.running);
  }

  /** Whether all nodes run and reach each other. */
  whole(): boolean {
    const others = this.members.length - 1;
    return this.members.every(
      ({ incarnation }) => incarnation?.running === true && incarnation.up.size === others,
    );
  }

  /** Records a fault between a node and all others. Returns a function that ends it. */
  beginFault(member: Member): () => void {
    const { faultHistory } = this.#parts;
    const ends = this.members
      .filter((one) => one !== member)
      .map(({ name }) => faultHistory.beginFault(member.name, name));
    return () => {
      for (const end of ends) end();
    };
  }

  /** Starts a node. It must be running within `startWithinMs`. */
  start(member: Member): void {
    const { seed, scheduler, network, wrapAdapter } = this.#parts;
    const { checker } = this;
    if (member.incarnation !== undefined || checker === undefined) return;
    member.incarnations += 1;
    network.lighten(member.host);
    const process = new Process(scheduler, member.name, seed + member.incarnations * 2 ** 33);
    const inner = mesh({
      secret,
      network: network.of(process, member.host),
      listen: { host: member.host, port },
      peers: member.dials.map(({ name, host }) => `${name}@${host}:${port}`),
      defer: (flush) => process.defer(flush),
    });
    const adapter = new ObservedAdapter(wrapAdapter(inner), scheduler, checker);
    const incarnation = new Incarnation(scheduler, process, member.incarnations, adapter);
    adapter.incarnation = incarnation;
    this.#populate(member, incarnation);
    member.incarnation = incarnation;
    const over = this.beginFault(member);
    scheduler.note("start", incarnation.label);
    incarnation.pubsub.start(network.healthOf(process, member.host)).then(
      () => {
        over();
        scheduler.note("started", incarnation.label);
        if (!process.alive || incarnation.state !== "starting") return;
        incarnation.state = "running";
        this.#openPresence(incarnation);
      },
      (error: unknown) => scheduler.fail(`${incarnation.label} did not start: ${String(error)}`),
    );
    this.#within(
      incarnation,
      meshTimeouts.startWithinMs,
      () => incarnation.state === "starting",
      "has not started in time",
      over,
    );
  }

  /** Creates the presence of an incarnation. */
  #populate(member: Member, incarnation: Incarnation): void {
    const { presence } = this;
    if (presence === undefined) return;
    const { process } = incarnation;
    process.wallOffsetMs = member.wallOffsetMs;
    if (process.clock.now() <= member.startedAtMs) {
      incarnation.excusedUntilUs = this.#parts.scheduler.nowUs + presence.bounds.convergeWithinMs * 1_000;
    }
    member.startedAtMs = process.clock.now();
    presence.settle(incarnation);
  }

  #openPresence(incarnation: Incarnation): void {
    const { scheduler } = this.#parts;
    const { instance } = incarnation;
    if (instance === undefined) return;
    const fail = (what: string) => scheduler.fail(`${incarnation.label}: presence ${what}`);
    instance.start().catch((error: unknown) => fail(`did not start: ${String(error)}`));
    const pending = () => incarnation.running && instance.readyUs === undefined;
    // Subscriptions may wait for a node that does not answer.
    this.#within(
      incarnation,
      2 * meshTimeouts.startWithinMs,
      pending,
      "has not started presence in time",
      () => {},
    );
  }

  /** Shuts a node down. */
  stop(member: Member): void {
    const { scheduler, network } = this.#parts;
    const { incarnation } = member;
    if (incarnation === undefined || incarnation.state === "stopping") return;
    const { process } = incarnation;
    this.presence?.leaving(incarnation);
    incarnation.state = "stopping";
    for (const subscriber of incarnation.subscribers) this.checker?.unsubscribe(subscriber);
    const over = this.beginFault(member);
    scheduler.note("stop", incarnation.label);
    incarnation.instance?.stop();
    this.presence?.left(incarnation);
    incarnation.pubsub.stop().then(
      () => {
        if (!process.alive) return;
        scheduler.note("stopped", incarnation.label);
        incarnation.state = "over";
        over();
        if (member.incarnation === incarnation) member.incarnation = undefined;
        this.#checkFree(incarnation);
        this.#checkNoticed(member, incarnation);
        scheduler.after(checkAfterStopUs, () => {
          if (process.alive) this.#checkFree(incarnation);
          network.release(process);
          process.die();
        });
      },
      (error: unknown) => scheduler.fail(`${incarnation.label} did not stop: ${String(error)}`),
    );
    this.#within(
      incarnation,
      meshTimeouts.stopWithinMs,
      () => incarnation.state === "stopping",
      "has not stopped in time",
      over,
    );
  }

  /** Kills the process of a node. `dark`: its host disappears, so no connection is closed. */
  kill(member: Member, dark: boolean): void {
    const { scheduler, network } = this.#parts;
    const { incarnation } = member;
    if (incarnation === undefined) return;
    scheduler.note(dark ? "dark" : "kill", incarnation.label);
    this.beginFault(member)();
    incarnation.process.die();
    incarnation.state = "over";
    member.incarnation = undefined;
    if (dark) network.darken(incarnation.process, member.host);
    else network.release(incarnation.process);
    this.#checkNoticed(member, incarnation);
  }

  /** A stopped node must not keep timers or connections. */
  #checkFree(incarnation: Incarnation): void {
    const { scheduler, network } = this.#parts;
    const { process, label } = incarnation;
    if (process.timers > 0) scheduler.fail(`${label} is stopped and has ${process.timers} timers set`);
    const held = network.heldBy(process);
    if (held > 0) scheduler.fail(`${label} is stopped and has ${held} connections or listeners`);
  }

  /** All other nodes must report the dead node in time, unless it has restarted. */
  #checkNoticed(member: Member, dead: Incarnation): void {
    const { scheduler } = this.#parts;
    const diedAtUs = scheduler.nowUs;
    scheduler.after(meshTimeouts.noticeWithinMs * 1_000, () => {
      if (member.incarnations !== dead.number) return;
      for (const incarnation of this.running()) {
        if (
          incarnation.process.frozen ||
          incarnation.process.thawedAtUs > diedAtUs ||
          !incarnation.up.has(dead.name)
        )
          continue;
        scheduler.fail(
          `${incarnation.label} still lists ${dead.name}, which died ${meshTimeouts.noticeWithinMs} ms ago`,
        );
      }
    });
  }

  #within(
    incarnation: Incarnation,
    ms: number,
    pending: () => boolean,
    what: string,
    otherwise: () => void,
  ): void {
    const { scheduler } = this.#parts;
    const fromUs = scheduler.nowUs;
    scheduler.after(ms * 1_000, () => {
      const { process } = incarnation;
      if (!process.alive) return otherwise();
      if (!pending()) return;
      // The time limit starts again for a process that was frozen.
      if (process.frozen || process.thawedAtUs > fromUs) {
        return this.#within(incarnation, ms, pending, what, otherwise);
      }
      scheduler.fail(`${incarnation.label} ${what}`);
    });
  }
}

/** Creates nodes that dial all others, or only the earlier ones. */
export function createMembers(count: number, dialAll: boolean): Member[] {
  const members: (Member & { readonly dials: Member[] })[] = [];
  for (let i = 1; i <= count; i++) {
    members.push({
      name: `n${i}@sim`,
      host: `10.0.0.${i}`,
      dials: [],
      incarnation: undefined,
      incarnations: 0,
      wallOffsetMs: 0,
      startedAtMs: 0,
    });
  }
  members.forEach((member, index) => {
    member.dials.push(...(dialAll ? members : members.slice(0, index)));
  });
  return members;
}
