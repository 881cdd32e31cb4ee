/** What the rooms of `parts/ledger.ts` tell their clients. */

/** Each attempt of a task changes the room this often. */
export const TASK_STEPS = 3;

/** `id` is that of a push. A timer or task has the id of the push that has started it. */
export type ChangeCause =
  | [kind: "push" | "timer", id: string]
  | [kind: "task", id: string, attempt: number, step: number];

/** The payload of the broadcasts, and the reply to a push. */
export type Change = {
  /** The number of the change in its room, from 1. */
  readonly count: number;
  readonly cause: ChangeCause;
  /** `room.now` during the change. */
  readonly nowMs: number;
};
