import type { Json } from "../../shared/json.js";
import { pause } from "../../shared/pause.js";
import type { RoomContext } from "../room-context.js";
import { plainOf } from "../state/overlay.js";
import { copyOf, isChangeOfFrozen } from "../state/state.js";
import { sizeOf } from "../state/state-size.js";
import type { HeldState } from "./held-states.js";

/** Each task gets its own copy of a state of up to this size. */
const ALWAYS_COPIED_BYTES = 1_000;

/** How often a task that needs a copy looks whether the node has memory for it. */
const LOOK_MS = 250;

/** `task.state` of one attempt: a copy, as long as the node can afford one for each task. Otherwise the frozen state, which tasks share. */
export class TaskState {
  readonly held: HeldState;
  readonly #context: RoomContext;
  /** Undefined until the task reads its state. */
  #given: { readonly state: Json; readonly isShared: boolean } | undefined = undefined;
  /** Gives back what the copy has taken of the node's budget or memory. */
  #giveBack: (() => void) | undefined = undefined;
  #isReleased = false;

  constructor(held: HeldState, context: RoomContext) {
    this.held = held;
    this.#context = context;
  }

  /** Throws what `migrate` throws. */
  read(): Json {
    if (this.#given !== undefined) return this.#given.state;

    const state = this.held.migrated;
    const isShared = !this.#takeFromBudget(sizeOf(state).jsonBytes);

    this.#given = { state: isShared ? plainOf(state) : copyOf(state), isShared };
    return this.#given.state;
  }

  /** Makes a copy as soon as the memory of the rooms allows it. Rejects if the signal aborts first. */
  async waitForCopy(signal: AbortSignal): Promise<void> {
    const { clock, pacer } = this.#context;

    while (!(await pacer.run(() => this.#tryToCopy(signal)))) await pause(clock, LOOK_MS);
  }

  /** Whether the task has thrown this because its state is frozen. */
  isRefusedChange(cause: unknown): boolean {
    return this.#given?.isShared === true && isChangeOfFrozen(cause);
  }

  release(): void {
    this.#isReleased = true;
    this.#giveBack?.();
  }

  #takeFromBudget(bytes: number): boolean {
    const { taskBudget } = this.#context;
    if (bytes <= ALWAYS_COPIED_BYTES) return true;
    if (this.#isReleased || !taskBudget.takeCopy(bytes)) return false;

    this.#giveBack = () => taskBudget.releaseCopy(bytes);
    return true;
  }

  #tryToCopy(signal: AbortSignal): boolean {
    const { memory } = this.#context;
    signal.throwIfAborted();
    if (!memory.takesTasks) return false;

    const state = this.held.migrated;
    const bytes = sizeOf(state).heapBytes;
    memory.hold(bytes);
    this.#giveBack = () => memory.hold(-bytes);

    this.#given = { state: copyOf(state), isShared: false };
    return true;
  }
}
