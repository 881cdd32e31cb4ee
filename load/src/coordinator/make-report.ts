import { availableParallelism } from "node:os";
import { type Json, mapTexts } from "../json.js";
import { type Assertion, holds, parseAssertion } from "../report/assertion.js";
import { basisOf } from "../report/metrics.js";
import {
  type AssertResult,
  type LoadReport,
  type RunEnd,
  type RunEvent,
  reportVersion,
} from "../report/report.js";
import type { LoadPlan } from "../scenario/plan.js";
import type { Collector } from "./collector.js";
import { failureReasons } from "./failure-reasons.js";
import { generatorLimit } from "./generator-limit.js";
import type { PoolWorker } from "./worker-pool.js";

export interface RunFacts {
  readonly plan: LoadPlan;
  readonly startedAt: string;
  readonly ended: RunEnd;
  readonly collector: Collector;
  readonly pool: { readonly workers: readonly PoolWorker[] };
  readonly events: readonly RunEvent[];
  /** The failed hooks with their output. */
  readonly failedHooks: readonly string[];
  readonly goUs: number | undefined;
  readonly publishedUntilUs: number | undefined;
  readonly joinedAtGo: number;
  readonly joinedAtEnd: number;
}

/** Creates the report of a run. */
export function makeReport(facts: RunFacts): LoadReport {
  const { plan, collector, goUs, publishedUntilUs, ended } = facts;
  const { figures, histograms } = collector.distributions();
  const timeline = collector.timeline();
  const perSecond = collector.perSecond(goUs ?? 0);
  const totals = {
    counters: collector.counters,
    latencies: figures,
    throughput: perSecond.delivered ?? 0,
    perSecond,
    joined: facts.joinedAtGo,
    joinedAtEnd: facts.joinedAtEnd,
    joinedMax: Math.max(0, ...timeline.map(({ joined }) => joined)),
    openMax: Math.max(0, ...timeline.map(({ open }) => open)),
    disconnectsPerClient: collector.disconnectsPerClient(),
  };
  const asserts = checkAsserts({ totals }, plan.asserts);
  const generator = generatorLimit({
    watches: collector.watches(goUs ?? 0, publishedUntilUs ?? Number.POSITIVE_INFINITY),
    sendLag: figures.sendLag,
    broadcast: figures.broadcast ?? figures.change,
  });
  return {
    format: "phoenix-load",
    version: reportVersion,
    name: plan.name,
    startedAt: facts.startedAt,
    result: {
      failedBecause: failureReasons(facts, asserts),
      ...(ended === "no client joined" ? { limit: "none", text: "Nothing was measured." } : generator),
    },
    ended,
    warnings: warningsOf(facts),
    scenario: withoutSecrets(plan),
    measuredFromS: goUs === undefined ? null : goUs / 1e6,
    measuredToS: publishedUntilUs === undefined ? null : publishedUntilUs / 1e6,
    totals,
    histograms,
    failures: collector.failures(),
    timeline,
    events: facts.events.toSorted((a, b) => a.atS - b.atS),
    workers: workersOf(facts),
    machine: {
      node: process.version,
      cpus: availableParallelism(),
      platform: `${process.platform} ${process.arch}`,
    },
    asserts,
    search: null,
  };
}

/** Checks all assertions. */
export function checkAsserts(report: Pick<LoadReport, "totals">, texts: readonly string[]): AssertResult[] {
  const parsed = texts.map(parseAssertion).filter((one): one is Assertion => typeof one !== "string");
  return parsed.map((assertion) => {
    const value = measuredBy(report, assertion);
    return { text: assertion.text, value, passed: value !== null && holds(assertion, value) };
  });
}

function measuredBy({ totals }: Pick<LoadReport, "totals">, { subject }: Assertion): number | null {
  if ("counter" in subject) {
    const basis = basisOf[subject.counter];
    const isMeasured = basis === undefined || totals.counters[basis] > 0;
    return isMeasured ? totals.counters[subject.counter] : null;
  }
  if ("gauge" in subject) return totals[subject.gauge];
  return totals.latencies[subject.latency]?.[subject.stat] ?? (subject.stat === "count" ? 0 : null);
}

function warningsOf({ collector, pool }: RunFacts): string[] {
  const { published, unsent, foreign } = collector.counters;
  const warnings: string[] = [];
  if (unsent > 0)
    warnings.push(`${unsent} messages were due while no client could send them (${published} were sent).`);
  if (foreign > 0) warnings.push(`${foreign} messages arrived at clients that had not joined their topic.`);
  const errorUs = Math.max(0, ...pool.workers.map(({ clockErrorUs }) => clockErrorUs));
  if (errorUs > 0) {
    warnings.push(
      `Latencies between different machines can be off by ${Math.ceil(errorUs)} µs, because their clocks differ.`,
    );
  }
  return warnings;
}

function workersOf({ collector, pool, plan }: RunFacts): LoadReport["workers"] {
  const watches = collector.watches(0, Number.POSITIVE_INFINITY);
  return pool.workers.map(({ host, pid, clockErrorUs }, worker) => {
    const measured = watches.get(worker) ?? [];
    const max = (values: readonly number[]) => Math.max(0, ...values);
    return {
      worker,
      host,
      pid,
      clients: Math.ceil((plan.connections - worker) / pool.workers.length),
      cpuMean: measured.reduce((sum, { cpu }) => sum + cpu, 0) / Math.max(1, measured.length),
      cpuMax: max(measured.map(({ cpu }) => cpu)),
      loopP99Ms: max(measured.map(({ loopP99Ms }) => loopP99Ms)),
      loopMaxMs: max(measured.map(({ loopMaxMs }) => loopMaxMs)),
      rssBytesMax: max(measured.map(({ rssBytes }) => rssBytes)),
      clockErrorUs,
    };
  });
}

const secretName = /token|secret|passw|key|auth|cookie/i;

/** Reports are shared, so possible secrets are removed. */
function withoutSecrets(plan: LoadPlan): LoadPlan {
  const hide = (values: Readonly<Record<string, string>>) =>
    Object.fromEntries(Object.entries(values).map(([name, text]) => [name, hidden(text, name)]));
  const hideWithin = (value: Json) => mapTexts(value, hidden);
  return {
    ...plan,
    urls: plan.urls.map(hideInUrl),
    params: hide(plan.params),
    headers: hide(plan.headers),
    authToken: plan.authToken === null ? null : "[hidden]",
    tokens: plan.tokens.length > 0 ? [`[${plan.tokens.length} hidden]`] : [],
    topics: { ...plan.topics, join: hideWithin(plan.topics.join) },
    presence: { ...plan.presence, payload: hideWithin(plan.presence.payload) },
  };
}

function hidden(text: string, name: string): string {
  return secretName.test(name) ? "[hidden]" : text;
}

function hideInUrl(text: string): string {
  const url = new URL(text);
  if (url.password !== "") url.password = "hidden";
  for (const [name, value] of [...url.searchParams]) url.searchParams.set(name, hidden(value, name));
  return url.href;
}
