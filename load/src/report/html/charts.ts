import { decodeFromCompressedBase64 } from "hdr-histogram-js";
import { type CounterName, type LatencyName, mainLatency } from "../metrics.js";
import type { LoadReport, RunEvent, TimelinePoint } from "../report.js";
import { type ChartSpec, chart, type Series } from "./chart.js";

/** The percentiles on the x axis of the distribution chart, as far as there are values. */
const percentiles = [0, 10, 25, 50, 75, 90, 95, 99, 99.9, 99.99, 99.999];

/** All charts of a report. */
export function chartsOf(report: LoadReport): string {
  const { timeline, measuredFromS, measuredToS } = report;
  const xs = timeline.map(({ fromS, toS }) => (fromS + toS) / 2);
  const measured = measuredFromS === null ? null : ([measuredFromS, measuredToS ?? xs.at(-1) ?? 0] as const);
  const shared = { xs, events: markedEvents(report), measured };
  const specs = [...timeCharts(timeline).map((one) => ({ ...shared, ...one })), distribution(report)];
  return specs.map(chart).join("\n");
}

/** The marked events, in the order of their numbers. */
export function markedEvents({ events }: LoadReport): RunEvent[] {
  return events.filter(({ kind, atS }) => kind !== "phase" || atS > 0.5);
}

/** A chart of counters per second. Lines that are always zero are omitted, unless it is the only one. */
interface RateChart extends Pick<ChartSpec, "title" | "about" | "empty"> {
  readonly style?: Series["style"];
  readonly lines: readonly (readonly [name: string, color: string, ...counters: CounterName[]])[];
}

const rateCharts: readonly RateChart[] = [
  {
    title: "Deliveries per second",
    about: "a message to ten clients counts as ten deliveries",
    style: "area",
    lines: [["delivered", "a", "delivered"]],
  },
  {
    title: "Lost deliveries per second, by cause",
    about: "by the time the message was sent",
    empty: "Nothing was lost.",
    style: "bars",
    lines: [
      ["unknown cause", "d", "lostSteady"],
      ["around a kill", "b", "lostKill"],
      ["connection lost", "e", "lostDisconnect"],
      ["within a second after a join", "c", "lostAtJoin"],
      ["slow reader", "max", "lostSlow"],
    ],
  },
  {
    title: "Other errors per second",
    about: "connection errors, and late, duplicate or reordered deliveries",
    empty: "There were no other errors.",
    lines: [
      ["late deliveries", "b", "late"],
      ["duplicated", "e", "duplicated"],
      ["reordered", "c", "reordered"],
      ["lost connections", "d", "disconnects"],
      ["failed connects and joins", "a", "connectErrors", "joinErrors"],
    ],
  },
  {
    title: "Rates",
    about: "client actions per second",
    lines: [
      ["messages published", "c", "published"],
      ["connections opened", "b", "connects"],
      ["joins", "e", "joins"],
    ],
  },
];

function rateChart({ lines, style = "line", ...texts }: RateChart, timeline: readonly TimelinePoint[]) {
  const series = lines.map(([name, color, ...counters]): Series => {
    const sum = (point: TimelinePoint) => counters.reduce((all, one) => all + (point.counters[one] ?? 0), 0);
    return { name, color, style, values: timeline.map((point) => sum(point) / (point.toS - point.fromS)) };
  });
  const shown = series.filter(({ values }) => lines.length === 1 || values.some((value) => value !== 0));
  return { ...texts, format: "count", series: shown } as const;
}

/** The charts with one value for each period. */
function timeCharts(timeline: readonly TimelinePoint[]): Omit<ChartSpec, "xs">[] {
  const of = (value: (point: TimelinePoint) => number | undefined) =>
    timeline.map((point) => value(point) ?? null);
  const main = mainLatency((name) => timeline.some(({ latencies }) => name in latencies));
  const latency = (stat: "p50" | "p90" | "p99" | "max") => of(({ latencies }) => latencies[main]?.[stat]);
  return [
    {
      title: `Latency of ${{ broadcast: "broadcasts", change: "changes", reply: "replies" }[main]}`,
      about: "from a message's scheduled time to each delivery; logarithmic",
      format: "ms",
      log: true,
      wide: true,
      series: [
        { name: "max", color: "max", style: "dashed", values: latency("max") },
        { name: "p99", color: "p99", values: latency("p99") },
        { name: "p90", color: "p90", values: latency("p90") },
        { name: "p50", color: "p50", values: latency("p50") },
      ],
    },
    {
      title: "Clients",
      about: "open connections, and clients that have joined all their topics (minimum of each period)",
      format: "count",
      series: [
        { name: "open", color: "b", values: of(({ open }) => open) },
        { name: "joined", color: "a", style: "area", values: of(({ joinedMin }) => joinedMin) },
      ],
    },
    ...rateCharts.map((one) => rateChart(one, timeline)),
    {
      title: "Load generator: CPU",
      about: "CPU usage of the busiest worker; near 100 %, the generator is the limit",
      format: "percent",
      series: [{ name: "CPU", color: "e", style: "area", values: of(({ cpuMax }) => cpuMax) }],
    },
    {
      title: "Load generator: delay",
      about: "this delay can inflate the measured latencies; logarithmic",
      format: "ms",
      log: true,
      series: [
        {
          name: "event loop delay, max",
          color: "e",
          style: "dashed",
          values: of(({ loopMaxMs }) => loopMaxMs),
        },
        { name: "send lag, p99", color: "b", values: of(({ latencies }) => latencies.sendLag?.p99) },
      ],
    },
  ];
}

function distribution({ histograms }: LoadReport): ChartSpec {
  const shown: readonly (readonly [LatencyName, string])[] = [
    ["broadcast", "a"],
    ["change", "a"],
    ["reply", "c"],
    ["join", "b"],
    ["connect", "e"],
    ["reconnect", "d"],
  ];
  const series = shown.flatMap(([name, color]): Series[] => {
    const text = histograms[name];
    if (text === undefined) return [];
    const histogram = decodeFromCompressedBase64(text);
    const isKnown = (percentile: number) =>
      percentile <= 50 || histogram.totalCount * (1 - percentile / 100) >= 1;
    const at = (percentile: number) =>
      isKnown(percentile) ? Math.max(0.001, histogram.getValueAtPercentile(percentile) / 1_000) : null;
    return [{ name, color, values: percentiles.map(at) }];
  });
  const known = percentiles.filter((_, i) => series.some(({ values }) => values[i] !== null));
  return {
    title: "Latency distributions",
    about: "by percentile; logarithmic",
    xs: known.map((_, i) => i),
    xLabels: known.map((percentile) => (percentile === 0 ? "min" : `p${percentile}`)),
    format: "ms",
    log: true,
    series: series.map((one) => ({ ...one, values: one.values.slice(0, known.length) })),
  };
}
