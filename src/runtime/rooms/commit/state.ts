/** How the application's callbacks make states. A state is frozen JSON. */

import { Drafts } from "../../../core/rooms/draft.js";
import { InheritedNames } from "../../../core/rooms/inherited-names.js";
import { isPart } from "../../../core/rooms/plain-json.js";
import type { RoomRecord } from "../../../core/rooms/record.js";
import { NotJson } from "../../../core/rooms/state-errors.js";
import type { Json } from "../../../core/shared/json.js";
import { requireSync } from "../../result.js";
import type { RoomDefinition } from "../../session/room-definition.js";
import { BuiltInChanged, protectingPrototypes, withCloneableDrafts } from "./built-ins.js";

type Callback<Result> = (draft: unknown) => Result;

/** What a callback has made of a state. */
export interface Edit<Result> {
  readonly result: Result;
  /**
   * Turns the value that the callback has left into a state. Throws if another node would not read the same, `TooDeep`, and
   * `TooManyKeys` if an object would have more than `keysMax`.
   */
  settle(value: unknown, keysMax?: number): Json;
}

/**
 * Calls `callback` with a draft of a state. `input` is the text that the callback gets from outside, such as its payload.
 *
 * In two rare cases the callback runs again. If it has used an inherited name as a key although the data does not have that name, it
 * gets a draft in which all names are keys. If it fails at what only plain objects can do, such as `v8.serialize(room.state)`, it gets
 * a copy of the whole state.
 */
export function edit<Result>(
  state: Json,
  input: readonly string[],
  callback: Callback<Result>,
): Edit<Result> {
  const names = new InheritedNames(state, input);

  try {
    const edited = editDraft(state, names, callback);
    if (!names.hasMissedKey) return edited;
  } catch (cause) {
    if (isFailedClone(cause)) return editCopy(state, names.withoutMethods(), callback);

    const mayHaveMissedKey = cause instanceof BuiltInChanged || (names.hasShownName && isTypeError(cause));
    if (!mayHaveMissedKey && !isFailedCall(cause)) throw cause;
  }

  try {
    return editDraft(state, InheritedNames.allKeys(), callback);
  } catch (cause) {
    if (!isFailedClone(cause) && !isFailedCall(cause)) throw cause;
    return editCopy(state, names.withoutMethods(), callback);
  }
}

function editDraft<Result>(state: Json, names: InheritedNames, callback: Callback<Result>): Edit<Result> {
  const drafts = new Drafts(names);

  try {
    const result = withCloneableDrafts(drafts, () =>
      protectingPrototypes(() => callback(drafts.open(state))),
    );
    return { result, settle: (value, keysMax) => settle(value, keysMax, drafts) };
  } finally {
    names.restore();
  }
}

function editCopy<Result>(state: Json, names: InheritedNames, callback: Callback<Result>): Edit<Result> {
  const copy = copyOf(state);
  new Drafts(names).add(copy);

  try {
    return { result: protectingPrototypes(() => callback(copy)), settle };
  } finally {
    names.restore();
  }
}

function isFailedClone(cause: unknown): boolean {
  return messageOf(cause).includes("not be cloned");
}

/** The callback has taken an inherited function for its data, or has called one that was hidden. */
function isFailedCall(cause: unknown): boolean {
  return messageOf(cause).includes("is not a function");
}

/** By its name, because test runners such as Jest have a `TypeError` of their own. */
export function isTypeError(cause: unknown): boolean {
  return isPart(cause) && Reflect.get(cause, "name") === "TypeError";
}

function messageOf(cause: unknown): string {
  return isPart(cause) ? String(Reflect.get(cause, "message")) : "";
}

function settle(
  value: unknown,
  keysMax = Number.POSITIVE_INFINITY,
  drafts = new Drafts(InheritedNames.allKeys()),
): Json {
  drafts.keysMax = keysMax;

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
