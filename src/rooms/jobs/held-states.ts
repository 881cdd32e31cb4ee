import type { RoomDefinition } from "../../channels/room-definition.js";
import type { RoomMemory } from "../limits/memory.js";
import { NO_JOBS_OR_MEMBERS, type RoomRecord } from "../record.js";
import { changedKeys } from "../state/changed-keys.js";
import { isList } from "../state/changes.js";
import { isStateObject, keysIn, type StateValue, valueIn } from "../state/overlay.js";
import { migratedStateOf } from "../state/state.js";
import { sizeOf } from "../state/state-size.js";

/** The memory for a place in a list or an object, without its value. */
const PLACE_BYTES = { list: 8, object: 24 };

/** A state with which tasks have begun. */
export class HeldState {
  holders = 0;
  /** The memory for its containers that the next held state, or else the room, no longer has. */
  bytes = 0;
  readonly #definition: RoomDefinition;
  readonly #record: RoomRecord;
  #migrated: StateValue | undefined = undefined;

  constructor(definition: RoomDefinition, record: RoomRecord) {
    this.#definition = definition;
    // With a task for each member, the old lists of jobs would take more than the states.
    this.#record = { ...record, ...NO_JOBS_OR_MEMBERS };
  }

  get stored(): StateValue {
    return this.#record.state;
  }

  /** Throws what `migrate` throws. */
  get migrated(): StateValue {
    this.#migrated ??= migratedStateOf(this.#definition, this.#record);
    return this.#migrated;
  }
}

/** The states that the tasks of a room keep alive. They share most containers with each other and the room, so only the rest counts. */
export class HeldStates {
  readonly #definition: RoomDefinition;
  readonly #memory: RoomMemory;
  /** The oldest first. */
  readonly #held: HeldState[] = [];
  #current: StateValue = null;

  constructor(definition: RoomDefinition, memory: RoomMemory) {
    this.#definition = definition;
    this.#memory = memory;
  }

  /** Call it with each state of the room. */
  follow(state: StateValue): void {
    const newest = this.#held.at(-1);
    const canGrow = newest !== undefined && newest.bytes < sizeOf(newest.stored).heapBytes;

    if (canGrow) this.#charge(newest, replacedBytes(this.#current, state));
    this.#current = state;
  }

  /** `record` has the state that `follow` has got last. */
  hold(record: RoomRecord): HeldState {
    const newest = this.#held.at(-1);
    const held = newest?.stored === record.state ? newest : new HeldState(this.#definition, record);

    if (held !== newest) this.#held.push(held);
    held.holders++;
    return held;
  }

  release(held: HeldState): void {
    held.holders--;
    if (held.holders > 0) return;

    const index = this.#held.indexOf(held);
    this.#held.splice(index, 1);
    this.#memory.hold(-held.bytes);

    // The state before may share these containers.
    const older = this.#held[index - 1];
    if (older !== undefined) this.#charge(older, held.bytes);
  }

  #charge(held: HeldState, bytes: number): void {
    const added = Math.min(bytes, sizeOf(held.stored).heapBytes - held.bytes);
    held.bytes += added;
    this.#memory.hold(added);
  }
}

/** An estimate of the memory for the values of `before` that `after` does not have. */
function replacedBytes(before: StateValue, after: StateValue | undefined): number {
  if (before === after) return 0;

  if (isList(before) && after !== undefined && isList(after)) {
    // Copies, because V8 is slow to read a frozen list.
    const newItems = [...after];
    const oldItems = [...before];
    const changed = [...oldItems.keys()].filter((index) => oldItems[index] !== newItems[index]);
    const moved = new Set(changed.length > 1 ? newItems : []);

    let bytes = PLACE_BYTES.list * before.length;
    for (const index of changed) {
      const item = oldItems[index] ?? null;
      if (!moved.has(item)) bytes += replacedBytes(item, newItems[index]);
    }
    return bytes;
  }

  if (isStateObject(before) && isStateObject(after)) {
    // An overlay counts as much as a copy, because it becomes one when a task reads it.
    let bytes = PLACE_BYTES.object * keysIn(before).length;
    for (const key of changedKeys(before, after) ?? keysIn(before)) {
      const old = valueIn(before, key);
      if (old !== undefined) bytes += replacedBytes(old, valueIn(after, key));
    }
    return bytes;
  }

  return sizeOf(before).heapBytes;
}
