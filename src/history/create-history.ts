import type { SessionHost } from "../channels/host.js";
import { isJoinable } from "../channels/joinable-topics.js";
import type { HistoryLimits } from "../options/history-limits.js";
import { textHash } from "../shared/text-hash.js";
import { type HistoryContext, NodeHistory } from "./node-history.js";

/** The history of a node, if one of its channels keeps events. */
export function createHistory(
  mounts: () => readonly SessionHost[],
  sockets: readonly SessionHost["socket"][],
  context: Omit<HistoryContext, "limits" | "eventsOf" | "missed">,
  limits: HistoryLimits,
): NodeHistory | undefined {
  const routes = sockets.flatMap((socket) => socket.routes);
  if (routes.every(([, { callbacks }]) => callbacks.history === undefined)) return undefined;

  return new NodeHistory({
    ...context,
    limits,
    eventsOf: (topic) => keptEventsOf(mounts(), topic),
    missed: (topic, position) => {
      for (const { feeds } of mounts()) feeds.missed(topic, position);
    },
  });
}

/** Equal on nodes whose channels keep the same events. */
export function keptEventsHash(sockets: readonly SessionHost["socket"][]): string {
  const eventsByPattern = sockets
    .flatMap((socket) => socket.routes)
    .map(([pattern, { callbacks }]) => [pattern, [...(callbacks.history ?? [])].sort()]);

  return textHash(JSON.stringify(eventsByPattern.sort())).toString(36);
}

/** Clients of several sockets can be in one topic, and the channel of any socket can keep its events. */
function keptEventsOf(mounts: readonly SessionHost[], topic: string): ReadonlySet<string> | undefined {
  let events: ReadonlySet<string> | undefined;

  for (const { routes } of mounts) {
    const route = routes.match(topic);
    const ofRoute = route?.callbacks.history;
    // The pattern `*` also matches the topics of the nodes and the dashboard, which clients cannot join.
    if (ofRoute === undefined || ofRoute === events || !isJoinable(topic, route?.pattern)) continue;

    events = events === undefined ? ofRoute : new Set([...events, ...ofRoute]);
  }

  return events;
}
