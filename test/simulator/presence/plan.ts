import type { PresenceTopicOptions } from "../../../src/presence/presence-types.js";
import { type PresenceSettings, resolveSettings } from "../../../src/presence/settings.js";
import { trackerDefaults } from "../../../src/presence/tracker.js";
import type { Prng } from "../../support/prng.js";
import { meshTimeouts } from "../mesh-timeouts.js";

/** The settings of presence that a seed determines. */
export interface PresencePlan {
  readonly topics: number;
  /** Number of users. Each can be on several nodes. */
  readonly keys: number;
  readonly topic: Required<PresenceTopicOptions>;
  /** Longest duration of `fetch`. Undefined: no `fetch`. */
  readonly fetchMs: number | undefined;
  /** Mean time between two actions of the users. */
  readonly actionEveryMs: number;
  readonly tickMs: number;
  readonly downPeriodMs: number;
  readonly lostPeriodMs: number;
  readonly flushMs: number;
  readonly messageBytesMax: number;
  readonly removalsMax: number;
}

/** Selects random settings. */
export function drawPresencePlan(chance: Prng): PresencePlan {
  const windowMs = chance.pick([20, 250, 1_000]) ?? 250;
  const keysMax = chance.pick([Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, chance.between(1, 6), 0]);
  const tickMs = chance.pick([200, 500, 1_500]) ?? 1_500;
  return {
    topics: chance.between(1, 4),
    keys: chance.pick([2, 10, 60]) ?? 10,
    topic: { keysMax: keysMax ?? 0, windowMs },
    fetchMs: chance.chance(0.25) ? chance.pick([1, 200]) : undefined,
    actionEveryMs: chance.pick([10, 40, 150]) ?? 40,
    tickMs,
    downPeriodMs: tickMs * (chance.pick([4, 8, 20]) ?? 20),
    lostPeriodMs: chance.pick([0, 500, 5_000]) ?? 5_000,
    flushMs: chance.pick([0, 25, 200]) ?? 25,
    // Small values make messages split.
    messageBytesMax: chance.pick([1_300, 4_000, 65_536]) ?? 65_536,
    removalsMax: chance.pick([4, 100, 10_000]) ?? 10_000,
  };
}

/** Time limits of presence, in milliseconds. */
export interface PresenceBounds {
  /** The presences of a silent node must be removed within one of these. */
  readonly downWithinMs: number;
  readonly lostWithinMs: number;
  /** Without faults, another node must list a change within this time. */
  readonly agreeWithinMs: number;
  /** After all faults, all nodes must agree within this time. */
  readonly convergeWithinMs: number;
  /** Clients must receive a change within this time after their node. */
  readonly tellWithinMs: number;
}

/** Derives the time limits from the settings. */
export function presenceBounds(plan: PresencePlan): PresenceBounds {
  const { tracker } = settingsOf(plan, () => undefined);
  const { deliverWithinMs } = meshTimeouts;
  const tickMs = tracker.tickMs + 1;
  // The next heartbeat shows a gap, and an unanswered request is repeated.
  const agreeWithinMs = tracker.flushMs + 5 * tickMs + 2 * deliverWithinMs;
  const { keysMax, windowMs } = plan.topic;
  return {
    downWithinMs: tracker.downPeriodMs + tickMs,
    lostWithinMs: tracker.lostPeriodMs + tickMs,
    agreeWithinMs,
    // After its wall clock was set back, a node waits until its earlier incarnation is down.
    convergeWithinMs: 1.5 * tracker.downPeriodMs + tracker.lostPeriodMs + 2 * tickMs + agreeWithinMs,
    tellWithinMs: (keysMax === Number.POSITIVE_INFINITY ? 0 : windowMs) + (plan.fetchMs ?? 0) + 10,
  };
}

/** The settings in the form of the public options. */
export function settingsOf(
  plan: PresencePlan,
  fetch: (topic: string, presences: object) => unknown,
): PresenceSettings {
  const { topics: _topics, keys: _keys, actionEveryMs: _action, topic, fetchMs, ...tracker } = plan;
  const settings = resolveSettings({
    topics: { "hall:*": topic },
    ...(fetchMs === undefined ? {} : { fetch }),
  });
  return {
    ...settings,
    // A frozen process must not cause a timeout.
    fetchTimeoutMs: 60_000,
    tracker: { ...trackerDefaults, ...tracker },
  };
}
