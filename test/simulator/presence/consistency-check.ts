import { metasShownMax } from "../../../src/presence/delivery.js";
import type { Entry } from "../../../src/presence/state/entry.js";
import type { FaultHistory } from "../fault-history.js";
import { meshTimeouts } from "../mesh-timeouts.js";
import type { Scheduler } from "../scheduler.js";
import { isLiving, type PresenceModel, type Tracked } from "./model.js";
import type { PresenceBounds, PresencePlan } from "./plan.js";
import type { PresenceInstance } from "./presence-instance.js";
import type { RemoteTracker } from "./received-messages.js";

/** Options of a {@link ConsistencyCheck}. */
export interface ConsistencyCheckOptions {
  readonly scheduler: Scheduler;
  readonly faultHistory: FaultHistory;
  readonly plan: PresencePlan;
  readonly bounds: PresenceBounds;
  readonly model: PresenceModel;
  readonly topics: readonly string[];
  /** Presence of all incarnations that have not ended. */
  readonly instances: () => readonly PresenceInstance[];
}

/** A listed entry and its presence in the model. */
interface Listed {
  readonly entry: Entry;
  readonly tracked: Tracked;
}

/** Compares the lists of all nodes with the model. */
export class ConsistencyCheck {
  readonly #parts: ConsistencyCheckOptions;

  constructor(parts: ConsistencyCheckOptions) {
    this.#parts = parts;
  }

  /** Checks everything that must hold at any time. */
  check(): void {
    for (const instance of this.#parts.instances()) {
      if (!instance.open || instance.incarnation.process.frozen) continue;
      const listed = this.#listed(instance);
      this.#checkOwn(instance, listed);
      this.#checkSilent(instance, listed);
      this.#checkClients(instance);
      for (const other of this.#parts.instances()) {
        if (other !== instance) this.#checkAgreed(instance, other, listed);
      }
    }
  }

  /** The first difference between a list and the model. Undefined if there is none. */
  disagreement(): string | undefined {
    const instances = this.#parts.instances();
    const expected = new Map<string, Tracked>();
    for (const tracked of this.#parts.model.present()) {
      if (tracked.ref !== undefined) expected.set(tracked.ref, tracked);
    }
    for (const instance of instances) {
      const { label } = instance.incarnation;
      const refs = new Set(this.#listed(instance).map(({ entry }) => entry.ref));
      const unexpected = [...refs].find((ref) => !expected.has(ref));
      if (unexpected !== undefined) return `${label} lists ${unexpected}, which is not present`;
      const missing = [...expected.keys()].find((ref) => !refs.has(ref));
      if (missing !== undefined) return `${label} does not list ${missing}`;
      const { replicas, waiting } = instance.node.stats();
      if (replicas !== instances.length - 1) return `${label} has ${replicas} other trackers`;
      if (waiting > 0) return `${label} has ${waiting} changes to send`;
      const difference = this.#clientDifference(instance);
      if (difference !== undefined) return `${label}: ${difference}`;
    }
    return undefined;
  }

  /** The entries that a node lists. Each must have been tracked, and must be listed once. */
  #listed(instance: PresenceInstance): Listed[] {
    const listed: Listed[] = [];
    const seen = new Set<string>();
    for (const topic of this.#parts.topics) {
      const list = instance.node.topics.list(topic);
      let metas = 0;
      for (const [key, entries] of list) {
        metas += entries.length;
        for (const entry of entries) {
          const tracked = this.#parts.model.find(entry.meta);
          const wrong = tracked?.key !== key || tracked.topic !== topic || tracked.ref !== entry.ref;
          if (wrong) instance.fail(`lists ${key} in ${topic} as ${entry.ref}, which was never tracked`);
          else if (seen.has(entry.ref)) instance.fail(`lists ${entry.ref} twice`);
          else listed.push({ entry, tracked });
          seen.add(entry.ref);
        }
      }
      const count = instance.node.topics.count(topic);
      if (count.keys !== list.size || count.metas !== metas) {
        instance.fail(`counts ${count.keys} keys and ${count.metas} metas in ${topic}, but lists others`);
      }
    }
    return listed;
  }

