import { keptUntilMs } from "../jobs/failed-jobs.js";
import { headOf, type RoomRecord } from "../record.js";
import type { Ids } from "../room-context.js";
import { finalTasksName } from "./system-keys.js";

export interface FinalTaskRoom {
  readonly name: string;
  /** Undefined if a node of 0.3.0 has replaced the state that the tasks need. */
  readonly record: RoomRecord | undefined;
}

/** The rooms that the final tasks in a record become. */
export function finalTaskRoomsOf(topic: string, holder: RoomRecord, ids: Ids): FinalTaskRoom[] {
  return holder.finalTasks.map((final) => {
    const { endTag, tasks, stateVersion } = final;
    const name = finalTasksName(topic, endTag);
    const stateOfHolder = holder.tag === endTag ? holder.state : undefined;
    const { state = stateOfHolder } = final;
    if (state === undefined) return { name, record: undefined };

    const tag = ids.next();
    const record: RoomRecord = {
      ...headOf(holder),
      version: 1,
      tag,
      status: "open",
      epoch: tag,
      revision: 1,
      state,
      stateVersion,
      ...tasks,
      outbox: [],
      expiresAtMs: Math.max(holder.expiresAtMs ?? 0, keptUntilMs(tasks.failedJobs)),
      lastMembers: undefined,
    };
    return { name, record };
  });
}
