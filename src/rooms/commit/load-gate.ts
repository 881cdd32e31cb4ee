import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Cancel } from "../../shared/clock.js";
import type { UnfinishedTask } from "../jobs/unfinished-tasks.js";
import type { RoomHost } from "../room-host.js";

/** How often a waiting load asks the store again, at first and during a long wait. */
const POLL_MS = 200;
const LONG_POLL_MS = 1_000;

/** A wait counts as long after this time, and is then logged at an interval. */
const LONG_WAIT_MS = 3_000;
const LOG_EVERY_MS = 30_000;

type Check =
  | { readonly kind: "none" }
  | { readonly kind: "running" }
  /** `tasks` is undefined if the store has failed. */
  | { readonly kind: "done"; readonly tasks: readonly UnfinishedTask[] | undefined };

/** Holds a room's load back until the final tasks of the topic's earlier rooms have finished, because they may save what it loads. */
export class LoadGate {
  readonly #topic: string;
  readonly #definition: RoomDefinition;
  readonly #host: RoomHost;
  readonly #onChange: () => void;
  #check: Check = { kind: "none" };
  #unwatch: Cancel | undefined = undefined;
  #cancelPoll: Cancel | undefined = undefined;
  /** Undefined while no load waits. Both times are monotonic. */
  #closedSinceMs: number | undefined = undefined;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(topic: string, definition: RoomDefinition, host: RoomHost, onChange: () => void) {
    this.#topic = topic;
    this.#definition = definition;
    this.#host = host;
    this.#onChange = onChange;
  }

  get isChecking(): boolean {
    return this.#check.kind === "running";
  }

  /** Whether the channel has a task that loads must wait for. */
  get isNeeded(): boolean {
    const { tasks, nonBlockingTasks } = this.#definition;
    return tasks.size > nonBlockingTasks.size;
  }

  /** `callers` are the final tasks that wait for the load themselves. Unless it returns `open`, `onChange` follows. */
  pass(callers: ReadonlySet<string>): "open" | "checking" | "closed" {
    if (this.#check.kind === "none") this.#startCheck();
    if (this.#check.kind !== "done") return "checking";

    const { taskWaits } = this.#host;
    const awaited = this.#check.tasks?.filter(
      ({ id }) => ![...callers].some((one) => taskWaits.mayOvertake(one, id)),
    );
    if (awaited?.length === 0) {
      this.#closedSinceMs = undefined;
      this.#logCircle(this.#check.tasks?.find(({ id }) => !callers.has(id)));
      return "open";
    }

    const { clock } = this.#host.context;
    this.#closedSinceMs ??= clock.monotonic();
    const isLong = clock.monotonic() - this.#closedSinceMs >= LONG_WAIT_MS;

    if (callers.size > 0 && awaited !== undefined && this.#cancelPoll === undefined)
      taskWaits.tell({ callers: [...callers], awaited: awaited.map(({ id }) => id) });

    this.#cancelPoll ??= clock.after(isLong ? LONG_POLL_MS : POLL_MS, () => this.#askAgain());
    if (isLong && awaited?.[0] !== undefined) this.#logWait(awaited[0]);
    return "closed";
  }

  forget(): void {
    if (this.#check.kind === "none") return;

    this.#check = { kind: "none" };
    this.#unwatch?.();
    this.#cancelPoll?.();
    this.#cancelPoll = undefined;
  }

  #askAgain(): void {
    this.forget();
    this.#onChange();
  }

  #startCheck(): void {
    const { storeHealth, unfinishedTasks } = this.#host;
    const check = { kind: "running" } as const;
    const finish = (tasks: readonly UnfinishedTask[] | undefined): void => {
      if (this.#check !== check) return;

      this.#check = { kind: "done", tasks };
      this.#onChange();
    };

    this.#check = check;
    this.#unwatch = unfinishedTasks.watch(this.#topic, () => this.#askAgain());
    unfinishedTasks.find(this.#topic, this.#definition).then(finish, (cause: unknown) => {
      storeHealth.failed(cause);
      finish(undefined);
    });
  }

  /** `overtaken` waits for a caller, so one of the two must go ahead. */
  #logCircle(overtaken: UnfinishedTask | undefined): void {
    if (overtaken === undefined) return;

    this.#host.context.logger.warn(
      "a room loads before a final task has finished, because they wait for each other",
      {
        topic: this.#topic,
        name: overtaken.name,
        fix: "make that task save before it calls a room, or the room may load an old state",
      },
    );
  }

  #logWait({ name, attempts }: UnfinishedTask): void {
    const { clock, logger } = this.#host.context;
    if (clock.monotonic() < this.#loggedAtMs + LOG_EVERY_MS) return;

    this.#loggedAtMs = clock.monotonic();
    logger.warn("joins and calls wait, because a final task of the last room hasn't finished", {
      topic: this.#topic,
      name,
      attempts,
      fix: "check that the task is only slow. If it saves nothing that the room loads, give it blocksLoad: false",
    });
  }
}
