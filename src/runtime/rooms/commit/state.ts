/** How the application's callbacks make states. A state is frozen JSON. */

import { Drafts } from "../../../core/rooms/draft.js";
import { isPart } from "../../../core/rooms/plain-json.js";
import type { RoomRecord } from "../../../core/rooms/record.js";
import { NotJson } from "../../../core/rooms/state-errors.js";
import type { Json } from "../../../core/shared/json.js";
import { requireSync } from "../../result.js";
import type { RoomDefinition } from "../../session/room-definition.js";
import { protectingPrototypes, withCloneableDrafts } from "./built-ins.js";

/** What a callback has made of a state. */
export interface Edit<Result> {
  readonly result: Result;
  /** Turns the value that the callback has left into a state. Throws if another node would not read the same, and `TooDeep`. */
  settle(value: unknown): Json;
}

/**
 * Calls `callback` with a draft of a state. If it fails at what only plain objects can do, such as `v8.serialize(room.state)` or
 * `room.state.valueOf()`, it runs again on a copy of the whole state.
 */
export function edit<Result>(state: Json, callback: (draft: unknown) => Result): Edit<Result> {
  const drafts = new Drafts();
  const run = (given: unknown): Edit<Result> => ({
    result: protectingPrototypes(() => callback(given)),
    settle: (value) => settle(value, drafts),
  });

  try {
    return withCloneableDrafts(drafts, () => run(drafts.open(state)));
  } catch (cause) {
    if (!needsPlainObjects(cause)) throw cause;
    return run(copyOf(state));
  }
}

function needsPlainObjects(cause: unknown): boolean {
  return isPart(cause) && /not be cloned|is not a function/.test(String(Reflect.get(cause, "message")));
}

function settle(value: unknown, drafts = new Drafts()): Json {
  try {
    return drafts.settle(value);
  } catch (cause) {
    if (!(cause instanceof NotJson)) throw cause;

    const fix = "use objects, arrays, strings, finite numbers, booleans and null";
    throw new TypeError(`${cause.describe()}, which JSON cannot store: ${fix}`);
  }
}

/** A copy that the application may change. */
export function copyOf(state: Json): unknown {
  return JSON.parse(JSON.stringify(state));
}

export function initialStateOf(definition: RoomDefinition, topic: string): Json {
  return settle(requireSync("the callback of state", definition.initialState(topic)));
}

/** The state of a record in the shape that this node's code expects. The record MUST NOT be newer than the code. */
export function migratedStateOf({ stateVersion, migrate }: RoomDefinition, record: RoomRecord): Json {
  if (record.stateVersion === stateVersion || migrate === undefined) return record.state;

  return settle(requireSync("migrate", migrate(copyOf(record.state), record.stateVersion)));
}

/** Whether a later release of the application has written the room. This node must then neither change nor show its state. */
export function isNewerThanCode(record: RoomRecord | undefined, definition: RoomDefinition): boolean {
  return record?.status === "open" && record.stateVersion > definition.stateVersion;
}
