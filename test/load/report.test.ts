import { describe, expect, it } from "vitest";
import { Collector, distributionOf } from "../../load/src/coordinator/collector.js";
import { makeReport, type RunFacts } from "../../load/src/coordinator/make-report.js";
import { searchLimit } from "../../load/src/coordinator/search.js";
import { compareReports } from "../../load/src/report/compare.js";
import { htmlOf } from "../../load/src/report/html/page.js";
import { linearScale, logScale } from "../../load/src/report/html/scale.js";
import { type CounterName, counterNames } from "../../load/src/report/metrics.js";
import type { LoadReport } from "../../load/src/report/report.js";
import { summaryOf } from "../../load/src/report/summary.js";
import type { LoadPlan } from "../../load/src/scenario/plan.js";
import type { LoadScenario } from "../../load/src/scenario/scenario.js";
import { createHistogram, Recorder } from "../../load/src/worker/recorder.js";
import { planOf } from "../support/load/load-run.js";

const status = { open: 2, joined: 2, joinedMin: 1, gone: 0, clients: 2 };
const isPublishing = true;
const watch = { cpu: 0.2, loopP99Ms: 1, loopMaxMs: 2, rssBytes: 5e7 };

/** A report of two workers with these latencies, in milliseconds, and counters. */
function report(
  latenciesMs: readonly number[],
  scenario: Partial<LoadScenario> = {},
  {
    counts = {},
    failure = "connect: <ECONNREFUSED>",
    ...facts
  }: Partial<RunFacts> & {
    counts?: Partial<Record<CounterName, number>>;
    failure?: string;
  } = {},
): LoadReport {
  const plan = planOf({ url: "ws://user:pass@localhost:4000/socket", connections: 4, ...scenario });
  const collector = new Collector(1);
  for (const worker of [0, 1]) {
    const recorder = new Recorder();
    for (const ms of latenciesMs) recorder.time("broadcast", ms * 1_000);
    recorder.count("delivered", latenciesMs.length);
    for (const name of counterNames) recorder.count(name, counts[name] ?? 0);
    recorder.fail(failure);
    collector.add(worker, { fromUs: 0, toUs: 1e6, isPublishing, status, recorded: recorder.take(), watch });
  }
  return makeReport({
    ...{
      plan,
      collector,
      startedAt: "2026-01-01T00:00:00.000Z",
      ended: "done",
      pool: { workers: [] },
      goUs: 0,
    },
    ...{ events: [{ atS: 1, name: "a <hook>", kind: "hook", result: null }], failedHooks: [] },
    ...{ publishedUntilUs: 1e6, joinedAtGo: plan.connections, joinedAtEnd: plan.connections },
    ...facts,
  });
}

describe("the measurements of the workers", () => {
  it("are merged, not averaged", () => {
    const [all, collector] = [createHistogram(), new Collector(1)];
    for (const [worker, base] of [0, 100, 90_000, 70_000_000, 599_990_000].entries()) {
      const recorder = new Recorder();
      for (let n = 0; n < 1_000; n++) {
        recorder.time("broadcast", base + n * 7);
        all.recordValue(base + n * 7);
      }
      collector.add(worker, { fromUs: 0, toUs: 1e6, isPublishing, status, recorded: recorder.take(), watch });
    }
    const { max, ...figures } = distributionOf(all);
    const merged = collector.distribution("broadcast");
    expect(merged).toMatchObject(figures);
    // Histograms have a precision of three digits.
    expect(Math.abs((merged?.max ?? 0) / max - 1)).toBeLessThan(0.001);
  });

  it("become a timeline with the status of all clients", () => {
    const [point] = report([1, 2, 3]).timeline;
    expect(point).toMatchObject({ fromS: 0, toS: 1, open: 4, joined: 4, joinedMin: 2 });
    expect(point?.latencies.broadcast?.count).toBe(6);
  });
});

describe("the rate of deliveries", () => {
  it("excludes the time in which a worker does not publish", () => {
    const collector = new Collector(1);
    const addReport = (
      worker: number,
      fromS: number,
      toS: number,
      delivered: number,
      isPublishing: boolean,
    ) => {
      const recorder = new Recorder();
      recorder.count("delivered", delivered);
      const span = { fromUs: fromS * 1e6, toUs: toS * 1e6 };
      collector.add(worker, { ...span, isPublishing, status, recorded: recorder.take(), watch });
    };
    addReport(0, 0, 1, 7, false);
    addReport(0, 1, 3, 20, true);
    addReport(1, 1, 5, 40, true);
    addReport(0, 3, 4, 500, false);
    expect(collector.perSecond(1e6)).toEqual({ delivered: 20 });
  });
});

