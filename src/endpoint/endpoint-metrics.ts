import { fleetMetrics } from "../cluster/fleet-metrics.js";
import { clientsBehind } from "../metrics/clients-behind.js";
import { counter, gauge, type Metric } from "../metrics/text.js";
import type { EndpointCore } from "./endpoint.js";

/** The metrics of a node, and the totals of its fleet. docs/metrics.md lists them; a test compares the two. */
export function listMetrics(core: EndpointCore): readonly Metric[] {
  const { statuses, sizing, sustainedLoad, metrics } = core;
  const nodes = statuses?.all().map((node) => sustainedLoad.of(node)) ?? [];
  return [
    ...connectionMetrics(core),
    ...routeMetrics(core),
    ...delayMetrics(core),
    ...engineMetrics(core),
    ...outboxMetrics(core),
    ...presenceMetrics(core),
    ...roomMetrics(core),
    ...fleetMetrics(nodes, sizing, metrics.clock.monotonic()),
  ];
}

function connectionMetrics(core: EndpointCore): readonly Metric[] {
  const { metrics, counters, guards } = core;
  const { history } = core.pubsub;
  const connections = { websocket: 0, longpoll: 0 };
  for (const { transport, ended } of core.clients()) if (!ended) connections[transport]++;
  const open = Object.entries(connections).map(([transport, value]) => ({ labels: { transport }, value }));
  const exceeded = guards.reports.exceededBy.samples("limit");
  guards.buffers.measure();
  return [
    gauge("simurgh_ready", "1 if the node accepts new connections.", Number(core.ready)),
    gauge("simurgh_connections", "Open connections.", open),
    counter(
      "simurgh_connects_total",
      "Connection attempts by result.",
      Object.entries(metrics.connects).flatMap(([transport, counts]) =>
        counts.samples("result", { transport }),
      ),
    ),
    counter(
      "simurgh_closes_total",
      "Closed connections by WebSocket close code and the side that closed first.",
      Object.entries(metrics.closes).flatMap(([by, counts]) => counts.samples("code", { by })),
    ),
    counter("simurgh_messages_received_total", "Messages from clients.", counters.messages_in_total),
    counter("simurgh_messages_sent_total", "Messages to clients.", counters.messages_out_total),
    counter("simurgh_received_bytes_total", "Message bytes received from clients.", counters.bytes_in_total),
    counter("simurgh_sent_bytes_total", "Message bytes sent to clients.", counters.bytes_out_total),
    gauge("simurgh_buffered_bytes", "Bytes held for connections.", counters.buffered_bytes),
    gauge("simurgh_history_bytes", "Bytes of the messages in topics with history.", history?.bytes ?? 0),
    counter("simurgh_limits_exceeded_total", "Number of times a limit was exceeded.", exceeded),
  ];
}

function routeMetrics({ metrics, counters }: EndpointCore): readonly Metric[] {
  const routes = [...metrics.routes];
  const channels = routes.map(([route, own]) => ({ labels: { route }, value: own.channels }));
  const joins = routes.flatMap(([route, own]) => own.joins.samples("result", { route }));
  const resumes = routes.flatMap(([route, own]) => own.resumes.samples("result", { route }));
  const unmatched = { labels: { route: "", result: "unmatched" }, value: metrics.unmatchedJoins };
  return [
    gauge("simurgh_channels", "Joined channels by topic pattern.", channels),
    counter("simurgh_joins_total", "Joins by topic pattern and result.", [...joins, unmatched]),
    counter("simurgh_resumes_total", "Clients that continued from their last message.", resumes),
    {
      name: "simurgh_join_duration_seconds",
      type: "histogram",
      help: "Time from a join to its reply.",
      samples: routes.flatMap(([route, { joinTimes }]) => joinTimes.samples({ route })),
    },
    {
      name: "simurgh_handler_duration_seconds",
      type: "histogram",
      help: "Time spent in event handlers.",
      samples: routes.flatMap(([route, { handlerTimes }]) =>
        [...handlerTimes].flatMap(([event, { histogram }]) => histogram.samples({ route, event })),
      ),
    },
    counter("simurgh_channel_crashes_total", "Channel callbacks that threw.", counters.channel_crashes_total),
  ];
}

function delayMetrics(core: EndpointCore): readonly Metric[] {
  const { clients, lagMs } = clientsBehind(core);
  const replaced = core.counters.replaced_messages_total;
  const dropped = [...core.metrics.routes].map(([route, { droppedBroadcasts }]) => ({
    labels: { route },
    value: droppedBroadcasts,
  }));
  const blocking = [...core.metrics.routes].flatMap(([route, { blockedTimes }]) =>
    [...blockedTimes].map(([event, { totalMs }]) => ({ labels: { route, event }, value: totalMs / 1_000 })),
  );

  return [
    gauge("simurgh_clients_behind", "Clients that are more than a second behind their messages.", clients),
    gauge("simurgh_client_lag_max_seconds", "How far the slowest of these clients is behind.", lagMs / 1_000),
    counter("simurgh_replaced_messages_total", "Unsent messages replaced by a newer one.", replaced),
    counter(
      "simurgh_dropped_late_broadcasts_total",
      "Broadcasts without history dropped because their retried push may have been handled.",
      dropped,
    ),
    counter(
      "simurgh_handler_blocking_seconds_total",
      "Time spent in calls that blocked the node for 25 ms or more.",
      blocking,
    ),
  ];
}

