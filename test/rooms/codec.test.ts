import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeHead, decodeRecord, dueAtOf, encode, stringifyRecord } from "../../src/rooms/codec.js";
import { failedJob } from "../../src/rooms/jobs/failed-jobs.js";
import { connectedMember, withoutConnection } from "../../src/rooms/members/members.js";
import { LONG_FROM_ITEMS } from "../../src/rooms/once-per-list.js";
import { headOf, NO_JOBS_OR_MEMBERS } from "../../src/rooms/record.js";
import { readStored, releasesWithStores } from "../support/releases/releases.js";

const NEVER_MS = 100_000_000_000_000;

const read = (text: string) => decodeRecord(JSON.parse(text));
const write = (record: ReturnType<typeof read>) => JSON.stringify(encode(record));

describe("the records of earlier releases", () => {
  /** All strings in a JSON value. */
  function textsIn(value: unknown): string[] {
    if (typeof value === "string") return [value];
    return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsIn) : [];
  }

  /** A record is a line of a string in a JSON dump, or a literal in SQL. */
  function recordsIn(release: string, file: string): string[] {
    const dump = readStored(release, file);
    const texts = file.endsWith(".sql")
      ? [...dump.matchAll(/'(\{"format":(?:[^']|'')*)'/g)].map(([, text = ""]) => text.replaceAll("''", "'"))
      : textsIn(JSON.parse(dump)).flatMap((text) => text.split("\n"));

    return texts.filter((text) => text.startsWith('{"format":') && text.includes('"jobs":['));
  }

  const dumps = releasesWithStores.flatMap((release) =>
    ["files.json", "nats.json", "postgres.sql", "redis.json"].map((file) => [release, file]),
  );

  it.each(dumps)("survive decoding and encoding byte for byte: %s, %s", (release, file) => {
    const records = recordsIn(release, file);

    expect(records.length).toBeGreaterThanOrEqual(3);
    expect(records.map((text) => write(read(text)))).toEqual(records);
  });
});

