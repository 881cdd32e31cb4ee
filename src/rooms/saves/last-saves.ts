import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Clock } from "../../shared/clock.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { hasFinalTasks, type Job, type RoomRecord } from "../record.js";

const LAST_SAVES_MS = 5_000;

interface SavingRoom {
  readonly topic: string;
  readonly definition: RoomDefinition;
  readonly record: RoomRecord | undefined;
  runDueWork(): void;
}

interface WatchedRoom {
  readonly room: SavingRoom;
  nextAdvance(): Promise<void>;
}

/** The memory store ends with its node, so that node tries each pending save once more before it stops. */
export class LastSaves {
  /** By topic: how often its save had failed before. Undefined until the node stops. */
  #failuresBefore: Map<string, number> | undefined = undefined;

  /** Whether the job is a save that must not wait for its due time. */
  includes({ topic, definition }: SavingRoom, { name, failedAttempts = 0 }: Job): boolean {
    const failuresBefore = this.#failuresBefore;
    if (failuresBefore === undefined || name !== definition.save?.task) return false;

    if (!failuresBefore.has(topic)) failuresBefore.set(topic, failedAttempts);
    return failedAttempts <= (failuresBefore.get(topic) ?? 0);
  }

  /** Waits for commits and not for timers, which a test may have stopped. */
  async run(openRooms: () => Iterable<WatchedRoom>, clock: Clock): Promise<void> {
    const untilMs = clock.monotonic() + LAST_SAVES_MS;
    this.#failuresBefore = new Map();

    while (clock.monotonic() < untilMs) {
      const unsaved = [...openRooms()].filter(({ room }) => this.#isUnsaved(room));
      if (unsaved.length === 0) return;

      const commits = unsaved.map((one) => one.nextAdvance());
      for (const { room } of unsaved) room.runDueWork();
      await settlesWithin(clock, untilMs - clock.monotonic(), Promise.all(commits));
    }
  }

  #isUnsaved(room: SavingRoom): boolean {
    const { record, definition } = room;
    if (record === undefined || definition.save === undefined) return false;
    return hasFinalTasks(record) || record.jobs.some((job) => this.includes(room, job));
  }
}
