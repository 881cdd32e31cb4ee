/** Judges the enters and leaves of `node/parts/club.ts` by what the clients did and saw. Each user visits only one topic. */

import { isDeepStrictEqual } from "node:util";
import type { Period } from "../journal.js";
import { CLUB_TOPIC, type Entry, type Guestbook, isBanned, LEAVE_AFTER_MS } from "../node/club-events.js";
import type { Violation } from "../scene.js";

/** `room.now` may be this far ahead. */
const earlyMsMax = 100;

/** For a busy node to notice a close, and to find a due leave. */
const lateMsMax = 3_000;

/** The members of a node that has failed count as connected for this time. */
const leaseMs = 6_000;

/** What one tab saw, through all automatic rejoins. */
export interface Visit {
  readonly user: string;
  readonly topic: string;
  readonly openedAtMs: number;
  /** `ownEntry` is the newest entry about the user in that state. */
  readonly states: {
    readonly ownEntry: Entry | undefined;
    readonly isMember: boolean;
    readonly atMs: number;
  }[];
  /** From a request until its answer. At some moment between them, the tab was joined. */
  readonly contacts: Period[];
  close: { readonly by: "user" | "server"; readonly atMs: number } | undefined;
}

export interface MemberEvidence {
  readonly visits: readonly Visit[];
  /** The last state of the club. */
  readonly guestbook: Guestbook;
  readonly faults: readonly Period[];
  /** See `Journal.outageEndsMs`. */
  readonly outageEndsMs: readonly number[];
  readonly endedAtMs: number;
}

/** All evidence about one user. `visits` has only that user's. */
interface Case extends MemberEvidence {
  readonly user: string;
  readonly isInBooth: boolean;
  readonly entries: readonly Entry[];
  report(kind: string, text: string, atMs: number): void;
}

export function judgeMembers(evidence: MemberEvidence): Violation[] {
  const violations: Violation[] = [];
  const { entries, members } = evidence.guestbook;

  for (const user of new Set([...evidence.visits, ...entries, ...members].map((one) => one.user))) {
    const visits = evidence.visits.filter((visit) => visit.user === user);
    const isInBooth = visits.some(({ topic }) => topic !== CLUB_TOPIC);
    const own = entries.filter((entry) => entry.user === user);

    judgeUser({
      ...evidence,
      user,
      visits,
      isInBooth,
      // Successive rooms of a booth can report in any order.
      entries: isInBooth ? own.toSorted((a, b) => a.atMs - b.atMs) : own,
      report: (kind, text, atMs) => violations.push({ kind, text: `${user} ${text}`, atMs }),
    });
  }
  return violations;
}

function judgeUser(one: Case): void {
  if (isBanned(one.user) || one.visits.length === 0) {
    judgeOutsider(one);
    return;
  }

  judgeOrder(one);
  for (const visit of one.visits) judgeStates(one, visit);
  for (const visit of one.visits) judgeClose(one, visit);
  for (const leave of leavesAfterWaiting(one.entries)) judgeWait(one, leave);
  for (const absence of absencesOf(one)) judgeAbsence(one, absence);
  if (!one.isInBooth) judgeEnd(one);
}

function judgeOutsider({ user, entries, visits, guestbook, endedAtMs, report }: Case): void {
  for (const { kind, atMs } of entries) report("invented", `was never let in, but ${kind} has counted`, atMs);

  const [state] = visits.flatMap(({ states }) => states);
  if (state !== undefined) report("state without enter", "was refused, but got a state", state.atMs);

  const isMember = guestbook.members.some((member) => member.user === user);
  if (isMember) report("wrong members", "was never let in, but is a member", endedAtMs);
}

function judgeOrder({ entries, report }: Case): void {
  for (const [index, { kind, atMs }] of entries.entries()) {
    const wasOutside = (entries[index - 1]?.kind ?? "leave") === "leave";
    const isLeaveNext = entries[index + 1]?.kind === "leave";

    if (kind === "enter" && !wasOutside) report("enter doubled", "entered again without a leave", atMs);
    if (kind === "leave" && wasOutside) report("leave doubled", "left without a new enter", atMs);
    if (kind === "remove" && !isLeaveNext) report("leave skipped", "was removed without a leave", atMs);
  }
}

function judgeStates({ entries, isInBooth, endedAtMs, report }: Case, { states }: Visit): void {
  // A tab that returns to an ended booth gets its last state.
  const ofMember = states.filter(
    ({ ownEntry }, index) => !isInBooth || index === 0 || ownEntry?.kind !== "leave",
  );
  const unentered = ofMember.find(({ ownEntry, isMember }) => ownEntry?.kind !== "enter" || !isMember);
  if (unentered !== undefined) report("state without enter", "got a state as no member", unentered.atMs);

  const isKept = (seen: Entry) => entries.some((entry) => isDeepStrictEqual(entry, seen));
  const missing = states.find(({ ownEntry }) => ownEntry !== undefined && !isKept(ownEntry));
  if (missing === undefined) return;

  if (isInBooth) report("never reported", "has gone, but the booth had no leave or no last task", endedAtMs);
  else report("lost", "saw an enter that the last state lacks", missing.atMs);
}