describe("a period without a report of a worker", () => {
  it("has the last status of its clients", () => {
    const collector = new Collector(1);
    for (const [worker, atS] of [
      [0, 0.1],
      [1, 0.9],
      [0, 1.1],
      [0, 2.1],
      [1, 2.1],
    ] as const) {
      const recorded = new Recorder().take();
      collector.add(worker, { fromUs: atS * 1e6, toUs: atS * 1e6, isPublishing, status, recorded, watch });
    }
    expect(collector.timeline().map(({ joined }) => joined)).toEqual([4, 4, 4]);
  });
});

describe("late results of messages", () => {
  it("count in the period in which the messages were sent", () => {
    const [recorder, collector] = [new Recorder(), new Collector(2)];
    const addReport = (atS: number) => {
      const span = { fromUs: (atS - 1) * 1e6, toUs: atS * 1e6 };
      collector.add(0, { ...span, isPublishing, status, recorded: recorder.take(), watch });
    };
    for (let atS = 1; atS <= 12; atS++) addReport(atS);
    for (const sentUs of [2.1e6, 3.9e6, 4.1e6]) recorder.countAt(sentUs, "lost", 1);
    addReport(13);
    expect(collector.timeline().map(({ counters }) => counters.lost ?? 0)).toEqual([0, 2, 1, 0, 0, 0, 0]);
    expect(collector.counters.lost).toBe(3);
  });
});

