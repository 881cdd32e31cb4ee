/** What commands do about saves. They have no code, so they leave a mark for the nodes. */

import { SAVE_TASK } from "../../channels/room-definition.js";
import { matches } from "../../channels/routes.js";
import { failedJob, keptUntilMs } from "../jobs/failed-jobs.js";
import type { Job, SaveMark } from "../record.js";
import { type Restores, readRestores } from "../saves/restore-watch.js";
import { DOCUMENT_SAVE_TASK, FROM_BACKUP, isCheck, isInDoubt } from "../saves/save-mark.js";
import { endedTopicOf } from "../storage/system-keys.js";
import type { AdminHost } from "./admin-host.js";
import { invalidInput } from "./input-checks.js";
import { commitAsOperator, type StoredRecord } from "./operator-commit.js";
import { countInRooms } from "./room-walk.js";
import type { SaveChoice } from "./stored-rooms-types.js";

export const SAVE_CHOICES: readonly SaveChoice[] = ["reload", "overwrite", "give-up"];

/** A save that no node has begun for this long has no code any more. */
const OVERDUE_MS = 60_000;

/** The mark for a state that an operator has chosen, so that a node saves it. */
export function markOfChosen(
  room: string,
  base: StoredRecord | undefined,
  restores: Restores,
  nowMs: number,
): SaveMark | undefined {
  if (!hasSave(room, restores) && !base?.jobs.some(isCheck)) return undefined;
  return { revision: base?.saves?.revision ?? 0, restoredAtMs: restores.restoredAtMs, dueAtMs: nowMs };
}

/** The mark for a state from a backup, which may be older than the application's tables. */
export function markOfBackup(room: string, restores: Restores, nowMs: number): SaveMark {
  return { revision: 0, restoredAtMs: FROM_BACKUP, dueAtMs: hasSave(room, restores) ? nowMs : undefined };
}

function hasSave(room: string, { patterns }: Restores): boolean {
  return patterns.some((pattern) => matches(pattern, endedTopicOf(room) ?? room));
}

export function requireSaveChoice(value: unknown): SaveChoice {
  const choice = SAVE_CHOICES.find((one) => one === value);
  if (choice === undefined) throw invalidInput(`choice must be one of ${SAVE_CHOICES.join(", ")}`);
  return choice;
}

export async function resolveSaves(
  host: AdminHost,
  pattern: string,
  choice: SaveChoice,
): Promise<{ resolved: number }> {
  const restores = await readRestores(host.store);
  async function resolveIn(room: string, nowMs: number): Promise<number> {
    const { record } = await commitAsOperator(host, room, async (base, { version, tag }) => {
      if (base?.status !== "open") return undefined;

      const resolved =
        choice === "give-up" ? withoutStuckSave(room, base, nowMs) : withChoice(room, base, nowMs);
      return resolved && { ...resolved, version, tag };
    });
    return record === undefined ? 0 : 1;
  }

  /** A node carries the choice out, because only its code tells whether the room has a save, and what the room loads. */
  function withChoice(room: string, base: StoredRecord, nowMs: number): StoredRecord | undefined {
    const isRestored =
      base.jobs.some(isCheck) || (hasSave(room, restores) && isInDoubt(base, restores.restoredAtMs));
    if (!isRestored) return undefined;

    const reloading = { revision: 0, ...base.saves, dueAtMs: nowMs, reloads: true };
    return { ...base, saves: choice === "reload" ? reloading : markOfChosen(room, base, restores, nowMs) };
  }

  return { resolved: await countInRooms(host, pattern, "resolved", resolveIn) };
}

function withoutStuckSave(room: string, base: StoredRecord, nowMs: number): StoredRecord | undefined {
  const isStuck = ({ name, key, lastError, dueAtMs }: Job): boolean =>
    (name === SAVE_TASK || name === DOCUMENT_SAVE_TASK) &&
    key === "" &&
    (lastError !== undefined || dueAtMs < nowMs - OVERDUE_MS);

  const stuck = base.jobs.find(isStuck);
  if (stuck === undefined) return undefined;

  const jobs = base.jobs.filter((job) => job !== stuck);
  const failedJobs = [...base.failedJobs, failedJob(stuck, nowMs)];
  // A room of final tasks stays for as long as an operator can retry one.
  const expiresAtMs = endedTopicOf(room) === undefined ? base.expiresAtMs : keptUntilMs(failedJobs);
  return { ...base, jobs, failedJobs, expiresAtMs };
}
