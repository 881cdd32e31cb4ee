import { describe, expect, it } from "vitest";
import { type Cards, cardsAfter } from "../checker/node/ledger-cards.js";
import type { ChangeCause } from "../checker/node/ledger-events.js";
import { digestOf, excerptOf, pagesAfter } from "../checker/node/ledger-pages.js";
import {
  type Action,
  judgeCards,
  judgeExcerpts,
  judgePages,
  judgeRooms,
  type Push,
  type Seen,
} from "../checker/workloads/room-judge.js";

const topic = "ledger:1";
const atMs = 5_000;

const state = (count: number): Seen => ({ type: "state", state: { count }, atMs });

function answered(id: string, action: Action, count: number): Push {
  const result = { status: "ok", response: { count } } as const;
  return { id, topic, action, delayMs: 1_000, isRepeated: true, sentAtMs: 0, result };
}

/** A run in which all went well. `seen` has a join, a state, and then each change with its state. */
function goodRun() {
  const pushes = [answered("a", "note", 1), answered("b", "schedule", 2), answered("c", "start", 3)];
  const ledger: ChangeCause[] = [
    ["push", "a"],
    ["push", "b"],
    ["push", "c"],
    ["timer", "b"],
    ["task", "c", 1, 1],
    ["task", "c", 2, 1],
    ["task", "c", 2, 2],
    ["task", "c", 2, 3],
  ];

  const seen: Seen[] = [{ type: "joined", atMs }, state(0)];
  for (const [index, cause] of ledger.entries()) {
    const count = index + 1;
    seen.push({ type: "changed", count, cause, nowMs: atMs, atMs });
    if (count === 1) seen.push({ type: "noted", count, cause, nowMs: atMs, atMs });
    seen.push(state(count));
  }
  return { pushes, ledger, seen };
}

type Run = ReturnType<typeof goodRun>;

const NOTE = 3;

const noteAt = (nowMs: number): Seen => ({ type: "noted", count: 1, cause: ["push", "a"], nowMs, atMs });

function violationsOf(change: (run: Run) => unknown): string[] {
  const run = goodRun();
  change(run);

  const views = [{ client: "ws1", topic, seen: run.seen }];
  const evidence = {
    pushes: run.pushes,
    views,
    ledgers: { [topic]: run.ledger },
    excuses: [],
    endedAtMs: atMs,
  };
  return judgeRooms(evidence).map(({ kind }) => kind);
}

