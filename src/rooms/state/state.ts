/** How the application's callbacks make states. A state is frozen JSON. */

import type { RoomDefinition } from "../../channels/room-definition.js";
import { type Json, put } from "../../shared/json.js";
import { requireSync } from "../../shared/result.js";
import type { RoomRecord } from "../record.js";
import { protectingPrototypes, withCloneableDrafts } from "./built-ins.js";
import { isJsonContainer, isList } from "./changes.js";
import { chooseRun, type RunFacts } from "./choose-run.js";
import { type CopyChoice, usesMaxFor } from "./copy-choice.js";
import { Drafts } from "./draft.js";
import { Finalizer } from "./finalize.js";
import { HiddenNames, namesInTexts } from "./inherited-names.js";
import { copyObject, keysOf } from "./large-objects.js";
import { plainOf, type StateValue } from "./overlay.js";
import { LoadedObjects, OwnObjects } from "./own-objects.js";
import { isContainer } from "./plain-json.js";
import { DraftTooSlow, InvalidState, InvalidValue, type StateBounds } from "./state-errors.js";
import { sizeOf } from "./state-size.js";

/**
 * What V8 and JavaScriptCore say about a change of a frozen object.
 *
 * This pattern, `isFailedClone` and `isFailedCall` depend on the wording of errors, because nothing else identifies them. A change of a
 * frozen object and a call of a missing method throw a plain `TypeError` without a code, and `v8.serialize` throws a plain `Error`. A
 * rerun after every error would mistake the application's own bugs for these cases. If a wording changes, the rerun or the hint is lost,
 * and the original error is reported.
 */
const FROZEN = /read.?only|not extensible|(cannot|unable to) (delete|redefine) property/i;

/** What V8 and JavaScriptCore say when code uses a missing value. Simurgh's own errors use other words. */
const MISSING =
  /propert.* of (undefined|null)|undefined or null|is not (an object|iterable|a function)|in (undefined|null)$|cannot destructure/i;

/** What a callback has made of a state. */
export interface Edit<Result, State> {
  readonly result: Result;
  /** Undefined if the change is discarded. */
  readonly change: { readonly state: State } | undefined;
  /** Whether the change is more than its state, such as a broadcast or a timer. Default: false. */
  readonly hasEffects?: boolean;
}

/** Whoever holds the whole state calls `watch` when that is assigned, and `watchInside` when it's read. */
export type Watcher = Pick<Drafts, "watch" | "watchInside">;

export interface EditRequest<Result> {
  readonly state: StateValue;
  /** The text that the callback gets from its caller, such as its payload. */
  readonly input: readonly string[];
  /** The inherited names that are the caller's own. They MUST be in `input` too. Default: none. */
  ownNames?(): readonly string[];
  /** The copying stops as soon as the next state is above these. The caller still has to measure the result. */
  readonly bounds: StateBounds;
  /** See `OwnObjects`. */
  readonly task?: string | undefined;
  readonly choice: CopyChoice;
  /** True: the callback gets a plain copy even if a draft would be faster. */
  readonly needsCopy?: boolean;
  callback(state: unknown, drafts: Watcher): Edit<Result, unknown>;
}

type Run<Result> = RunFacts & ({ readonly edit: Edit<Result, StateValue> } | { readonly cause: unknown });

/**
 * Calls the callback with a state that it may change. Throws what the callback throws, and what `Finalizer` does.
 *
 * The callback may run several times, with and without inherited names such as `constructor`. The caller's own names are hidden in every
 * run. Otherwise a user named `constructor` would pass `if (admins[name])`.
 */
export function edit<Result>(request: EditRequest<Result>): Edit<Result, StateValue> {
  const { state, input, choice, needsCopy } = request;
  const prefersCopy = needsCopy || choice.choosesCopy(sizeOf(state).values, request.task !== undefined);

  const namesInCall = namesInTexts(input);
  const ownNames = namesInCall.length === 0 ? [] : (request.ownNames?.() ?? []);
  const isOther = (name: string): boolean => !ownNames.includes(name);

  const chosen = chooseRun(namesInCall.filter(isOther), (names) => {
    const hidden = [...ownNames, ...names];
    const done = run(request, hidden, prefersCopy && hidden.length === 0);
    if (done.addedNames.length === 0) return done;

    // No assignment makes `__proto__` a key of a plain object. Unless it was hidden, that key is a copied one.
    const isAssigned = (name: string): boolean => name !== "__proto__" || names.includes(name);
    return { ...done, addedNames: done.addedNames.filter(isOther).filter(isAssigned) };
  });

  if ("cause" in chosen) throw chosen.cause;
  return chosen.edit;
}

