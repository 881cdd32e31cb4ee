/** Judges the rooms of `node/parts/list.ts` by the replies that clients got during and after deploys. */

import type { PushResult } from "../clients/user.js";
import type { Added } from "../node/list-events.js";
import type { Violation } from "../scene.js";

/** "At once": a quarter of `rooms.timeoutMs`. */
const refusalMsMax = 2_000;

const outdated = "room needs a newer release";

/** One push of `add`. */
export interface Call {
  readonly id: string;
  readonly topic: string;
  readonly sentAtMs: number;
  readonly answeredAtMs: number;
  readonly result: PushResult;
  /** Whether the last old node had been told to stop by the time of the reply. A rollback does not reset this. */
  readonly mayBeMigrated: boolean;
  /** Set for a call between two faults: the version that all nodes had. */
  readonly auditedVersion: number | undefined;
}

/** All evidence about one call. */
interface Case {
  readonly call: Call;
  /** The replies of the same room that had arrived before the call was sent. */
  readonly earlier: readonly Added[];
  report(kind: string, text: string): void;
}

function replyOf({ result }: Call): Added | undefined {
  // The type of the reply is that of `node/parts/list.ts`.
  return result.status === "ok" ? (result.response as Added) : undefined;
}

function reasonOf({ result }: Call): string {
  return result.status === "error" ? result.reason : result.status;
}

export function judgeMigration(calls: readonly Call[]): Violation[] {
  const violations: Violation[] = [];

  for (const call of calls) {
    const { topic, id, sentAtMs, answeredAtMs: atMs } = call;
    const one: Case = {
      call,
      earlier: calls
        .filter((other) => other.topic === topic && other.answeredAtMs < sentAtMs)
        .flatMap((other) => replyOf(other) ?? []),
      report: (kind, text) => violations.push({ kind, text: `${topic}: ${id} ${text}`, atMs }),
    };

    const reply = replyOf(call);
    if (reply === undefined) judgeFailure(one);
    else judgeReply(one, reply);
  }
  return violations;
}

function judgeReply({ call, earlier, report }: Case, { version, ids, migrations }: Added): void {
  if (version > 1 && !call.mayBeMigrated) report("migrated early", "ran in new code beside a ready old node");
  if (migrations > 1) report("migrated twice", `found a state that was migrated ${migrations} times`);
  if (earlier.some((reply) => reply.version > version))
    report("went back", "ran in old code after the migration");
  if (new Set(ids).size < ids.length) report("doubled", "found a push twice in the list");

  const missing = earlier.flatMap((reply) => reply.ids).find((id) => !ids.includes(id));
  if (missing !== undefined) report("lost", `found a list without ${missing}`);
}

function judgeFailure({ call, report }: Case): void {
  const reason = reasonOf(call);
  const tookMs = call.answeredAtMs - call.sentAtMs;
  const isAudit = call.auditedVersion !== undefined;

  if (!reason.includes(outdated)) {
    const isExplainedByFault = !isAudit && /store unavailable|unanswered/.test(reason);
    if (!isExplainedByFault) report("refused", `got ${reason} after ${tookMs} ms`);
  } else if (!call.mayBeMigrated) {
    report("migrated early", `got ${outdated}, although old nodes were always ready`);
  } else if (call.auditedVersion === 2) {
    report("refused", `got ${outdated} from the newest release`);
  } else if (isAudit && tookMs > refusalMsMax) {
    report("refused late", `got ${outdated} after ${tookMs} ms`);
  }
}