function engineMetrics({ pubsub, statuses }: EndpointCore): readonly Metric[] {
  const { engine } = pubsub;
  const { dropped_messages: dropped = 0 } = pubsub.stats();
  const lagMs = statuses?.own?.values.publishLagMs;
  return [
    gauge("simurgh_engine_up", "1 if the PubSub engine can carry messages.", [
      { labels: { engine }, value: Number(pubsub.healthy) },
    ]),
    gauge("simurgh_engine_nodes", "Other nodes that are reachable.", pubsub.nodes().length),
    counter("simurgh_engine_dropped_messages_total", "Messages that did not reach other nodes.", dropped),
    gauge(
      "simurgh_engine_lag_seconds",
      "Time from a broadcast to its arrival at the slowest other node.",
      lagMs === undefined ? [] : [{ value: lagMs / 1_000 }],
    ),
  ];
}

function outboxMetrics({ outbox }: EndpointCore): readonly Metric[] {
  const stats = outbox?.stats;
  const messages = stats === undefined ? [] : [{ value: stats.messages }];
  const age = stats === undefined ? [] : [{ value: stats.oldestS }];
  return [
    gauge("simurgh_outbox_messages", "Messages that wait in the database, up to 100,000.", messages),
    gauge("simurgh_outbox_age_seconds", "Age of the oldest message that waits in the database.", age),
  ];
}

function presenceMetrics({ presences }: EndpointCore): readonly Metric[] {
  const all = [...presences].map(([{ name }, node]) => ({ labels: { presence: name }, stats: node.stats() }));
  const topics = all.map(({ labels, stats }) => ({ labels, value: stats.topics }));
  const channels = all.map(({ labels, stats }) => ({ labels, value: stats.channels }));
  return [
    gauge("simurgh_presence_topics", "Topics of all nodes with at least one presence.", topics),
    gauge("simurgh_presence_channels", "Tracked channels on this node.", channels),
  ];
}

function roomMetrics({ rooms }: EndpointCore): readonly Metric[] {
  const gauges = rooms?.served?.gauges() ?? { tasks_waiting: 0, overdue_seconds: 0, dead_versions: 0 };
  const stats = rooms && { ...rooms.stats(), ...gauges };
  const samplesOf = (name: keyof NonNullable<typeof stats>) =>
    stats === undefined ? [] : [{ value: stats[name] }];

  return [
    gauge("simurgh_rooms_open", "Rooms in memory on this node.", samplesOf("open")),
    gauge("simurgh_rooms_tasks", "Room tasks running on this node.", samplesOf("tasks_running")),
    gauge(
      "simurgh_rooms_tasks_waiting",
      "Tasks that are due and have not started, in the rooms that this node owns.",
      samplesOf("tasks_waiting"),
    ),
    gauge(
      "simurgh_rooms_overdue_seconds",
      "Age of the oldest timer, task or end of a room that is due in the store.",
      samplesOf("overdue_seconds"),
    ),
    gauge(
      "simurgh_rooms_dead_versions",
      "Old versions of the busiest room that PostgreSQL keeps for a long transaction.",
      samplesOf("dead_versions"),
    ),
    counter(
      "simurgh_rooms_given_up_total",
      "Timers and tasks that were given up.",
      samplesOf("given_up_total"),
    ),
    counter(
      "simurgh_rooms_save_failures_total",
      "Attempts to save a room that failed.",
      samplesOf("save_failures_total"),
    ),
    counter(
      "simurgh_rooms_commits_total",
      "Room writes that the store accepted.",
      samplesOf("commits_total"),
    ),
    counter(
      "simurgh_rooms_conflicts_total",
      "Writes that the store refused because another node wrote first.",
      samplesOf("conflicts_total"),
    ),
    counter(
      "simurgh_rooms_late_timers_total",
      "Timers that fired more than a second late.",
      samplesOf("late_timers_total"),
    ),
    counter(
      "simurgh_rooms_store_errors_total",
      "Requests to the store that failed or timed out.",
      samplesOf("store_errors_total"),
    ),
    counter(
      "simurgh_rooms_losses_total",
      "Number of times a room's clients were told of a gap.",
      samplesOf("losses_total"),
    ),
    counter("simurgh_rooms_crashes_total", "Room callbacks that threw.", samplesOf("crashes_total")),
  ];
}