  /** A node must always list its own presences. */
  #checkOwn(instance: PresenceInstance, listed: readonly Listed[]): void {
    const own = new Set(
      listed.filter(({ tracked }) => tracked.incarnation === instance.incarnation).map((one) => one.tracked),
    );
    let present = 0;
    for (const tracked of this.#parts.model.present()) {
      if (tracked.incarnation !== instance.incarnation) continue;
      present += 1;
      if (!own.has(tracked)) instance.fail(`does not list its own ${tracked.ref}`);
    }
    if (own.size > present) instance.fail(`lists ${own.size} of its own presences instead of ${present}`);
  }

  /** The presences of silent nodes and of those that shut down must be removed. */
  #checkSilent(instance: PresenceInstance, listed: readonly Listed[]): void {
    const { model } = this.#parts;
    const known = new Set<string>();
    for (const tracker of instance.received.all()) {
      if (!this.#mustBeRemoved(instance, tracker)) {
        known.add(tracker.name);
        continue;
      }
      model.counts.removed += 1;
      if (listed.some(({ entry }) => entry.ref.startsWith(tracker.refPrefix)))
        instance.fail(`lists presences of ${tracker.id}, which must be removed`);
    }
    const count = instance.node.stats().replicas;
    if (count > known.size) {
      instance.fail(`has ${count} other trackers, but received messages of ${known.size}`);
    }
  }

  #mustBeRemoved(instance: PresenceInstance, tracker: RemoteTracker): boolean {
    const { scheduler, bounds } = this.#parts;
    if (tracker.leftUs !== undefined) return true;
    // A frozen node receives nothing.
    const { thawedAtUs } = instance.incarnation.process;
    const silentMs = (sinceUs: number) => (scheduler.nowUs - Math.max(sinceUs, thawedAtUs)) / 1_000;
    const lostUs = instance.received.lostSinceUs(tracker);
    const isLost = lostUs !== undefined && silentMs(lostUs) > bounds.lostWithinMs;
    return isLost || silentMs(tracker.lastUs) > bounds.downWithinMs;
  }

  /** Without faults between two nodes, each must list the presences of the other in time. */
  #checkAgreed(instance: PresenceInstance, other: PresenceInstance, listed: readonly Listed[]): void {
    const { model, scheduler, bounds } = this.#parts;
    const agreeUs = bounds.agreeWithinMs * 1_000;
    if (!this.#isStable(instance, other, scheduler.nowUs - agreeUs)) return;
    const theirs = new Set<Tracked>();
    for (const { entry, tracked } of listed) {
      if (tracked.incarnation.name !== other.incarnation.name) continue;
      theirs.add(tracked);
      const stale = tracked.endedUs !== undefined && tracked.endedUs < scheduler.nowUs - agreeUs;
      if (stale) instance.fail(`still lists ${entry.ref}, which ended ${bounds.agreeWithinMs} ms ago`);
      if (!isLiving(tracked.incarnation))
        instance.fail(`still lists ${entry.ref} of ${tracked.incarnation.label}`);
    }
    for (const tracked of model.present()) {
      if (tracked.incarnation !== other.incarnation || tracked.trackedUs > scheduler.nowUs - agreeUs)
        continue;
      model.counts.agreed += 1;
      if (theirs.has(tracked)) continue;
      instance.fail(`does not list ${tracked.ref}, tracked on ${other.incarnation.label}`);
    }
  }

  #isStable(a: PresenceInstance, b: PresenceInstance, sinceUs: number): boolean {
    const { faultHistory } = this.#parts;
    const stableUs = sinceUs - meshTimeouts.faultEffectMs * 1_000;
    const began = (one: PresenceInstance) => Math.max(one.readyUs ?? sinceUs, one.incarnation.excusedUntilUs);
    if (!a.open || !b.open || began(a) > stableUs || began(b) > stableUs) return false;

    // A handshake that a fault has broken can outlast `faultEffectMs`, so the link may be new.
    const wasLinked = (one: PresenceInstance, other: PresenceInstance) =>
      (one.incarnation.up.get(other.incarnation.name) ?? Number.POSITIVE_INFINITY) <= sinceUs;
    if (!wasLinked(a, b) || !wasLinked(b, a)) return false;
    return faultHistory.since(a.incarnation.name, b.incarnation.name, stableUs);
  }

  /** When no diff is pending, the clients of a node must have the same list as the node. */
  #checkClients(instance: PresenceInstance): void {
    // The clients of large topics wait for the end of a window.
    if (this.#parts.plan.topic.keysMax !== Number.POSITIVE_INFINITY) return;
    if (instance.node.stats().waiting > 0) return;
    const difference = this.#clientDifference(instance);
    if (difference !== undefined) instance.fail(difference);
  }

  /** The first difference between a client and its node. */
  #clientDifference(instance: PresenceInstance): string | undefined {
    const { keysMax } = this.#parts.plan.topic;
    for (const { view, topic, number } of instance.channels) {
      if (view === undefined) continue;
      const list = instance.node.topics.list(topic);
      const what = `the client of channel ${number}`;
      if (!view.ready) return `${what} has not received presence_state`;
      if (view.total !== list.size) return `${what} counts ${view.total} keys, and ${list.size} are listed`;
      const { keys } = view;
      if (keys.size !== Math.min(keysMax, list.size)) return `${what} has ${keys.size} keys`;
      const isPart = keysMax !== Number.POSITIVE_INFINITY;
      const refs = [...list].flatMap(([key, entries]) =>
        keys.has(key) ? entries.slice(0, isPart ? metasShownMax : undefined).map(({ ref }) => ref) : [],
      );
      const same = refs.length === view.refs.size && refs.every((ref) => view.refs.has(ref));
      if (!same) return `${what} has ${view.refs.size} presences in ${topic}, and ${refs.length} are listed`;
    }
    return undefined;
  }
}
