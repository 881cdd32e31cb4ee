import { isReserved } from "../channels/delivery/reserved-names.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { clientsBehind } from "../metrics/clients-behind.js";
import type { CountBy } from "../metrics/count-by.js";
import type { RoomStats } from "../rooms/node-rooms.js";
import { build } from "../system/process-metrics.js";
import {
  type BlockingHandler,
  type BusyTopic,
  byActivity,
  type NodeDetails,
  type SlowTopic,
  type Totals,
} from "./protocol.js";
import { RoomReporter } from "./room-reporter.js";

/** Topics in one report. */
const topicsMax = 20;

/** Returns a function that makes the report of a node: counters of `GET /metrics`, the busiest topics, and its rooms. */
export function nodeReporter(core: EndpointCore): () => Omit<NodeDetails, "canResume"> {
  const topicsOf = busiestTopics(core);
  const roomReporter = core.rooms && new RoomReporter(core.rooms);
  const { name, counters, metrics, guards, outbox } = core;
  const { client, server } = metrics.closes;

  return () => {
    const roomStats = core.rooms?.stats();

    return {
      name,
      version: `${build.version}, ${build.runtime}`,
      startedAtMs: Math.round(performance.timeOrigin),
      totals: {
        connects: totalsOf(Object.values(metrics.connects)),
        joins: {
          ...totalsOf([...metrics.routes.values()].map(({ joins }) => joins)),
          unmatched: metrics.unmatchedJoins,
        },
        closes: { ...totalsOf([client], " by client"), ...totalsOf([server], " by server") },
        limits: totalsOf([guards.reports.exceededBy]),
        messages: { received: counters.messages_in_total, sent: counters.messages_out_total },
        rooms: roomStats && roomTotals(roomStats),
      },
      roomsInUse: roomReporter?.report(),
      rooms: topicsOf(),
      slowTopics: slowTopics(core),
      blockingHandlers: blockingHandlers(core),
      outbox: outbox?.stats,
    };
  };
}

function slowTopics(core: EndpointCore): readonly SlowTopic[] {
  return [...clientsBehind(core).byTopic]
    .sort(([, a], [, b]) => b.lagMs - a.lagMs)
    .slice(0, topicsMax)
    .map(([topic, { clients, lagMs }]) => [topic, clients, Math.round(lagMs)]);
}

function blockingHandlers({ metrics }: EndpointCore): readonly BlockingHandler[] {
  const nowMs = metrics.clock.monotonic();
  return [...metrics.routes].flatMap(([route, { blockedTimes }]) =>
    [...blockedTimes.values()]
      .filter((blocked) => blocked.isRecent(nowMs))
      .map(({ event, longestMs }): BlockingHandler => [route, event, Math.round(longestMs)]),
  );
}

function roomTotals(stats: Required<RoomStats>): Totals {
  return {
    commits: stats.commits_total,
    conflicts: stats.conflicts_total,
    late_timers: stats.late_timers_total,
    given_up: stats.given_up_total,
    store_errors: stats.store_errors_total,
    losses: stats.losses_total,
    crashes: stats.crashes_total,
  };
}

/** Returns a function for the topics whose broadcasts reached most clients since its last call, then the largest. */
function busiestTopics({ mounts }: EndpointCore): () => readonly BusyTopic[] {
  let broadcastsBefore = new Map<string, number>();
  let atMs = Number.NEGATIVE_INFINITY;
  return () => {
    const [before, seconds] = [broadcastsBefore, (performance.now() - atMs) / 1_000];
    broadcastsBefore = new Map();
    atMs = performance.now();

    const topics: BusyTopic[] = [];
    for (const [topic, clients, broadcasts] of mounts.flatMap(({ feeds }) => [...feeds.sizes()])) {
      if (isReserved(topic)) continue;
      broadcastsBefore.set(topic, broadcasts);
      const newBroadcasts = Math.max(0, broadcasts - (before.get(topic) ?? broadcasts));
      topics.push([topic, clients, Math.round((newBroadcasts / seconds) * 10) / 10]);

      // With one topic for each user, a single sort of all would take long.
      if (topics.length >= 50 * topicsMax) topics.sort(byActivity).splice(topicsMax);
    }
    return topics.sort(byActivity).slice(0, topicsMax);
  };
}

/** The sums of several counts. Each kind is named with `suffix`. */
function totalsOf(counts: readonly CountBy<string>[], suffix = ""): Totals {
  const sums: Record<string, number> = {};
  for (const [kind, count] of counts.flatMap((one) => Object.entries(one.counts))) {
    sums[kind + suffix] = (sums[kind + suffix] ?? 0) + count;
  }
  return sums;
}