describe("a load report", () => {
  it("contains no secrets", () => {
    const text = JSON.stringify(
      report([1], {
        ...{ params: { apikey: "s3cr3t", user: "u1" }, authToken: "s3cr3t", tokens: ["s3cr3t"] },
        topics: { name: "room:1", join: { deep: [{ token: "s3cr3t" }] } },
      }),
    );
    expect(text).not.toMatch(/s3cr3t|:pass@/);
    expect(text).toContain("u1");
  });

  it("has a summary that begins with the result", () => {
    const [first, ...rest] = summaryOf(report([1, 5, 9])).split("\n");
    expect(first).toMatch(/^The generator was not the limit/);
    expect(rest.join("\n")).toContain("connect: <ECONNREFUSED>");
  });

  it("can be written as a page without external resources, with escaped names", () => {
    const page = htmlOf(report([1, 5, 9], { name: "<b>bold</b>" }));
    expect(page).not.toMatch(/<b>bold|<hook>|src=|href=|@import|url\(/);
    expect(page.match(/<svg /g)?.length).toBeGreaterThanOrEqual(4);
  });

  it("can be written as a page if nothing was measured", () => {
    expect(htmlOf(report([]))).toContain("Nothing was measured.");
  });

  it("is compared with another one by ratios, with the differences of the scenarios", () => {
    const [before, after] = [report([10]), report([20], { vsn: 1 })];
    const text = compareReports([
      { file: "a.json", report: before },
      { file: "b.json", report: after },
    ]);
    expect(text).toContain("These runs differ in vsn 2 / 1.");
    expect(text).toMatch(/broadcast\.p50 +10\.0 ms +20\.0 ms {2}x2\.00/);
  });
});

describe("a load run", () => {
  const publish = { rate: 10 };
  const hook = { at: "3s", name: "deploy", run: "true" };

  it("passes if everything in its scenario has happened", () => {
    const passed = report([1], { publish }, { counts: { published: 5 } });
    expect(passed.result.failedBecause).toEqual([]);
    expect(passed.totals).toMatchObject({ throughput: 2, perSecond: { published: 10 } });
  });

  it.each<[string, Partial<LoadScenario>, NonNullable<Parameters<typeof report>[2]>, RegExp]>([
    ["clients did not join", {}, { joinedAtGo: 3, joinedAtEnd: 3 }, /^Only 3 of 4 clients joined/],
    [
      "no client joined",
      {},
      { ended: "no client joined", joinedAtGo: 0 },
      /^No client joined: connect: <ECONN/,
    ],
    [
      "the path of the socket is missing",
      {},
      { ended: "no client joined", failure: "connect: status 404" },
      /^No client joined: connect: status 404 \(2 times\)\. Does the URL have the path/,
    ],
    ["clients were disconnected at its end", {}, { joinedAtEnd: 0 }, /^4 of 4 clients were not joined/],
    ["a worker was lost", {}, { ended: "workers lost" }, /^A worker was lost/],
    ["nothing was published", { publish }, {}, /^Only 0 of 0 messages were sent/],
    ["few messages were sent", { publish }, { counts: { published: 4, unsent: 1 } }, /^Only 8 of 10 mess/],
    [
      "nothing was delivered",
      { publish },
      { counts: { published: 4, delivered: -1 } },
      /^None of 8 messages/,
    ],
    [
      "nothing was answered",
      { publish: { ...publish, expect: "reply" } },
      { counts: { published: 4 } },
      /^The server accepted none of 8 messages/,
    ],
    [
      "every message was refused",
      { publish: { ...publish, expect: "none" } },
      { counts: { published: 4, publishErrors: 4 } },
      /^The server accepted none of 8 messages/,
    ],
    ["a hook failed", {}, { failedHooks: ["deploy: exit code 1"] }, /^A hook failed: deploy: exit code 1/],
    ["a hook never ran", { duration: "2s", hooks: [hook] }, {}, /^"deploy" did not run/],
    ["a storm never ran", { duration: "2s", storms: [{ at: "2s" }] }, {}, /^"storm" did not run/],
  ])("fails if %s, and the summary starts with the reason", (_what, scenario, facts, reason) => {
    const failed = report([1], scenario, facts);
    expect(failed.result.failedBecause).toEqual([expect.stringMatching(reason)]);
    expect(summaryOf(failed)).toMatch(/^FAILED: /);
    expect(htmlOf(failed)).toContain("<b>FAILED:</b>");
  });

  it("may be incomplete if an assertion accepts it", () => {
    const partial = { joinedAtGo: 3, joinedAtEnd: 1 };
    const assert = ["joined >= 3", "joinedAtEnd >= 1"];
    expect(report([1], { assert }, partial).result.failedBecause).toEqual([]);
    expect(
      report([1], { assert: ["joined >= 4", "joinedAtEnd >= 1"] }, partial).result.failedBecause,
    ).toEqual(["joined >= 4 failed: the value was 3."]);
  });

  it("fails if nothing was measured for an assertion", () => {
    const assert = [
      "lost == 0",
      "disconnects == 0",
      "reply.p99 < 100",
      "heartbeatErrors == 0",
      "published == 0",
    ];
    const { asserts, result } = report([], { assert }, { counts: { connects: 2 } });
    expect(asserts.map(({ value }) => value)).toEqual([null, 0, null, null, 0]);
    expect(result.failedBecause).toEqual(
      ["lost == 0", "reply.p99 < 100", "heartbeatErrors == 0"].map(
        (text) => `Nothing was measured for ${text}.`,
      ),
    );
  });
});

describe("the scale of a chart", () => {
  it("ranges from 0 to a round number above all values", () => {
    expect(linearScale(37, 100).ticks).toEqual([0, 10, 20, 30, 40]);
    expect(linearScale(0, 100).ticks.length).toBeGreaterThan(1);
  });

  it("with powers of ten includes all values", () => {
    expect(logScale(0.3, 250, 90).ticks).toEqual([0.1, 1, 10, 100, 1_000]);
    expect(logScale(1, 100, 90).at(10)).toBeCloseTo(45);
  });
});

describe("the search for a limit", () => {
  const search = {
    what: "connections",
    bound: "broadcast.p99 < 50ms",
    from: 100,
    to: 10_000,
    runs: 20,
  } as const;
  const limited = (limit: number) => async (plan: LoadPlan) => {
    return report([plan.connections <= limit ? 10 : 80], { connections: plan.connections });
  };

  it("has an error below 6 %", async () => {
    const plan = planOf({ url: "ws://x/", connections: 1 });
    const found = await searchLimit(plan, search, limited(3_210));
    expect(found.search?.best).toBeGreaterThan(3_210 * 0.94);
    expect(found.search?.best).toBeLessThanOrEqual(3_210);
    expect(found.scenario.connections).toBe(found.search?.best);
  });

  it("finds nothing if the first value fails, and stops at the largest value", async () => {
    const plan = planOf({ url: "ws://x/", connections: 1 });
    const none = await searchLimit(plan, { ...search, runs: 3 }, limited(0));
    expect(none.search?.best).toBeNull();
    expect(none.result.failedBecause).toEqual(["No value of connections passed broadcast.p99 < 50ms."]);
    expect((await searchLimit(plan, search, limited(1e9))).search?.best).toBe(10_000);
  });
});
