import type { NodeDetails } from "../protocol.js";
import { countText, make } from "./dom.js";
import type { Fleet } from "./fleet.js";

const topicsMax = 10;

type Row = readonly [where: string, what: string, upTo: string];

/** The handlers that block a node, then the topics whose clients are furthest behind. */
export function delayRows(fleet: Fleet): HTMLElement[] {
  const reports = fleet.reports();
  const rows = [...handlerRows(reports), ...topicRows(reports)];
  if (rows.length === 0) {
    return [make("tr", {}, make("td", { colSpan: 3 }, "No client is behind, and no handler blocks a node."))];
  }

  return rows.map(([where, ...cells]) => {
    const head = make("th", { scope: "row" }, where);
    return make("tr", { className: "wait" }, head, ...cells.map((cell) => make("td", {}, cell)));
  });
}

function handlerRows(reports: readonly NodeDetails[]): Row[] {
  const longest = new Map<string, number>();
  for (const [route, event, longestMs] of reports.flatMap((report) => report.blockingHandlers)) {
    const name = `${event} in ${route}`;
    longest.set(name, Math.max(longestMs, longest.get(name) ?? 0));
  }

  return [...longest].map(([name, longestMs]) => [
    name,
    "blocks the node",
    `${countText(longestMs)}\u00a0ms`,
  ]);
}

function topicRows(reports: readonly NodeDetails[]): Row[] {
  const topics = new Map<string, { clients: number; lagMs: number }>();
  for (const [topic, clients, lagMs] of reports.flatMap((report) => report.slowTopics)) {
    const others = topics.get(topic) ?? { clients: 0, lagMs: 0 };
    topics.set(topic, { clients: others.clients + clients, lagMs: Math.max(others.lagMs, lagMs) });
  }

  const slowest = [...topics].sort(([, a], [, b]) => b.lagMs - a.lagMs).slice(0, topicsMax);
  return slowest.map(([topic, { clients, lagMs }]) => [
    topic,
    `${countText(clients)} behind`,
    `${(lagMs / 1_000).toFixed(1)}\u00a0s`,
  ]);
}
