/** Judges the rooms of `node/parts/match.ts` by what their clients saw. The successive rooms of a topic, its lives, must never mix. */

import type { PushResult } from "../clients/user.js";
import { type Match, MOVES_PER_MATCH, type Moved } from "../node/match-events.js";
import type { Violation } from "../scene.js";

export interface Move {
  readonly id: string;
  /** `move` is an action. `ponder` is a handler that waits, and then calls that action. */
  readonly event: "move" | "ponder";
  readonly sentAtMs: number;
  /** Undefined while the client waits. */
  result: PushResult | undefined;
}

/** What a client saw from a join that its page has asked for, through all automatic rejoins. Its life is that of its first state. */
export interface Stay {
  readonly client: string;
  readonly topic: string;
  readonly repeatsPushes: boolean;
  readonly states: (Match & { readonly atMs: number })[];
  readonly broadcasts: (Moved & { readonly atMs: number })[];
  readonly moves: Move[];
  close: { readonly hasEnded: boolean; readonly atMs: number } | undefined;
}

/** The newest state of a life that any client has seen. */
type Life = Match & { readonly topic: string };

/** All evidence about one stay. */
interface Case {
  readonly stay: Stay;
  readonly ownLife: number | undefined;
  /** Those of its topic. */
  readonly lives: readonly Life[];
  report(kind: string, text: string, atMs: number): void;
}

export function isOver({ moves }: Match): boolean {
  return moves.length === MOVES_PER_MATCH;
}

export function livesOf(stays: readonly Stay[]): Life[] {
  const oldestFirst = stays
    .flatMap(({ topic, states }) => states.map((state) => ({ ...state, topic })))
    .toSorted((a, b) => a.moves.length - b.moves.length);

  const newest = new Map(oldestFirst.map((state) => [`${state.topic} ${state.life}`, state]));
  return [...newest.values()];
}

export function judgeLives(stays: readonly Stay[], endedAtMs: number): Violation[] {
  const violations: Violation[] = [];
  const lives = livesOf(stays);

  for (const stay of stays) {
    const one: Case = {
      stay,
      ownLife: stay.states[0]?.life,
      lives: lives.filter(({ topic }) => topic === stay.topic),
      report: (kind, text, atMs) =>
        violations.push({ kind, text: `${stay.topic}: ${stay.client} ${text}`, atMs }),
    };

    judgeEvents(one);
    judgeEnd(one, endedAtMs);
    for (const move of stay.moves) judgeMove(one, move);
  }
  return violations;
}

function judgeEvents({ stay, ownLife, report }: Case): void {
  if (ownLife === undefined) return;

  const state = stay.states.find(({ life }) => life !== ownLife);
  if (state !== undefined)
    report("mixed lives", `of life ${ownLife} got a state of ${state.life}`, state.atMs);

  // The history belongs to the topic, so it may deliver an event of an earlier life.
  const broadcast = stay.broadcasts.find(({ life }) => life > ownLife);
  if (broadcast !== undefined)
    report("mixed lives", `of life ${ownLife} heard a broadcast of ${broadcast.life}`, broadcast.atMs);
}

/** No run destroys a commit, and the rooms have no `idleMs`. So only the last move closes a channel. */
function judgeEnd({ stay, ownLife, lives, report }: Case, endedAtMs: number): void {
  const { close, states } = stay;
  const shown = states.findLast(({ life }) => life === ownLife);
  const position = `after ${shown?.moves.length} moves of life ${ownLife}`;

  if (close !== undefined) {
    if (!close.hasEnded) report("end not told", `was closed without a reason ${position}`, close.atMs);
    if (shown === undefined || !isOver(shown)) report("no last state", `was closed ${position}`, close.atMs);
    return;
  }

  const current = lives.toSorted((a, b) => a.life - b.life).at(-1);
  const isUpToDate =
    current !== undefined && current.life === ownLife && current.moves.length === shown?.moves.length;
  if (!isUpToDate || isOver(current)) report("never back", `still waits ${position}`, endedAtMs);
}

function judgeMove({ stay, ownLife, lives, report }: Case, { id, event, result, sentAtMs }: Move): void {
  const countedIn = lives.flatMap(({ life, moves }) => moves.filter((move) => move === id).map(() => life));
  const otherLife = countedIn.find((life) => life !== ownLife);
  const reportMove = (kind: string, text: string) =>
    report(kind, `pushed ${event} ${id} in life ${ownLife}, and it ${text}`, sentAtMs);

  if (otherLife !== undefined) reportMove("wrong life", `has counted in ${otherLife}`);
  if (countedIn.length > 1) reportMove("doubled", `has counted ${countedIn.length} times`);

  if (result === undefined || result.status === "unanswered") {
    if (stay.repeatsPushes) reportMove("unanswered", "got no reply");
  } else if (result.status === "ok") {
    if (countedIn.length === 0) reportMove("lost", "got ok, but is in no state");
  } else if (result.reason.includes("room ended")) {
    // A room keeps the replies of actions, and not those of handlers.
    if (event === "move" && countedIn.length > 0)
      reportMove("contradictory", "has counted, but got room ended");

    const hasEnded = lives.some((one) => one.life === ownLife && isOver(one));
    if (!hasEnded) reportMove("ended early", "got room ended, but nobody saw the last move");
  } else {
    // phoenix.js passes on what the server says to a push that has crossed the close of its channel.
    const hasCrossedClose = !stay.repeatsPushes && result.reason.includes("unmatched topic");
    if (!hasCrossedClose && !result.reason.includes("store unavailable"))
      reportMove("refused", `got ${result.reason}`);
  }
}