/** Only a removal, or the end of a booth, closes a channel. */
function judgeClose({ entries, isInBooth, report }: Case, { close }: Visit): void {
  if (close?.by !== "server") return;

  const cause = isInBooth ? "leave" : "remove";
  const hasCause = entries.some(({ kind, atMs }) => kind === cause && atMs <= close.atMs + earlyMsMax);
  if (!hasCause) report("shut out", `was closed without a ${cause}`, close.atMs);
}

function leavesAfterWaiting(entries: readonly Entry[]): Entry[] {
  return entries.filter(({ kind }, index) => kind === "leave" && entries[index - 1]?.kind === "enter");
}

function judgeWait({ visits, outageEndsMs, report }: Case, { atMs }: Entry): void {
  const isInWait = (timeMs: number) => atMs - LEAVE_AFTER_MS + earlyMsMax < timeMs && timeMs < atMs;

  const contact = visits
    .flatMap(({ contacts }) => contacts)
    .findLast(({ fromMs, untilMs }) => isInWait(fromMs) && isInWait(untilMs));
  if (contact !== undefined)
    report("left early", `was joined ${atMs - contact.fromMs} ms before the leave`, atMs);

  const outageEndMs = outageEndsMs.find(isInWait);
  if (outageEndMs !== undefined) report("left early", `left ${atMs - outageEndMs} ms after an outage`, atMs);
}

/** The times in which a user had closed all tabs. */
function absencesOf({ visits, endedAtMs }: Case): Period[] {
  const isOpenAt = (timeMs: number) =>
    visits.some(
      ({ openedAtMs, close }) => openedAtMs <= timeMs && (close === undefined || timeMs < close.atMs),
    );
  const closesMs = new Set(visits.flatMap(({ close }) => close?.atMs ?? []));
  const opensMs = visits.map(({ openedAtMs }) => openedAtMs);

  return [...closesMs]
    .filter((closeMs) => !isOpenAt(closeMs))
    .map((fromMs) => ({
      fromMs,
      untilMs: Math.min(endedAtMs, ...opensMs.filter((openMs) => openMs > fromMs)),
    }));
}

/** After each fault that meets the waiting time, a lease may have to run out, and the wait may begin again. */
function deadlineOf(goneAtMs: number, faults: readonly Period[]): number {
  const waitMs = LEAVE_AFTER_MS + lateMsMax;
  let deadlineMs = goneAtMs + waitMs;

  for (const { fromMs, untilMs } of faults) {
    if (fromMs < deadlineMs) deadlineMs = Math.max(deadlineMs, untilMs + leaseMs + waitMs);
  }
  return deadlineMs;
}

function judgeAbsence({ entries, faults, report }: Case, { fromMs, untilMs }: Period): void {
  const deadlineMs = deadlineOf(fromMs, faults);
  // An entry right at the end of the absence can be the enter of the return.
  const last = entries.findLast(({ atMs }) => atMs < untilMs - earlyMsMax);
  if (last === undefined || untilMs - earlyMsMax <= deadlineMs) return;

  if (last.kind === "enter")
    report("leave skipped", `was away for ${untilMs - fromMs} ms without a leave`, deadlineMs);
  else if (last.atMs > deadlineMs)
    report("left late", `left ${last.atMs - deadlineMs} ms after the deadline`, last.atMs);
}

function judgeEnd({ user, visits, entries, guestbook, endedAtMs, report }: Case): void {
  const open = visits.filter(({ close }) => close === undefined);
  const shown = guestbook.members
    .filter((member) => member.user === user)
    .map(({ isConnected }) => (isConnected ? "connected" : "awaited"));

  if (!isDeepStrictEqual(shown, open.length > 0 ? ["connected"] : []))
    report(
      "wrong members",
      `has ${open.length} tabs, and is ${shown.join(" and ") || "no member"}`,
      endedAtMs,
    );

  if (shown.length === 0 && entries.at(-1)?.kind === "enter")
    report("leave skipped", "is no member any more, but had no leave", endedAtMs);

  const isAnswered = ({ contacts }: Visit) => contacts.some(({ untilMs }) => untilMs > endedAtMs - lateMsMax);
  if (!open.every(isAnswered)) report("never back", "has a tab that gets no answers", endedAtMs);
}
