import type { NodeReport } from "../../cluster/node-report.js";
import { type BusyTopic, byActivity, type FleetFigures, type NodeDetails } from "../protocol.js";

const samplePeriodMs = 5_000;
const samplesMax = 60;
const reportsMsMax = 60_000;
/** A node that has not told of itself for so long is shown as silent. */
const silentMsMin = 4_000;

/** How a node is, in the order in which an operator wants to see it. */
const conditions = ["gone", "silent", "draining", "starting", "busy", "ready"] as const;

/** All that is known of the nodes, and of their last minutes. */
export class Fleet {
  nodes: ReadonlyMap<string, NodeReport> = new Map();
  atMs = 0;
  #monotonicMs = 0;
  /** The nodes at the beginning of each period, by its number. */
  readonly #samples = new Map<number, ReadonlyMap<string, NodeReport>>();
  /** When each node was last there, and its figures then. */
  readonly #last = new Map<string, { readonly atMs: number; readonly figures: NodeReport }>();
  /** The reports of each process, the oldest first: those of its last minute, and always the last one. */
  readonly #reports = new Map<string, { readonly atMs: number; readonly report: NodeDetails }[]>();
  /** When the process of each node has started. */
  readonly #startedAtMs = new Map<string, number>();

  /** Takes new figures. Returns what has changed with the nodes. */
  update(figures: FleetFigures): readonly string[] {
    const before = this.nodes;
    this.nodes = this.addSample(figures);
    this.atMs = figures.atMs;
    this.#monotonicMs = figures.monotonicMs;
    if (before.size === 0) return [];

    const lost = [...before.keys()].filter((name) => !this.nodes.has(name));
    for (const name of lost) this.#startedAtMs.delete(name);
    const changed = [...this.nodes].flatMap(([name, { stage }]) => {
      const known = before.get(name);
      if (known === undefined) return [`${name} has joined`];
      return known.stage === stage ? [] : [`${name} is ${stage}`];
    });
    return [...lost.map((name) => `${name} is gone`), ...changed];
  }

  /** Adds figures to the charts. Those from the history of a server can be older than the last ones. */
  addSample(figures: FleetFigures): ReadonlyMap<string, NodeReport> {
    const nodes = new Map(figures.nodes.map((node) => [node.name, node]));
    const { atMs } = figures;
    for (const [name, node] of nodes) {
      if (atMs >= (this.#last.get(name)?.atMs ?? 0)) this.#last.set(name, { atMs, figures: node });
    }

    const index = Math.floor(atMs / samplePeriodMs);
    if (!this.#samples.has(index)) this.#samples.set(index, nodes);
    for (const old of this.#samples.keys()) if (old <= index - samplesMax) this.#samples.delete(old);
    return nodes;
  }

  /** Takes a report. Returns whether the node has restarted without being gone in between. */
  report(report: NodeDetails): boolean {
    const { name, startedAtMs } = report;
    const before = this.#startedAtMs.get(name) ?? startedAtMs;
    this.#startedAtMs.set(name, startedAtMs);

    const process = `${name} ${startedAtMs}`;
    const reports = this.#reports.get(process) ?? [];
    this.#reports.set(process, reports);
    reports.push({ atMs: Date.now(), report });
    while ((reports[0]?.atMs ?? 0) < Date.now() - reportsMsMax) reports.shift();
    return startedAtMs !== before;
  }

  reportOf(name: string): NodeDetails | undefined {
    const last = [...this.#reports.values()].map((reports) => reports.at(-1)?.report);
    return last.findLast((report) => report?.name === name);
  }

  /** The last report of each node that is there. */
  reports(): readonly NodeDetails[] {
    return [...this.nodes.keys()].flatMap((name) => this.reportOf(name) ?? []);
  }

  /** Nodes of the last minutes, those first that need attention. */
  names(): readonly string[] {
    const names = new Set([...this.#samples.values(), this.nodes].flatMap((nodes) => [...nodes.keys()]));
    const rank = (name: string): number => conditions.indexOf(this.conditionOf(name));
    return [...names].sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, "en", { numeric: true }));
  }

  /** Without the nodes that were drained and have left, as in a deploy. */
  countExpected(): number {
    return this.names().filter((name) => this.nodes.has(name) || this.figuresOf(name)?.stage !== "draining")
      .length;
  }

  /** The figures of a node; of one that is gone the last ones. */
  figuresOf(name: string): NodeReport | undefined {
    return this.#last.get(name)?.figures;
  }

  /** Milliseconds since the node was last there. */
  goneMs(name: string): number {
    return this.atMs - (this.#last.get(name)?.atMs ?? this.atMs);
  }

  conditionOf(name: string): (typeof conditions)[number] {
    const node = this.nodes.get(name);
    if (node === undefined) return "gone";
    if (this.#monotonicMs - (node.measuredAtMs ?? 0) > silentMsMin) return "silent";
    if (node.stage !== "ready") return node.stage;
    return (node.values?.eventLoop ?? 0) > 0.8 ? "busy" : "ready";
  }

  /** One figure of a node over the last minutes, the oldest first. */
  history(name: string, figure: "connections" | "eventLoop" | "rssBytes"): readonly (number | undefined)[] {
    const first = Math.min(...this.#samples.keys());
    // A sample that comes late leaves its place empty.
    const at = (index: number) => this.#samples.get(index) ?? this.#samples.get(index - 1);
    return Array.from({ length: this.#periods }, (_, n) => at(first + n)?.get(name)?.values?.[figure]);
  }

  /** The time that the charts show: up to 5 minutes. */
  get historyMs(): number {
    return this.#periods * samplePeriodMs;
  }

  get #periods(): number {
    const known = [...this.#samples.keys()];
    return Math.max(...known) - Math.min(...known) + 1;
  }

  /**
   * Totals of all nodes together by kind: how much they have grown, and what they are since the start of the nodes. The
   * totals of nodes that have stopped or restarted since the page was opened are included.
   * `seconds`: in how long they have grown, 60 at most.
   */
  totals(group: keyof NodeDetails["totals"], withinMs = reportsMsMax) {
    const by = new Map<string, { grown: number; total: number }>();
    let spanMs = 0;
    for (const reports of this.#reports.values()) {
      const last = reports.at(-1);
      if (last === undefined) continue;

      const first = reports.find(({ atMs }) => atMs >= Date.now() - withinMs) ?? last;
      spanMs = Math.max(spanMs, last.atMs - first.atMs);
      for (const [kind, count] of Object.entries(last.report.totals[group] ?? {})) {
        const { grown, total } = by.get(kind) ?? { grown: 0, total: 0 };
        const before = first.report.totals[group]?.[kind] ?? 0;
        by.set(kind, { grown: grown + count - before, total: total + count });
      }
    }
    return { by, seconds: spanMs / 1_000 };
  }

  /** The topics of all nodes that are there, the busiest first. */
  topics(): readonly BusyTopic[] {
    const topics = new Map<string, BusyTopic>();
    for (const name of this.nodes.keys()) {
      for (const [topic, clients, messagesPerS] of this.reportOf(name)?.rooms ?? []) {
        const [, others, most] = topics.get(topic) ?? [topic, 0, 0];
        // Each node with clients in the topic gets every broadcast.
        topics.set(topic, [topic, others + clients, Math.max(most, messagesPerS)]);
      }
    }
    return [...topics.values()].sort(byActivity).slice(0, 10);
  }
}
