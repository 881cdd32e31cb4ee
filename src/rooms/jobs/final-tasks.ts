/**
 * Tasks that outlive their room. The commit that ends the room holds them in its record. Before the next commit drops them, they move
 * into a room of their own, with the last state. There they have the leases and retries of all tasks, and the topic's next room cannot
 * reach them.
 */

import type { RoomDefinition, SaveAttempt, UntypedTask } from "../../channels/room-definition.js";
import { SimurghError } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import { type RoomRecord, silentCommit } from "../record.js";
import type { RoomHost } from "../room-host.js";
import { listFinalTaskRoom } from "../storage/final-task-lists.js";
import { finalTaskRoomsOf } from "../storage/final-task-rooms.js";
import { RoomStorage } from "../storage/room-storage.js";
import { endedTopicOf } from "../storage/system-keys.js";
import { finalTaskIdOf, runAsFinalTask } from "./final-task-calls.js";

/** The room of final tasks ends this long after its tasks have finished. */
const IDLE_MS = 1_000;

/** Stores the rooms of the final tasks that a record holds, and starts them. It can run again. */
export async function moveFinalTasks(topic: string, record: RoomRecord, host: RoomHost): Promise<void> {
  const { context, store } = host;

  for (const { name, record: first } of finalTaskRoomsOf(topic, record, context.ids)) {
    if (first === undefined) {
      context.logger.error("last tasks dropped, because a node of 0.3.0 has replaced their state", { topic });
      continue;
    }

    // A conflict means that another writer has stored the same.
    await new RoomStorage(store, name, context).write(undefined, first, silentCommit(first));
    await listFinalTaskRoom(store, name, context.ids);
    host.runDueWork(name);
  }
}

/** The code of the rooms that run a channel's final tasks. */
export function finalTasksDefinition(definition: RoomDefinition, logger: Logger): RoomDefinition {
  const tasks = [...definition.tasks].map(([name, run]) => {
    const isAwaited = !definition.nonBlockingTasks.has(name);
    const runFinal = (task: UntypedTask, save?: SaveAttempt): Promise<void> => {
      const topic = endedTopicOf(task.topic) ?? task.topic;
      const id = finalTaskIdOf(task.topic, { name, key: task.key });
      const attempt = () => runFinalTask(name, (final) => run(final, save), topic, task, logger);

      return isAwaited ? runAsFinalTask(id, attempt) : attempt();
    };
    return [name, runFinal] as const;
  });

  return {
    ...definition,
    tasks: new Map(tasks),
    idleMs: IDLE_MS,
    members: undefined,
    idle: undefined,
    givenUp: undefined,
  };
}

async function runFinalTask(
  name: string,
  run: (task: UntypedTask) => unknown,
  topic: string,
  task: UntypedTask,
  logger: Logger,
): Promise<void> {
  const { key, attempt, signal } = task;

  const hasEnded = new SimurghError("room_unavailable", "task.update failed: room ended");
  const rejection = Promise.reject(hasEnded);
  // A task need not await its updates.
  rejection.catch(() => {});

  try {
    await run({
      topic,
      key,
      attempt,
      get state() {
        return task.state;
      },
      signal,
      update: () => rejection,
    });
  } catch (cause) {
    if (cause !== hasEnded) throw cause;

    // Each further attempt would repeat the work, and stop at the same place.
    logger.warn("task stopped at task.update, because its room has ended", {
      topic,
      name,
      fix: "catch the error if the task has work to do after this update",
    });
  }
}
