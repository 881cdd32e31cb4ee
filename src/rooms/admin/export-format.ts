/** A room as one line of an export. Every later release must import it. */

import { plainMessageOf } from "../../shared/errors.js";
import type { Json } from "../../shared/json.js";
import { idOf } from "../commit/jobs.js";
import { givenUpJob, nameOf } from "../jobs/given-up.js";
import { endedTopicOf, endTagOf, lastTasksName } from "../jobs/last-task-names.js";
import { connectedMember, isMemberJob, membersOf } from "../members/members.js";
import { type Job, NEVER_MS, type RoomRecord } from "../record.js";
import { jobDetailsOf, memberDetailsOf, timersAndTasksOf } from "./describe.js";
import { requireExactJson } from "./exact-json.js";
import {
  invalidInput,
  requireArray,
  requireFields,
  requireObject,
  requireState,
  requireText,
  requireTopic,
  requireWhole,
  shortened,
} from "./input-checks.js";
import type { FoundRoom } from "./room-pages.js";
import type { JobDetails, MemberDetails } from "./stored-rooms-types.js";

const EXPORT_FORMAT = 1;

interface ExportedRoom {
  readonly format: typeof EXPORT_FORMAT;
  readonly topic: string;
  /** Set if only the tasks of an ended room are left. It tells the ended rooms of one topic apart. */
  readonly ended: string | undefined;
  readonly stateVersion: number;
  /** Not a point in time, or the rooms of an old backup would end right after their import. Null: never. */
  readonly idleAfterMs: number | null;
  readonly members: readonly MemberDetails[];
  readonly jobs: readonly JobDetails[];
  readonly state: Json;
}

const FIELDS = ["format", "topic", "ended", "stateVersion", "idleAfterMs", "members", "jobs", "state"];
const JOB_FIELDS = ["name", "key", "status", "atMs", "attempts", "lastError"];
const MEMBER_FIELDS = ["id", "user", "assigns", "leavesAtMs"];

export interface ImportedRoom {
  readonly topic: string;
  /** In the store. */
  readonly name: string;
  readonly idleAfterMs: number | null;
  readonly content: Pick<RoomRecord, "state" | "stateVersion" | "jobs">;
}

export function lineOf({ name, record }: FoundRoom, nowMs: number): string {
  const { stateVersion, expiresAtMs, committedAtMs, state } = record;

  const room: ExportedRoom = {
    format: EXPORT_FORMAT,
    topic: endedTopicOf(name) ?? name,
    ended: endTagOf(name),
    stateVersion,
    idleAfterMs: expiresAtMs === null ? null : Math.max(expiresAtMs - committedAtMs, 0),
    members: membersOf(record).map(memberDetailsOf),
    jobs: timersAndTasksOf(record, nowMs).map(jobDetailsOf),
    state,
  };
  return `${JSON.stringify(room)}\n`;
}

/** A line needs only `topic` and `state`. Throws `room_input_invalid`. */
export function parseLine(line: string, nowMs: number): ImportedRoom {
  const fields = requireObject("a line", parseJson(line));
  const {
    format = EXPORT_FORMAT,
    ended,
    stateVersion = 1,
    idleAfterMs = null,
    members = [],
    jobs = [],
  } = fields;
  if (requireWhole("format", format) > EXPORT_FORMAT)
    throw invalidInput("the line has a later format: upgrade Simurgh");

  requireFields("a line", fields, FIELDS);
  requireExactJson(line);

  const topic = requireTopic(fields.topic);
  const content = {
    state: requireState(fields.state),
    stateVersion: requireWhole("stateVersion", stateVersion),
    jobs: [
      ...requireArray("jobs", jobs).map((job) => parseJob(job, nowMs)),
      ...requireArray("members", members).map((member) => parseMember(member, nowMs)),
    ],
  };
  // An export has the duplicates that release 0.4.0 has imported.
  if (fields.format === undefined) requireDistinct(content.jobs);

  return {
    topic,
    name: ended === undefined ? topic : lastTasksName(topic, requireEndTag(ended)),
    idleAfterMs: idleAfterMs === null ? null : requireWhole("idleAfterMs", idleAfterMs, 0, NEVER_MS),
    content,
  };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch (cause) {
    // The rest of the message would quote the state.
    const [fault] = plainMessageOf(cause).split(/, \.*"/);
    throw invalidInput(`the line is damaged or cut off (${fault}): each line must be one JSON object`);
  }
}

/** A node would keep only the last one. */
function requireDistinct(jobs: readonly Job[]): void {
  const ids = new Set<string>();

  for (const job of jobs) {
    if (ids.has(idOf(job))) {
      const key = `"${shortened(job.key)}"`;
      if (isMemberJob(job)) throw invalidInput(`two members have the id ${key}`);
      throw invalidInput(`two jobs have the name "${shortened(nameOf(job))}" and the key ${key}`);
    }
    ids.add(idOf(job));
  }
}

function requireEndTag(value: unknown): string {
  if (typeof value === "string" && /^[a-z0-9-]{1,64}$/.test(value)) return value;
  throw invalidInput("ended must be as it was exported");
}

/** A task that was running starts again. */
function parseJob(value: unknown, nowMs: number): Job {
  const {
    name,
    key = "",
    status = "waiting",
    atMs,
    attempts = 0,
    lastError = null,
  } = requireFields("a job", value, JOB_FIELDS);
  if (status !== "waiting" && status !== "running" && status !== "given up")
    throw invalidInput('the status of a job must be "waiting", "running" or "given up"');

  const job: Job = {
    name: requireText("the name of a job", name),
    key: requireText("the key of a job", key),
    dueAtMs: status === "running" ? nowMs : requireWhole("atMs", atMs),
    attempts: requireWhole("attempts", attempts),
    lastError: lastError === null ? undefined : requireText("lastError", lastError),
  };
  return status === "given up" ? givenUpJob(job, job.dueAtMs) : job;
}

function parseMember(value: unknown, nowMs: number): Job {
  const { id, user, assigns, leavesAtMs } = requireFields("a member", value, MEMBER_FIELDS);

  const identity = {
    ...(user !== undefined && { user: requireText("user", user) }),
    assigns: requireObject("assigns", assigns),
  };
  const bytes = Buffer.byteLength(JSON.stringify(identity));
  const job = connectedMember(requireText("the id of a member", id), { ...identity, bytes, processes: [] });

  if (leavesAtMs === null) return { ...job, dueAtMs: nowMs, isImported: true };
  return { ...job, dueAtMs: requireWhole("leavesAtMs", leavesAtMs) };
}