describe("the checker's judge of rooms", () => {
  it.each<[string, (run: Run) => unknown]>([
    ["nothing goes wrong", () => {}],
    ["the time of the room lags a little", ({ seen }) => seen.splice(NOTE, 1, noteAt(-200))],
    ["states are skipped", ({ seen }) => seen.splice(6, 1)],
    ["a client misses changes while it is away", ({ seen }) => seen.splice(5, 3, { type: "joined", atMs })],
    [
      "a note is late, and the client is told",
      ({ seen }) => seen.splice(NOTE + 1, 0, { type: "gap", atMs }, ...seen.splice(NOTE, 1)),
    ],
  ])("finds nothing if %s", (_what, change) => {
    expect(violationsOf(change)).toEqual([]);
  });

  it.each<[string, (run: Run) => unknown]>([
    ["lost", ({ pushes }) => pushes.push(answered("d", "add", 9))],
    ["doubled", ({ ledger }) => ledger.push(["push", "a"])],
    ["doubled", ({ seen }) => seen.push(...seen.slice(-2))],
    ["doubled", ({ seen }) => seen.push(...seen.slice(NOTE, NOTE + 1))],
    ["invented", ({ pushes }) => pushes.splice(0, 1, answered("a", "refuse", 1))],
    ["contradictory", ({ pushes }) => pushes.splice(0, 1, answered("a", "note", 2))],
    ["contradictory", ({ ledger }) => ledger.splice(3, 2, ["task", "c", 1, 1], ["timer", "b"])],
    ["unanswered", ({ pushes }) => pushes.push({ ...answered("d", "add", 9), result: undefined })],
    [
      "refused",
      ({ pushes }) =>
        pushes.push({ ...answered("d", "add", 9), result: { status: "error", reason: "room ended" } }),
    ],
    [
      "overtaken",
      ({ pushes, ledger }) => {
        pushes.push(answered("ws1/1", "add", 10), answered("ws1/2", "relay", 9));
        ledger.push(["push", "ws1/2"], ["push", "ws1/1"]);
      },
    ],
    ["skipped", ({ seen }) => seen.splice(5, 1)],
    ["skipped", ({ seen }) => seen.splice(5, 2)],
    ["went back", ({ seen }) => seen.push({ type: "joined", atMs }, state(7), state(8))],
    ["never back", ({ seen }) => seen.pop()],
    ["timer fired twice", ({ ledger }) => ledger.push(["timer", "b"])],
    ["timer never fired", ({ ledger }) => ledger.splice(3, 1)],
    [
      "timer fired early",
      ({ pushes }) => pushes.splice(1, 1, { ...answered("b", "schedule", 2), delayMs: 9_000 }),
    ],
    ["wrong time", ({ seen }) => seen.splice(NOTE, 1, noteAt(atMs + 500))],
    ["wrong time", ({ seen }) => seen.splice(NOTE, 1, noteAt(-3_000))],
    ["task never done", ({ ledger }) => ledger.pop()],
    ["task out of turn", ({ ledger }) => ledger.push(["task", "c", 1, 2])],
    ["silent gap", ({ seen }) => seen.splice(NOTE, 1)],
    ["misordered", ({ seen }) => seen.push(...seen.splice(NOTE, 1))],
    ["needless warning", ({ seen }) => seen.push({ type: "history lost", atMs })],
    ["leaked", ({ seen }) => seen.push({ type: "state", state: Object({ count: 8, causes: [] }), atMs })],
  ])("finds: %s", (kind, change) => {
    expect(violationsOf(change)).toContain(kind);
  });
});

describe("the judge of pages", () => {
  const topic = "ledger:1a";
  const causes = Array.from({ length: 500 }, (_, index): ["push", string] => ["push", String(index)]);
  const kindsFor = (pages: string[]) => judgePages({ topic, causes, pages }, 0).map(({ kind }) => kind);

  it("accepts the pages that the changes yield", () => {
    expect(kindsFor(pagesAfter(topic, causes))).toEqual([]);
  });

  it("notices a wrong change, although later ones have rewritten its page", () => {
    expect(kindsFor(pagesAfter(topic, causes.with(3, ["push", "another"])))).toEqual(["corrupted"]);
  });

  it.each([
    [7, []],
    [6, ["corrupted"]],
  ])("compares a client's state after 7 changes with the pages after %i", (changes, kinds) => {
    const excerptDigest = digestOf(excerptOf(pagesAfter(topic, causes.slice(0, changes))));
    const view = { client: "Ada", topic, seen: [{ ...state(7), excerptDigest }] };

    expect(judgeExcerpts({ topic, causes, pages: [] }, [view]).map(({ kind }) => kind)).toEqual(kinds);
  });

  it("notices missing pages", () => {
    expect(kindsFor([])).toEqual(["corrupted"]);
  });
});

describe("the judge of cards", () => {
  const topic = "ledger:1a";
  const causes = Array.from({ length: 1_500 }, (_, index): ["push", string] => ["push", String(index)]);
  const right = cardsAfter(topic, causes);
  const kindsFor = (cards: Cards) => judgeCards({ topic, causes, cards }, 0).map(({ kind }) => kind);

  it("accepts the cards that the changes yield", () => {
    expect(kindsFor(right)).toEqual([]);
  });

  it.each([
    [
      "a wrong change, although later ones have marked its card",
      cardsAfter(topic, causes.with(3, ["push", "another"])),
    ],
    ["a missing card", Object.fromEntries(Object.entries(right).slice(1))],
    ["another order", Object.fromEntries(Object.entries(right).toReversed())],
  ])("notices %s", (_what, cards) => {
    expect(kindsFor(cards)).toEqual(["corrupted"]);
  });
});
