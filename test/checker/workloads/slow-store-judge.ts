/** Judges a room of `node/parts/ledger.ts` while its store was slow. Nothing has failed, so the room may not act as if something had. */

import type { SlowPeriod } from "../journal.js";
import { TASK_STEPS } from "../node/ledger-events.js";
import type { Violation } from "../scene.js";
import type { RoomEvidence } from "./room-judge.js";

/** The default of `rooms.timeoutMs`. What begins later than this before the end of the period may meet the next fault. */
const timeoutMs = 8_000;

type Evidence = Pick<RoomEvidence, "pushes" | "views" | "ledgers">;

export function judgeSlowPeriod(evidence: Evidence, period: SlowPeriod): Violation[] {
  return [
    ...judgeProgress(evidence, period),
    ...judgeReplies(evidence, period),
    ...judgeTasks(evidence, period),
  ];
}

/** The broadcasts of pushes that clients have heard in the period, in order. */
function heardPushes({ views }: Evidence, { topic, fromMs, untilMs }: SlowPeriod) {
  return views
    .filter((view) => view.topic === topic)
    .flatMap(({ seen }) => seen)
    .flatMap((one) =>
      one.type === "changed" && one.cause[0] === "push" ? [{ id: one.cause[1], atMs: one.atMs }] : [],
    )
    .filter(({ atMs }) => fromMs <= atMs && atMs <= untilMs)
    .toSorted((a, b) => a.atMs - b.atMs);
}

function judgeProgress(evidence: Evidence, period: SlowPeriod): Violation[] {
  const times = [...heardPushes(evidence, period).map(({ atMs }) => atMs), period.untilMs];

  return times.flatMap((atMs, index) => {
    const silenceMs = atMs - (times[index - 1] ?? period.fromMs);
    const text = `${period.topic}: no push has counted for ${silenceMs} ms`;
    return silenceMs > timeoutMs ? [{ kind: "standstill", text, atMs }] : [];
  });
}

function judgeReplies({ pushes }: Evidence, { topic, fromMs, untilMs }: SlowPeriod): Violation[] {
  return pushes
    .filter(({ sentAtMs }) => fromMs <= sentAtMs && sentAtMs <= untilMs - timeoutMs)
    .filter(({ result }) => result?.status === "error" && result.reason.includes("store unavailable"))
    .map(({ id, sentAtMs }) => ({
      kind: "refused",
      text: `${topic}: ${id} got store unavailable from a store that was only slow`,
      atMs: sentAtMs,
    }));
}

function judgeTasks(evidence: Evidence, period: SlowPeriod): Violation[] {
  const { topic, fromMs, untilMs } = period;
  const heardInTime = heardPushes(evidence, { ...period, untilMs: untilMs - timeoutMs }).map(({ id }) => id);
  const doneAtFirstAttempt = (evidence.ledgers[topic] ?? [])
    .filter(([kind, , attempt, step]) => kind === "task" && attempt === 1 && step === TASK_STEPS)
    .map(([, id]) => id);

  return evidence.pushes
    .filter(
      ({ id, action, sentAtMs }) => action === "start" && sentAtMs >= fromMs && heardInTime.includes(id),
    )
    .filter(({ id }) => !doneAtFirstAttempt.includes(id))
    .map(({ id, sentAtMs }) => ({
      kind: "task interrupted",
      text: `${topic}: the first attempt of ${id} has not finished, although its node was healthy`,
      atMs: sentAtMs,
    }));
}
