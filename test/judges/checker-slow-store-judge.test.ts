import { describe, expect, it } from "vitest";
import type { ChangeCause } from "../checker/node/ledger-events.js";
import type { Push, Seen } from "../checker/workloads/room-judge.js";
import { judgeSlowPeriod } from "../checker/workloads/slow-store-judge.js";

const topic = "ledger:1";
const period = { topic, fromMs: 1_000, untilMs: 12_000 };

function start(id: string, sentAtMs: number, result?: Push["result"]): Push {
  return { id, topic, action: "start", delayMs: 0, isRepeated: false, sentAtMs, result };
}

function heard(id: string, atMs: number): Seen {
  return { type: "changed", count: 1, cause: ["push", id], nowMs: atMs, atMs };
}

/** The tasks `early` and `late` are not done, but other faults may have met them. */
function goodRun() {
  const ledger: ChangeCause[] = [["task", "a", 1, 3]];
  const pushes = [start("early", 900), start("a", 2_000), start("late", 9_500)];
  return { ledger, pushes, seen: pushes.map(({ id, sentAtMs }) => heard(id, sentAtMs + 200)) };
}

type Change = (run: ReturnType<typeof goodRun>) => unknown;

function violationsOf(change: Change): string[] {
  const run = goodRun();
  change(run);

  const views = [{ client: "ws1", topic, seen: run.seen }];
  const evidence = { pushes: run.pushes, views, ledgers: { [topic]: run.ledger } };
  return judgeSlowPeriod(evidence, period).map(({ kind }) => kind);
}

describe("the checker's judge of a slow store", () => {
  const unavailable = { status: "error", reason: "store unavailable" } as const;

  it.each<[string, Change]>([
    ["nothing goes wrong", () => {}],
    ["a push fails before the period", ({ pushes }) => pushes.push(start("b", 500, unavailable))],
    ["a push fails after the period", ({ pushes }) => pushes.push(start("b", 11_000, unavailable))],
  ])("finds nothing if %s", (_what, change) => {
    expect(violationsOf(change)).toEqual([]);
  });

  it.each<[string, Change]>([
    ["standstill", ({ seen }) => seen.pop()],
    ["standstill", ({ seen }) => seen.splice(0, 2)],
    ["standstill", ({ seen }) => seen.splice(0)],
    ["refused", ({ pushes }) => pushes.push(start("b", 2_000, unavailable))],
    ["task interrupted", ({ ledger }) => ledger.splice(0, 1, ["task", "a", 1, 2], ["task", "a", 2, 3])],
  ])("finds: %s", (kind, change) => {
    expect(violationsOf(change)).toEqual([kind]);
  });
});
