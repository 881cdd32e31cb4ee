/** Judges the rooms of `node/parts/ledger.ts` by what their clients saw. Each room is one numbered list of changes. */

import type { PushResult } from "../clients/user.js";
import type { Excuse } from "../journal.js";
import { type Cards, cardsAfter } from "../node/ledger-cards.js";
import { type Change, type ChangeCause, TASK_STEPS } from "../node/ledger-events.js";
import { excerptDigests, pagesAfter } from "../node/ledger-pages.js";
import type { Violation } from "../scene.js";

/** The nodes agree on the time only within some milliseconds. */
const aheadMsMax = 100;

/** `room.now` lags by the time that an answer of the store takes, also to a node that is busy. */
const behindMsMax = 2_000;

/** `relay` goes to a handler, which calls `add`. */
export type Action = "add" | "relay" | "refuse" | "note" | "schedule" | "start";

export interface Push {
  /** The name of its client, a slash and a number. */
  readonly id: string;
  readonly topic: string;
  readonly action: Action;
  /** Of the timer, if the action sets one. */
  readonly delayMs: number;
  /** Whether the client repeats it until there is a reply. */
  readonly isRepeated: boolean;
  readonly sentAtMs: number;
  /** Undefined while the client waits. */
  result: PushResult | undefined;
}

/** `gap`: the room has warned the client. `history lost`: the history has. */
export type Seen = { readonly atMs: number } & (
  | { readonly type: "joined" | "gap" | "history lost" }
  | { readonly type: "state"; readonly state: { readonly count: number }; readonly excerptDigest?: string }
  | ({ readonly type: "changed" | "noted" } & Change)
);

/** What one client saw in one room, in order. */
export interface RoomView {
  readonly client: string;
  readonly topic: string;
  readonly seen: Seen[];
}

export interface RoomEvidence {
  readonly pushes: readonly Push[];
  readonly views: readonly RoomView[];
  /** By topic: the changes that each room has listed for a client at the end. */
  readonly ledgers: Readonly<Record<string, readonly ChangeCause[]>>;
  readonly excuses: readonly Excuse[];
  readonly endedAtMs: number;
}

/** All evidence about one room. */
interface Case extends Pick<RoomEvidence, "pushes" | "excuses" | "endedAtMs"> {
  readonly ledger: readonly ChangeCause[];
  report(kind: string, text: string, atMs: number): void;
}

export function judgeRooms(evidence: RoomEvidence): Violation[] {
  const violations: Violation[] = [];

  for (const [topic, ledger] of Object.entries(evidence.ledgers)) {
    const room: Case = {
      ...evidence,
      ledger,
      pushes: evidence.pushes.filter((push) => push.topic === topic),
      report: (kind, text, atMs) => violations.push({ kind, text: `${topic}: ${text}`, atMs }),
    };

    for (const push of room.pushes) {
      judgePush(room, push);
      if (push.action === "schedule") judgeTimer(room, push);
      if (push.action === "start") judgeTask(room, push);
    }

    for (const view of evidence.views.filter((one) => one.topic === topic)) {
      judgeOrderOfPushes(room, view);
      judgeContents(room, view);
      judgeSequence(room, view);
      judgeNotes(room, view);
      judgeOrderOfNotes(room, view);
    }
  }
  return violations;
}

/** What a room lists for a client at the end. */
export interface Audit {
  readonly topic: string;
  readonly causes: readonly ChangeCause[];
  readonly pages: readonly string[];
  readonly cards: Cards;
}

/** The pages of a room must be the result of the changes that it lists. */
export function judgePages({ topic, causes, pages }: Omit<Audit, "cards">, atMs: number): Violation[] {
  const expected = pagesAfter(topic, causes);
  const wrong = expected.filter((page, index) => page !== pages[index]).length;
  if (wrong === 0 && pages.length === expected.length) return [];

  const text = `${topic}: has ${pages.length} of ${expected.length} pages, and ${wrong} do not match its changes`;
  return [{ kind: "corrupted", text, atMs }];
}

/** The same goes for its cards, and for their order. */
export function judgeCards({ topic, causes, cards }: Omit<Audit, "pages">, atMs: number): Violation[] {
  if (JSON.stringify(cards) === JSON.stringify(cardsAfter(topic, causes))) return [];

  const text = `${topic}: its ${Object.keys(cards).length} cards, or their order, do not match its changes`;
  return [{ kind: "corrupted", text, atMs }];
}

