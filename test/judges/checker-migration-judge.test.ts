import { describe, expect, it } from "vitest";
import type { PushResult } from "../checker/clients/user.js";
import { type Call, judgeMigration } from "../checker/workloads/migration-judge.js";

const outdated: PushResult = { status: "error", reason: "room needs a newer release" };
const unavailable: PushResult = { status: "error", reason: "store unavailable" };

function added(version: number, ids: string, migrations = version - 1): PushResult {
  return { status: "ok", response: { version, ids: [...ids], migrations } };
}

/** The calls to one room, one after the other. */
const goodRun = {
  besideCanary: { result: added(1, "a"), mayBeMigrated: false, auditedVersion: undefined },
  afterCanary: { result: added(1, "ab"), mayBeMigrated: false, auditedVersion: 1 },
  afterUpgrade: { result: added(2, "abc"), mayBeMigrated: true, auditedVersion: 2 },
  afterRollback: { result: outdated, mayBeMigrated: true, auditedVersion: 1 },
};

type Row = [what: string, call: keyof typeof goodRun, change: Partial<Call>];

function violationsOf(changedId: string, change: Partial<Call>): string[] {
  const calls = Object.entries(goodRun).map(([id, facts], index): Call => {
    const call = { ...facts, id, topic: "list:1", sentAtMs: index * 100, answeredAtMs: index * 100 + 10 };
    return id === changedId ? { ...call, ...change } : call;
  });
  return judgeMigration(calls).map(({ kind }) => kind);
}

describe("the checker's judge of migrations", () => {
  it.each<Row>([
    ["nothing goes wrong", "besideCanary", {}],
    ["the canary cannot serve its client", "besideCanary", { result: unavailable }],
    ["a reply of old code is late", "besideCanary", { answeredAtMs: 250 }],
  ])("finds nothing if %s", (_what, id, change) => {
    expect(violationsOf(id, change)).toEqual([]);
  });

  it.each<Row>([
    ["migrated early", "afterUpgrade", { mayBeMigrated: false }],
    ["migrated early", "afterCanary", { result: outdated }],
    ["migrated twice", "afterUpgrade", { result: added(2, "abc", 2) }],
    ["lost", "afterUpgrade", { result: added(2, "ac") }],
    ["doubled", "afterUpgrade", { result: added(2, "abbc") }],
    ["went back", "afterRollback", { result: added(1, "abcd") }],
    ["refused", "besideCanary", { result: { status: "error", reason: "action crashed" } }],
    ["refused", "afterUpgrade", { result: outdated }],
    ["refused", "afterRollback", { result: unavailable }],
    ["refused late", "afterRollback", { answeredAtMs: 8_000 }],
  ])("finds: %s, %s", (kind, id, change) => {
    expect(violationsOf(id, change)).toEqual([kind]);
  });
});
