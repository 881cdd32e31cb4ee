import { describe, expect, it } from "vitest";
import { CLUB_TOPIC, type Entry } from "../checker/node/club-events.js";
import { judgeMembers, type MemberEvidence, type Visit } from "../checker/workloads/member-judge.js";

const user = "ada";
const endedAtMs = 100_000;

const enter = (atMs: number): Entry => ({ kind: "enter", user, atMs });
const leave = (atMs: number): Entry => ({ kind: "leave", user, atMs });
const remove = (atMs: number): Entry => ({ kind: "remove", user, atMs });

/** A tab that has seen the enter at 0, and got answers until its close. */
function tab(openedAtMs: number, closedAtMs?: number, changes: Partial<Visit> = {}): Visit {
  const lastMs = closedAtMs ?? endedAtMs;
  return {
    user,
    topic: CLUB_TOPIC,
    openedAtMs,
    states: [{ ownEntry: enter(0), isMember: true, atMs: openedAtMs }],
    contacts: [{ fromMs: lastMs - 10, untilMs: lastMs }],
    close: closedAtMs === undefined ? undefined : { by: "user", atMs: closedAtMs },
    ...changes,
  };
}

type Run = Partial<MemberEvidence & MemberEvidence["guestbook"]>;

/** Unless `run` says otherwise, the user goes away after 1 s, and leaves 8 s later. */
function kindsOf({ entries = [enter(0), leave(9_000)], members = [], ...run }: Run): string[] {
  const usual = { visits: [tab(0, 1_000)], faults: [], outageEndsMs: [], endedAtMs };
  return judgeMembers({ ...usual, guestbook: { entries, members }, ...run }).map(({ kind }) => kind);
}

const staying = { visits: [tab(0)], entries: [enter(0)], members: [{ user, isConnected: true }] };
const closedByServer = [tab(0, 1_000, { close: { by: "server", atMs: 1_000 } })];
const inBooth = [tab(0, 1_000, { topic: "booth:ada" })];
const banned = [tab(0, 1_000, { user: "banned", states: [] })];
const returningLate = [tab(0, 1_000), tab(13_000)];
const faults = [{ fromMs: 5_000, untilMs: 20_000 }];

const leavingAt = (atMs: number) => [enter(0), leave(atMs)];
const seeing = (ownEntry: Entry | undefined, isMember: boolean) => [
  tab(0, 1_000, { states: [{ ownEntry, isMember, atMs: 0 }] }),
];

describe("the checker's judge of members", () => {
  it.each<[string, Run]>([
    ["goes away", {}],
    ["stays", staying],
    ["returns in time", { ...staying, visits: [tab(0, 1_000), tab(8_000)] }],
    ["closes one of two tabs", { ...staying, visits: [tab(0, 1_000), tab(500)] }],
    ["returns late", { ...staying, visits: returningLate, entries: [...leavingAt(9_000), enter(13_000)] }],
    ["is removed", { visits: closedByServer, entries: [enter(0), remove(990), leave(990)] }],
    ["is refused", { visits: banned, entries: [] }],
    ["leaves a booth", { visits: inBooth }],
    ["is awaited again after an outage", { faults, outageEndsMs: [19_000], entries: leavingAt(37_000) }],
  ])("accepts a user who %s", (_name, run) => {
    expect(kindsOf(run)).toEqual([]);
  });

  it.each<[string, string, Run]>([
    ["enter doubled", "two enters", { entries: [enter(0), enter(500), leave(9_000)] }],
    ["leave doubled", "two leaves", { entries: [enter(0), leave(9_000), leave(9_000)] }],
    ["leave skipped", "a member who has gone", { ...staying, visits: [tab(0, 1_000)] }],
    ["leave skipped", "a late return", { ...staying, visits: returningLate }],
    ["leave skipped", "a removal alone", { entries: [enter(0), remove(990)] }],
    ["leave skipped", "a member who vanishes", { entries: [enter(0)], endedAtMs: 2_000 }],
    ["left early", "a short wait", { entries: leavingAt(8_800) }],
    ["left early", "a return in time", { visits: [tab(0, 1_000), tab(7_000, 8_000)] }],
    [
      "left early",
      "a short wait after an outage",
      { faults, outageEndsMs: [19_000], entries: leavingAt(26_000) },
    ],
    ["left late", "a long wait", { entries: leavingAt(12_001) }],
    ["left late", "a long wait after a fault", { faults, entries: leavingAt(37_001) }],
    [
      "left late",
      "a fault after the deadline",
      { faults: [{ fromMs: 13_000, untilMs: 14_000 }], entries: leavingAt(15_000) },
    ],
    ["state without enter", "a state before the enter", { visits: seeing(undefined, true) }],
    ["state without enter", "a state without the member", { visits: seeing(enter(0), false) }],
    ["state without enter", "a refused user", { visits: [tab(0, 1_000, { user: "banned" })], entries: [] }],
    [
      "invented",
      "a leave after a refusal",
      { visits: banned, entries: [{ ...leave(9_000), user: "banned" }] },
    ],
    ["lost", "an enter that vanishes", { entries: [] }],
    ["shut out", "a close without a removal", { visits: closedByServer }],
    ["never reported", "a silent booth", { visits: inBooth, entries: [] }],
    ["wrong members", "a member without tabs", { members: staying.members }],
    ["wrong members", "a tab without a member", { ...staying, members: [] }],
    ["wrong members", "a tab of an awaited member", { ...staying, members: [{ user, isConnected: false }] }],
    ["wrong members", "a refused member", { members: [{ user: "banned", isConnected: true }] }],
    ["never back", "a tab without answers", { ...staying, visits: [tab(0, undefined, { contacts: [] })] }],
  ])("reports %s for %s", (kind, _name, run) => {
    expect(kindsOf(run)).toContain(kind);
  });
});
