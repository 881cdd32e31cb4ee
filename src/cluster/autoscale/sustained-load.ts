import { type NodeReport, type SignalName, type SignalValues, signalNames } from "../node-report.js";

/** Long enough to tell a spike from load, and short enough to add a node within 30 s. */
const windowS = 20;

/** How many seconds of the window a signal may be high without counting. */
const spikeSecondsMax = {
  eventLoop: 5,
  rssBytes: 5,
  queuedBytes: 5,
  // A node reports the lag to its slowest peer, so this signal has the spikes of the whole fleet.
  publishLagMs: 15,
};

interface Sample {
  readonly atMs: number;
  readonly values: SignalValues;
}

/**
 * The recent load of each node, without its spikes. Each node is smoothed separately: in the sum of a large fleet, spikes that take
 * turns would look like steady load.
 */
export class SustainedLoad {
  /** By node, oldest first. The first sample marks the start of the window. */
  #samples = new Map<string, readonly Sample[]>();

  /** Call it with the whole fleet, about as often as the nodes report. */
  record(nodes: readonly NodeReport[]): void {
    const before = this.#samples;
    this.#samples = new Map();

    for (const { name, stage, measuredAtMs: atMs, values } of nodes) {
      if (stage !== "ready" || atMs === undefined || values === undefined) continue;

      const earlier = (before.get(name) ?? []).filter((sample) => sample.atMs < atMs);
      const start = earlier.findLastIndex((sample) => sample.atMs <= atMs - windowS * 1_000);
      this.#samples.set(name, [...earlier.slice(Math.max(0, start)), { atMs, values }]);
    }
  }

  /** The report with its sustained values. Connections stay as they are, because a rise must add nodes at once. */
  of<Report extends NodeReport>(node: Report): Report {
    const seconds = valuesBySecond(this.#samples.get(node.name) ?? []);
    const values: { [Name in SignalName]?: number } = {};

    for (const signal of signalNames) {
      const value = signal === "connections" ? node.values?.connections : cappedMean(seconds, signal);
      if (value !== undefined) values[signal] = value;
    }
    return { ...node, values };
  }
}

/**
 * A sample stands for the time since the previous one, because a blocked node reports late. Empty until the samples fill the window:
 * a new node's load is still in the windows of the nodes that it came from, and would count twice.
 */
function valuesBySecond(samples: readonly Sample[]): readonly SignalValues[] {
  const [first] = samples;
  const last = samples.at(-1);
  if (first === undefined || last === undefined || last.atMs - first.atMs < windowS * 1_000) return [];

  return Array.from({ length: windowS }, (_, ageS) => {
    const middleMs = last.atMs - (ageS + 0.5) * 1_000;
    return (samples.find(({ atMs }) => atMs >= middleMs) ?? last).values;
  });
}

/** The mean, with the highest seconds lowered to the next value. In a plain mean, one large spike would outweigh the rest. */
function cappedMean(
  seconds: readonly SignalValues[],
  signal: keyof typeof spikeSecondsMax,
): number | undefined {
  const descending = seconds.flatMap((values) => values[signal] ?? []).sort((a, b) => b - a);
  const spikes = Math.floor((descending.length * spikeSecondsMax[signal]) / windowS);
  const cap = descending[spikes];
  if (cap === undefined) return undefined;

  return descending.reduce((sum, value) => sum + Math.min(value, cap), 0) / descending.length;
}