/** Each state that a client has got must show the pages as they were after its number of changes. */
export function judgeExcerpts(
  { topic, causes }: Omit<Audit, "cards">,
  views: readonly RoomView[],
): Violation[] {
  const expected = excerptDigests(topic, causes);

  return views.flatMap(({ client, topic: seenTopic, seen }) => {
    const isWrong = (one: Seen) => one.type === "state" && one.excerptDigest !== expected[one.state.count];
    const wrong = seenTopic === topic ? seen.find(isWrong) : undefined;
    return wrong
      ? [{ kind: "corrupted", text: `${client} has seen wrong pages of ${topic}`, atMs: wrong.atMs }]
      : [];
  });
}

/** The numbers of the changes that have this cause. */
function countsOf({ ledger }: Case, kind: ChangeCause[0], id: string): number[] {
  return ledger.flatMap((cause, index) => (cause[0] === kind && cause[1] === id ? [index + 1] : []));
}

function judgePush(room: Case, { id, action, result, isRepeated, sentAtMs }: Push): void {
  const counts = countsOf(room, "push", id);
  const report = (kind: string, text: string) => room.report(kind, `${id} ${text}`, sentAtMs);

  if (counts.length > 1) report("doubled", `is the changes ${counts.join(" and ")}`);
  if (action === "refuse" && counts.length > 0) report("invented", "was refused, and has changed the room");

  if (result?.status === "ok") {
    const { count } = Object(result.response);
    if (counts.length === 0) report("lost", `was answered as change ${count}`);
    else if (!counts.includes(count))
      report("contradictory", `was answered as change ${count}, but is ${counts}`);
  } else if (result?.status === "error") {
    const isExpected = /as asked|store unavailable/.test(result.reason);
    if (!isExpected) report("refused", `got ${result.reason}`);
  } else if (isRepeated) {
    report("unanswered", "got no reply");
  }
}

/** The pushes of a client that got `ok` have committed in the order in which it made them. */
function judgeOrderOfPushes(room: Case, { client }: RoomView): void {
  const confirmed = room.pushes.filter(
    ({ id, result }) => id.startsWith(`${client}/`) && result?.status === "ok",
  );
  let previous = { id: "", count: 0 };

  for (const { id, sentAtMs } of confirmed) {
    const [count] = countsOf(room, "push", id);
    if (count === undefined) continue;

    if (count < previous.count) {
      const text = `${id} is change ${count}, but the earlier ${previous.id} is change ${previous.count}`;
      room.report("overtaken", text, sentAtMs);
    }
    previous = { id, count };
  }
}

function judgeTimer(room: Case, { id, sentAtMs }: Push): void {
  const timesSet = countsOf(room, "push", id).length;
  const fired = countsOf(room, "timer", id);

  if (fired.length > timesSet) room.report("timer fired twice", `${id} is the changes ${fired}`, sentAtMs);
  if (fired.length === 0 && timesSet > 0) room.report("timer never fired", id, room.endedAtMs);
}

function judgeTask(room: Case, { id, sentAtMs }: Push): void {
  const steps = room.ledger.flatMap((cause) =>
    cause[0] === "task" && cause[1] === id ? [{ attempt: cause[2], step: cause[3] }] : [],
  );

  let last = { attempt: 0, step: 0 };
  for (const next of steps) {
    const expectedStep = next.attempt === last.attempt ? last.step + 1 : 1;
    if (next.attempt < last.attempt || next.step !== expectedStep) {
      const text = `${id} has step ${next.step} of attempt ${next.attempt} after step ${last.step} of attempt ${last.attempt}`;
      room.report("task out of turn", text, sentAtMs);
    }
    last = next;
  }

  const wasStarted = countsOf(room, "push", id).length > 0;
  const isDone = steps.some(({ step }) => step === TASK_STEPS);
  if (wasStarted && !isDone) room.report("task never done", id, room.endedAtMs);
}

/** Each event, by itself. */
function judgeContents(room: Case, { client, seen }: RoomView): void {
  for (const one of seen) {
    if (one.type === "state" && Object.keys(one.state).join() !== "count") {
      room.report("leaked", `${client} got more than its view: ${Object.keys(one.state)}`, one.atMs);
    }
    if (one.type !== "changed" && one.type !== "noted") continue;

    const { count, cause, atMs } = one;
    const listed = room.ledger[count - 1];
    if (String(listed) !== String(cause)) {
      room.report(
        "contradictory",
        `${client} heard that change ${count} is ${cause}, but it is ${listed}`,
        atMs,
      );
    }

    judgeTime(room, one, atMs);
  }
}