describe("the stored jobs", () => {
  const info = { user: "ann", assigns: { name: "Ann" }, bytes: 39, processes: ["p"] };
  const away = { ...info, processes: [] };

  const timer = { name: "ring", key: "bell", dueAtMs: 500, attempts: 0 };
  const task = { name: "work", key: "", dueAtMs: 600, attempts: 1, lease: { id: "p-1", holder: "p" } };
  const failed = {
    name: "phx_given_up:mail",
    key: "invoice",
    attempts: 3,
    lastError: "Error: away",
    dueAtMs: NEVER_MS,
    givenUpAtMs: 100,
  };
  const member = { name: "phx_member", key: "a", dueAtMs: NEVER_MS, attempts: 0, member: info };
  const leaving = { ...member, key: "b", dueAtMs: 700, attempts: 2, member: away, failedAttempts: 1 };
  const last = { tasks: [timer, failed], state: { n: 1 }, stateVersion: 2 };
  const final = { name: "phx_last", key: "p-2", dueAtMs: 800, attempts: 0, last };

  const everyKind = [
    timer,
    task,
    { name: "work", key: "2", attempts: 2, failedAttempts: 1, lastError: "x", dueAtMs: 9, heir: "node" },
    { name: "work", key: "3", attempts: 2, failedAttempts: 0, dueAtMs: 9, lostAttempts: 2 },
    failed,
    { ...failed, lastError: undefined },
    member,
    leaving,
    { ...member, key: "c", dueAtMs: 5, member: away, isImported: true },
    { ...member, key: "d", member: away },
    final,
    { ...final, last: { tasks: [failed, task], stateVersion: 1 } },
    // A later release may add fields and kinds.
    ...[timer, failed, member, final].map((job) => ({ later: [1], ...job, latest: null })),
    { ...member, member: { later: 1, ...info } },
    { ...final, last: { later: 1, ...last } },
    { name: "phx_later", key: "", dueAtMs: NEVER_MS, attempts: 0, later: {} },
  ];

  function headWith(jobs: readonly object[], lastMembers?: object) {
    const place = { version: 3, tag: "p-3", status: "open", epoch: "p-0", storeEpoch: "s" };
    const times = { committedAtMs: 50, expiresAtMs: 9_000 };
    return { format: 1, ...place, revision: 2, stateVersion: 1, jobs, outbox: [], ...times, lastMembers };
  }

  const recordWith = (...jobs: object[]) => JSON.stringify({ ...headWith(jobs), state: null });

  it("survive in records and notices byte for byte, from any order to that of their kinds", () => {
    const kindOf = (job: object) => ["givenUpAtMs", "member", "last"].findIndex((field) => field in job);
    const lastMembers = fc.constantFrom(undefined, { stayed: [member], left: [leaving] });

    fc.assert(
      fc.property(fc.shuffledSubarray<object>(everyKind), lastMembers, (jobs, lastMembers) => {
        const headOf = (list: readonly object[]) => JSON.stringify(headWith(list, lastMembers));
        const recordOf = (list: readonly object[]) =>
          JSON.stringify({ later: 1, ...headWith(list, lastMembers), state: { n: 1 } });
        const byKind = jobs.toSorted((a, b) => kindOf(a) - kindOf(b));

        expect(write(read(recordOf(jobs)))).toBe(recordOf(byKind));
        expect(JSON.stringify(encode(decodeHead(JSON.parse(headOf(jobs)))))).toBe(headOf(byKind));
      }),
      { examples: [[everyKind, undefined]] },
    );
  });

  it("have the same text in long lists, whichever lists the next record keeps, in both formats", () => {
    const copies = (job: object) =>
      Array.from({ length: LONG_FROM_ITEMS }, (_, index) => ({ ...job, key: `"é${index}` }));
    const lists = fc.tuple(fc.subarray<object>(everyKind), fc.subarray<object>(everyKind));
    const records = lists.map(([single, repeated]) =>
      read(recordWith(...single, ...repeated.flatMap(copies))),
    );
    const snapshot = { slot: 0, tag: "s-1", version: 1 } as const;

    fc.assert(
      fc.property(
        records,
        records,
        fc.constantFrom("jobs", "failedJobs", "members"),
        (first, other, changed) => {
          for (const record of [first, { ...first, state: [1], [changed]: other[changed] }, first]) {
            expect(stringifyRecord(record)).toBe(write(record));

            const derivation = { snapshot, snapshotState: null, changesJson: "[]" };
            const head = { ...encode(headOf(record)), format: 2, snapshot, changes: [] };
            expect(stringifyRecord({ ...record, derivation })).toBe(JSON.stringify(head));
          }
        },
      ),
    );
  });

  it("become timers and tasks, failed jobs, members and final tasks", () => {
    expect(read(recordWith(timer, task, failed, member, leaving, final))).toMatchObject({
      jobs: [timer, task],
      failedJobs: [{ name: "mail", key: "invoice", attempts: 3, lastError: "Error: away", failedAtMs: 100 }],
      members: [
        { id: "a", info, leaveAtMs: undefined },
        { id: "b", info: away, leaveAtMs: 700, postponements: 2, failedLeaves: 1 },
      ],
      finalTasks: [{ endTag: "p-2", tasks: { jobs: [timer], failedJobs: [{ name: "mail" }] } }],
    });
  });

  it("are written as 0.4.0 writes them", () => {
    const failedJobs = [failedJob({ ...failed, name: "mail" }, 100)];
    const members = [
      connectedMember("a", info),
      { id: "b", info: away, leaveAtMs: 700, postponements: 2, failedLeaves: 1 },
    ];
    const tasks = { ...NO_JOBS_OR_MEMBERS, jobs: [timer], failedJobs };
    const finalTasks = [{ endTag: "p-2", dueAtMs: 800, tasks, state: { n: 1 }, stateVersion: 2 }];

    const record = { ...read(recordWith()), jobs: [timer], failedJobs, members, finalTasks };
    expect(write(record)).toBe(recordWith(timer, failed, member, leaving, final));
  });

  it("keep the fields of a later release when they change", () => {
    const [laterFailed, laterMember] = [failed, member].map((job) => ({ later: 1, ...job }));
    const record = read(recordWith({ ...laterFailed }, { ...laterMember }));

    const failedJobs = record.failedJobs.map((job) => ({ ...job, lastError: undefined }));
    const members = record.members.map((connected) => withoutConnection(connected, "p", 700));
    expect(write({ ...record, failedJobs, members })).toBe(
      recordWith({ ...laterFailed, lastError: undefined }, { ...laterMember, dueAtMs: 700, member: away }),
    );
  });

  it.each([
    ["no jobs: its expiry", [], 9_000],
    ["only a failed job: its expiry", [failed], 9_000],
    ["a connected member: never", [member], undefined],
    ["a member that is away: the leave", [member, leaving, final], 700],
    ["a timer: the timer", [timer, leaving], 500],
    ["final tasks: their handover", [final], 800],
  ])("decide when a room is due, with %s", (_, jobs, dueAtMs) => {
    expect(dueAtOf(read(recordWith(...jobs)))).toBe(dueAtMs);
  });
});
