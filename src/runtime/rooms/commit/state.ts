/** How the application's callbacks make states. A state is frozen JSON. */

import { Drafts } from "../../../core/rooms/draft.js";
import { InheritedNames } from "../../../core/rooms/inherited-names.js";
import { isPart } from "../../../core/rooms/plain-json.js";
import type { RoomRecord } from "../../../core/rooms/record.js";
import { Settler } from "../../../core/rooms/settle.js";
import { NotJson } from "../../../core/rooms/state-errors.js";
import type { Json } from "../../../core/shared/json.js";
import { requireSync } from "../../result.js";
import type { RoomDefinition } from "../../session/room-definition.js";
import { protectingPrototypes, withCloneableDrafts } from "./built-ins.js";
import type { CopyChoice } from "./copy-choice.js";
import { sizeOf } from "./state-size.js";

/** What V8 and JavaScriptCore say about a change of a frozen object. */
const FROZEN = /read.?only|not extensible|(cannot|unable to) (delete|redefine) property/i;

/** What a callback has made of a state. */
export interface Edit<Result, State> {
  readonly result: Result;
  /** Undefined if the change does not count. */
  readonly change: { readonly state: State } | undefined;
}

export interface EditRequest<Result> {
  readonly state: Json;
  /** The text that the callback gets from outside, such as its payload. */
  readonly input: readonly string[];
  /** For each object of the next state. */
  readonly keysMax: number;
  readonly choice: CopyChoice;
  /** True: the callback gets a plain copy even if a draft would be faster. */
  readonly needsCopy?: boolean;
  callback(state: unknown): Edit<Result, unknown>;
}

interface Run<Result> extends Edit<Result, Json> {
  readonly hasMissedKey: boolean;
}

/**
 * Calls the callback with a state that it may change. Throws what the callback throws, and what `Settler` does.
 *
 * In two rare cases the callback runs again. If it may have used an inherited name as a key although the data does not have that name,
 * it gets a draft in which all names are keys. If it fails at what only plain objects can do, such as `postMessage(room.state)`, it gets
 * a plain copy.
 */
export function edit<Result>(request: EditRequest<Result>): Edit<Result, Json> {
  const { state, input, choice, needsCopy } = request;
  const size = sizeOf(state);
  const names = new InheritedNames(input, size.names);
  const prefersCopy = needsCopy || choice.choosesCopy(size.values);
  const needsDraft = !prefersCopy || names.areInData;

  try {
    const first = run(request, needsDraft ? onDraft : onCopy, names);
    if (!first.hasMissedKey) return first;
  } catch (cause) {
    if (!isTypeError(cause) && !isFailedClone(cause)) throw cause;
  }

  try {
    return run(request, onDraft, InheritedNames.allKeys());
  } catch (cause) {
    if (!isFailedClone(cause) && !isFailedCall(cause)) throw cause;
  }

  return run(request, onCopy, names.withoutMethods());
}

function run<Result>(request: EditRequest<Result>, call: typeof onCopy, names: InheritedNames): Run<Result> {
  const drafts = new Drafts(names);
  const settler = new Settler(drafts, request.keysMax);

  try {
    const { result, change } = protectingPrototypes(() => call(request, drafts));
    const settled = change && { state: settle(change.state, request.state, settler) };
    return { result, change: settled, hasMissedKey: settler.hasMissedKey };
  } finally {
    names.restore();
    request.choice.noteUses(drafts.uses);
  }
}

function onCopy<Result>({ state, callback }: EditRequest<Result>, drafts: Drafts): Edit<Result, unknown> {
  const copy = drafts.copy(state);
  drafts.add(copy);
  return callback(copy);
}

function onDraft<Result>({ state, callback }: EditRequest<Result>, drafts: Drafts): Edit<Result, unknown> {
  return withCloneableDrafts(drafts, () => callback(drafts.open(state)));
}

export function isFailedClone(cause: unknown): boolean {
  return messageOf(cause).includes("not be cloned");
}

/** The callback has taken an inherited function for its data, or has called one that was hidden. */
export function isFailedCall(cause: unknown): boolean {
  return messageOf(cause).includes("is not a function");
}

export function isChangeOfFrozen(cause: unknown): boolean {
  return isTypeError(cause) && FROZEN.test(messageOf(cause));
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
  old?: Json,
  settler = new Settler(new Drafts(InheritedNames.allKeys()), Number.POSITIVE_INFINITY),
): Json {
  try {
    return settler.settle(value, old);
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

/** A frozen copy of a value. Throws if that is not plain JSON. */
export function toState(value: unknown): Json {
  return settle(value);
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
