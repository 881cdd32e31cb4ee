import { keptUntilMs } from "../jobs/given-up.js";
import { lastTasksName } from "../jobs/last-task-names.js";
import { headOf, type RoomRecord } from "../record.js";
import type { Ids } from "../room-context.js";

export interface LastTaskRoom {
  readonly name: string;
  /** Undefined if a node of 0.3.0 has replaced the state that the tasks need. */
  readonly record: RoomRecord | undefined;
}

/** The rooms that the last tasks in a record become. */
export function lastTaskRoomsOf(topic: string, holder: RoomRecord, ids: Ids): LastTaskRoom[] {
  return holder.jobs.flatMap(({ key: endTag, last }): LastTaskRoom[] => {
    if (last === undefined) return [];

    const name = lastTasksName(topic, endTag);
    const stateOfHolder = holder.tag === endTag ? holder.state : undefined;
    const { tasks: jobs, stateVersion, state = stateOfHolder } = last;
    if (state === undefined) return [{ name, record: undefined }];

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
      jobs,
      outbox: [],
      expiresAtMs: Math.max(holder.expiresAtMs ?? 0, keptUntilMs(jobs)),
      lastMembers: undefined,
    };
    return [{ name, record }];
  });
}