/** A callback that fails at what only plain objects can do, such as `postMessage(room.state)`, runs again on a copy. */
function run<Result>(
  request: EditRequest<Result>,
  hidden: readonly string[],
  usesCopy: boolean,
): Run<Result> {
  const drafts = new Drafts(new HiddenNames(hidden), new OwnObjects(request.task));
  const finalizer = new Finalizer(drafts, request.bounds);

  try {
    const edited = call(request, drafts, usesCopy);
    const change = edited.change && { state: finalize(edited.change.state, request.state, finalizer) };
    const hasChanges = change !== undefined && (change.state !== request.state || edited.hasEffects);

    return {
      outcome: hasChanges ? "changes" : "nothing",
      addedNames: finalizer.addedNames,
      edit: { result: edited.result, change },
    };
  } catch (cause) {
    if (usesCopy || !(isFailedClone(cause) || cause instanceof DraftTooSlow))
      return { outcome: isTypeError(cause) ? "type error" : "other error", addedNames: [], cause };
  } finally {
    drafts.names.restore();
    request.choice.noteUses(drafts.uses);
  }

  return run(request, hidden, true);
}

function call<Result>(
  { state, callback }: EditRequest<Result>,
  drafts: Drafts,
  usesCopy: boolean,
): Edit<Result, unknown> {
  const usesMax = usesMaxFor(sizeOf(state).values);
  drafts.usesMax = usesMax;

  try {
    return protectingPrototypes(() => {
      if (!usesCopy) return withCloneableDrafts(drafts, () => callback(drafts.open(state), drafts));

      const copy = drafts.copy(state);
      drafts.add(copy);
      return callback(copy, drafts);
    });
  } finally {
    drafts.usesMax = Number.POSITIVE_INFINITY;
    settle(drafts, usesMax);
  }
}

/** Throws what the callback may have caught. */
function settle(drafts: Drafts, usesMax: number): void {
  drafts.ownObjects.finish();
  if (drafts.uses > usesMax) throw new DraftTooSlow();
}

export function isFailedClone(cause: unknown): boolean {
  return messageOf(cause).includes("not be cloned");
}

/** The callback may have called an inherited method that was hidden. */
export function isFailedCall(cause: unknown): boolean {
  return messageOf(cause).includes("is not a function");
}

export function isChangeOfFrozen(cause: unknown): boolean {
  return isTypeError(cause) && FROZEN.test(messageOf(cause));
}

/** The callback has used undefined or null as an object, as it would if the state lacked a field. */
export function isMissingField(cause: unknown): boolean {
  return isTypeError(cause) && MISSING.test(messageOf(cause));
}

/** By its name, because test runners such as Jest have a `TypeError` of their own. */
export function isTypeError(cause: unknown): boolean {
  return isContainer(cause) && Reflect.get(cause, "name") === "TypeError";
}

function messageOf(cause: unknown): string {
  return isContainer(cause) ? String(Reflect.get(cause, "message")) : "";
}

const UNBOUNDED: StateBounds = {
  bytes: Infinity,
  containers: Infinity,
  keys: Infinity,
  integerKeyBytes: Infinity,
};

function unbounded(ownObjects: OwnObjects): Finalizer {
  return new Finalizer(new Drafts(new HiddenNames([]), ownObjects), UNBOUNDED);
}

function finalize(value: unknown, old: StateValue | undefined, finalizer: Finalizer): StateValue {
  try {
    return finalizer.finalize(value, old);
  } catch (cause) {
    throw cause instanceof InvalidValue ? new InvalidState(cause) : cause;
  }
}

/** A copy that the application may change. It shares the strings, which may be most of the state. */
export function copyOf(state: StateValue): Json {
  const value = plainOf(state);
  if (!isJsonContainer(value)) return value;
  if (isList(value)) return [...value].map(copyOf);

  const copy = copyObject(value);
  for (const key of keysOf(value)) {
    const child = copy[key];
    if (isJsonContainer(child)) put(copy, key, copyOf(child));
  }
  return copy;
}

/** A frozen copy of a value. Throws if that is not plain JSON. */
export function toState(value: unknown): Json {
  return plainOf(finalize(value, undefined, unbounded(new LoadedObjects())));
}

/** The state of a record in the shape that this node's code expects. The record MUST NOT be newer than the code. */
export function migratedStateOf({ stateVersion, migrate }: RoomDefinition, record: RoomRecord): StateValue {
  if (record.stateVersion === stateVersion || migrate === undefined) return record.state;

  const migrated = requireSync("migrate", migrate(copyOf(record.state), record.stateVersion));
  return finalize(migrated, undefined, unbounded(new OwnObjects()));
}

/** Whether a later release of the application has written the room. This node must then neither change nor show its state. */
export function isNewerThanCode(record: RoomRecord | undefined, definition: RoomDefinition): boolean {
  return record?.status === "open" && record.stateVersion > definition.stateVersion;
}