/** A change happens after the push that has caused it, and before a client hears of it. Clients and stores have the true time. */
function judgeTime(room: Case, { count, cause, nowMs }: Change, heardAtMs: number): void {
  const [kind, id] = cause;
  const push = room.pushes.find((one) => one.id === id);
  if (push === undefined) return;

  const earlyMs = push.sentAtMs + push.delayMs - heardAtMs;
  if (kind === "timer" && earlyMs > aheadMsMax)
    room.report("timer fired early", `${id}, by ${earlyMs} ms`, heardAtMs);

  const aheadMs = nowMs - heardAtMs;
  const behindMs = push.sentAtMs - nowMs;
  const report = (text: string) =>
    room.report("wrong time", `room.now of change ${count} is ${text}`, heardAtMs);
  if (aheadMs > aheadMsMax) report(`${aheadMs} ms ahead`);
  if (behindMs > behindMsMax) report(`${behindMs} ms behind`);
}

/** A client that stays joined hears each change once, and then a state that has it. No run destroys a commit, so no warning excuses a gap. */
function judgeSequence(room: Case, { client, seen }: RoomView): void {
  let newest = 0;
  let shown = 0;
  let hasJustJoined = false;

  for (const one of seen) {
    const report = (kind: string, text: string) => room.report(kind, `${client} ${text}`, one.atMs);

    if (one.type === "joined") hasJustJoined = true;

    if (one.type === "changed") {
      if (one.count <= newest) report("doubled", `heard change ${one.count} after ${newest}`);
      if (one.count > newest + 1) report("skipped", `heard change ${one.count} after ${newest}`);
      newest = one.count;
      hasJustJoined = false;
    }

    if (one.type === "state") {
      shown = one.state.count;
      if (shown < newest) report("went back", `got state ${shown} after change ${newest}`);
      if (shown > newest && !hasJustJoined) report("skipped", `got state ${shown} after change ${newest}`);
      newest = shown;
      hasJustJoined = false;
    }
  }

  const { ledger, endedAtMs } = room;
  if (shown < ledger.length)
    room.report("never back", `${client} has state ${shown} of ${ledger.length}`, endedAtMs);
}

/** The numbers of the changes that have an event with history. */
function noteCounts(room: Case): number[] {
  return room.pushes.flatMap(({ action, id }) => (action === "note" ? countsOf(room, "push", id) : []));
}

/** A client gets each event with history once, also if it was away, unless the history has told it of a loss. */
function judgeNotes(room: Case, { client, seen }: RoomView): void {
  const heard = new Set<number>();

  for (const one of seen) {
    if (one.type === "history lost") {
      const isExcused = room.excuses.some(({ fromMs }) => fromMs <= one.atMs);
      if (!isExcused)
        room.report("needless warning", `${client} was told of a loss in the history`, one.atMs);
      // The client starts over, with what the history has.
      heard.clear();
    }

    if (one.type === "noted") {
      if (heard.has(one.count)) room.report("doubled", `${client} heard note ${one.count} again`, one.atMs);
      heard.add(one.count);
    }
  }

  if (seen.some(({ type }) => type === "history lost")) return;

  for (const count of noteCounts(room)) {
    if (!heard.has(count)) room.report("silent gap", `${client} lacks note ${count}`, room.endedAtMs);
  }
}

/** A client that hears a change hears its event with history right after it. Otherwise a warning comes with the next state. */
function judgeOrderOfNotes(room: Case, { client, seen }: RoomView): void {
  const notes = new Set(noteCounts(room));

  for (const [index, one] of seen.entries()) {
    if (one.type !== "changed" || !notes.has(one.count)) continue;

    const later = seen.slice(index + 1);
    const nextState = later.findIndex(({ type }) => type === "state");
    // The evidence may end between a change and its state.
    if (nextState < 0) continue;

    // Notes that are late, as the client was told, may come between.
    const following = later.slice(
      0,
      later.findIndex(({ type }) => type !== "noted"),
    );
    const isInPlace = following.some((next) => next.type === "noted" && next.count === one.count);
    const isTold = later
      .slice(0, nextState + 2)
      .some(({ type }) => type === "gap" || type === "history lost" || type === "joined");

    if (!isInPlace && !isTold) {
      room.report("misordered", `${client} did not hear note ${one.count} with its change`, one.atMs);
    }
  }
}
