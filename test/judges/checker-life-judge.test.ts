import { describe, expect, it } from "vitest";
import { MOVES_PER_MATCH } from "../checker/node/match-events.js";
import { judgeLives, type Move, type Stay } from "../checker/workloads/life-judge.js";

const atMs = 0;
const ok = { status: "ok", response: {} } as const;
const ended = { status: "error", reason: "room ended" } as const;
const unmatched = { status: "error", reason: "unmatched topic" } as const;

function move(id: string, result: Move["result"], event: Move["event"] = "move"): Move {
  return { id, event, result, sentAtMs: atMs };
}

function stayIn(life: number, counted: string[], moves: Move[], close?: Stay["close"]): Stay {
  const states = [[], counted].map((ids) => ({ life, moves: ids, atMs }));
  return {
    client: "ws",
    topic: "match:1",
    repeatsPushes: true,
    states,
    broadcasts: [{ life, atMs }],
    moves,
    close,
  };
}

/** `first` and `witness` have seen life 1 end. `next` is in life 2. */
function goodRun() {
  const allMoves = Array.from({ length: MOVES_PER_MATCH }, (_, index) => `m${index}`);
  const close = { hasEnded: true, atMs };

  return {
    first: stayIn(1, allMoves, [move("m0", ok), move("late", ended)], close),
    witness: stayIn(1, allMoves, [], close),
    next: stayIn(2, ["a", "b"], [move("a", ok)]),
  };
}

type Change = (run: ReturnType<typeof goodRun>) => unknown;

function violationsOf(change: Change): string[] {
  const run = goodRun();
  change(run);
  return judgeLives(Object.values(run), atMs).map(({ kind }) => kind);
}

describe("the checker's judge of lives", () => {
  it.each<[string, Change]>([
    ["nothing goes wrong", () => {}],
    ["the history has an event of an earlier life", ({ next }) => next.broadcasts.push({ life: 1, atMs })],
    [
      "the reply of a handler is lost at the end",
      ({ first }) => first.moves.push(move("m1", ended, "ponder")),
    ],
    [
      "pushes of phoenix.js cross the close",
      ({ first }) =>
        Object.assign(first, { repeatsPushes: false, moves: [move("x", unmatched), move("y", undefined)] }),
    ],
  ])("finds nothing if %s", (_what, change) => {
    expect(violationsOf(change)).toEqual([]);
  });

  it.each<[string, Change]>([
    ["mixed lives", ({ first, next }) => first.states.push(...next.states)],
    ["mixed lives", ({ first, next }) => first.broadcasts.push(...next.broadcasts)],
    ["wrong life", ({ first }) => first.moves.push(move("b", ok, "ponder"))],
    ["no last state", ({ first }) => first.states.pop()],
    ["no last state", ({ witness }) => witness.states.splice(0)],
    ["end not told", ({ first }) => Object.assign(first, { close: { hasEnded: false, atMs } })],
    ["never back", ({ first }) => Object.assign(first, { close: undefined })],
    ["never back", ({ witness }) => Object.assign(witness, stayIn(2, ["a"], []))],
    ["ended early", ({ next }) => next.moves.push(move("x", ended))],
    ["contradictory", ({ first }) => first.moves.push(move("m1", ended))],
    ["doubled", ({ next }) => next.states.push({ life: 2, moves: ["a", "b", "a"], atMs })],
    ["lost", ({ first }) => first.moves.push(move("x", ok))],
    ["unanswered", ({ first }) => first.moves.push(move("x", undefined))],
    ["refused", ({ first }) => first.moves.push(move("x", unmatched))],
  ])("finds: %s", (kind, change) => {
    expect(violationsOf(change)).toEqual([kind]);
  });
});
