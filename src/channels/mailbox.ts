import { setImmediate } from "node:timers";
import { Fifo } from "../shared/fifo.js";

/** Maximum tasks that a mailbox runs in one turn of the event loop. */
const TASKS_PER_TURN = 1_000;

export interface MailboxOwner<Task> {
  /** Runs a task. If it returns a promise, the next task waits for it. MUST NOT throw or reject. */
  runTask(task: Task): Promise<void> | undefined;
  /** No task runs or waits any more. */
  onIdle(): void;
}

/**
 * Runs tasks one at a time, in the order of their arrival. A task that finds the mailbox idle runs at once, without a queue or a
 * promise. A new mailbox only collects tasks, until `start`.
 */
export class Mailbox<Task extends object> {
  readonly #owner: MailboxOwner<Task>;
  #state: "collecting" | "idle" | "busy" = "collecting";
  /** Undefined while no task waits, to save memory. */
  #waiting: Fifo<Task> | undefined = undefined;

  constructor(owner: MailboxOwner<Task>) {
    this.#owner = owner;
  }

  /** The number of tasks that wait. The running one does not count. */
  get length(): number {
    return this.#waiting?.length ?? 0;
  }

  post(task: Task): void {
    if (this.#state === "idle") {
      this.#runFrom(task);
      return;
    }

    this.#waiting ??= new Fifo();
    this.#waiting.push(task);
  }

  /** Puts a task before the collected ones. Only before `start`. */
  postFirst(task: Task): void {
    const collected = this.#waiting ?? [];
    this.#waiting = new Fifo();
    for (const next of [task, ...collected]) this.#waiting.push(next);
  }

  /** Runs the collected tasks, and all later ones. Call it once. */
  start(): void {
    this.#runWaiting();
  }

  /** Removes the next task if it matches. The running task does its work. */
  takeIf<Taken extends Task>(matches: (task: Task) => task is Taken): Taken | undefined {
    const next = this.#waiting?.peek();
    if (next === undefined || !matches(next)) return undefined;

    this.#waiting?.shift();
    return next;
  }

  /** Replaces each task that waits, in its place. */
  replaceWaiting(replace: (task: Task) => Task): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = new Fifo();
    for (const task of waiting) this.#waiting.push(replace(task));
  }

  /** Drops the tasks that wait, and returns them. The running one completes. */
  clear(): Iterable<Task> {
    const dropped = this.#waiting ?? [];
    this.#waiting = undefined;
    return dropped;
  }

  #runWaiting(): void {
    this.#runFrom(this.#waiting?.shift());
  }

  #runFrom(first: Task | undefined): void {
    this.#state = "busy";

    let count = 0;
    for (let task = first; task !== undefined; task = this.#waiting?.shift()) {
      const running = this.#owner.runTask(task);
      if (running !== undefined) {
        void running.then(() => this.#runWaiting());
        return;
      }

      // A task that always posts another one would block the event loop.
      count++;
      if (count >= TASKS_PER_TURN && this.length > 0) {
        setImmediate(() => this.#runWaiting());
        return;
      }
    }

    this.#waiting = undefined;
    this.#state = "idle";
    this.#owner.onIdle();
  }
}
