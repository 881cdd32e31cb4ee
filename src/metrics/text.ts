/** Label values by label name. Both come from the application, never from a client. */
export type Labels = Readonly<Record<string, string>>;

export interface Sample {
  readonly value: number;
  readonly labels?: Labels;
  /** Appended to the metric's name, as for the parts of a histogram. */
  readonly suffix?: "_bucket" | "_sum" | "_count";
}

export interface Metric {
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly help: string;
  readonly samples: readonly Sample[];
}

type Values = number | readonly Sample[];

export function gauge(name: string, help: string, values: Values): Metric {
  return { name, type: "gauge", help, samples: samplesOf(values) };
}

export function counter(name: string, help: string, values: Values): Metric {
  return { name, type: "counter", help, samples: samplesOf(values) };
}

function samplesOf(values: Values): readonly Sample[] {
  return typeof values === "number" ? [{ value: values }] : values;
}

/** Writes metrics in the text format of Prometheus. A metric without samples is left out. */
export function metricsText(metrics: readonly Metric[]): string {
  return metrics.map(textOf).join("");
}

function textOf({ name, type, help, samples }: Metric): string {
  if (samples.length === 0) return "";
  const lines = samples.map(
    ({ value, labels = {}, suffix = "" }) => `${name}${suffix}${labelsText(labels)} ${value}\n`,
  );
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function labelsText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escaped(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}

/** A metric in the text format: its head with the name, and its samples. */
const METRIC = /(# HELP (\S+) .*\n# TYPE .*\n)((?:[^#].*\n)*)/g;

/**
 * Joins the metrics of several nodes to one text. Each sample gets the label `instance` with the name of its node, as in
 * the federation of Prometheus.
 */
export function mergeMetrics(texts: Iterable<readonly [instance: string, text: string]>): string {
  const merged = new Map<string, string>();
  for (const [instance, text] of texts) {
    const label = `instance="${escaped(instance)}"`;
    for (const [, head = "", name = "", samples = ""] of text.matchAll(METRIC)) {
      const labelled = samples.replace(/^(\w+)(\{?)/gm, (_, sample: string, brace: string) =>
        brace === "" ? `${sample}{${label}}` : `${sample}{${label},`,
      );
      merged.set(name, (merged.get(name) ?? head) + labelled);
    }
  }
  return [...merged.values()].join("");
}
