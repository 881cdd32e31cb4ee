/** How the application's callbacks make states. A state is frozen JSON. */

import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Json } from "../../shared/json.js";
import { requireSync } from "../../shared/result.js";
import type { RoomRecord } from "../record.js";
import { protectingPrototypes, withCloneableDrafts } from "./built-ins.js";
import type { CopyChoice } from "./copy-choice.js";
import { Drafts } from "./draft.js";
import { Finalizer } from "./finalize.js";
import { HiddenNames, INHERITED_NAMES } from "./inherited-names.js";
import { flatten } from "./overlay.js";
import { isContainer } from "./plain-json.js";
import { NotJson } from "./state-errors.js";
import { sizeAfter, sizeOf } from "./state-size.js";

/**
 * What V8 and JavaScriptCore say about a change of a frozen object.
 *
 * This pattern, `isFailedClone` and `isFailedCall` depend on the wording of errors, because nothing else identifies them. A change of a
 * frozen object and a call of a missing method throw a plain `TypeError` without a code, and `v8.serialize` throws a plain `Error`. A
 * rerun after every error would mistake the application's own bugs for these cases. If a wording changes, the rerun or the hint is lost,
 * and the original error is reported.
 */
const FROZEN = /read.?only|not extensible|(cannot|unable to) (delete|redefine) property/i;

/** What a callback has made of a state. */
export interface Edit<Result, State> {
  readonly result: Result;
  /** Undefined if the change is discarded. */
  readonly change: { readonly state: State } | undefined;
}

export interface EditRequest<Result> {
  readonly state: Json;
  /** The text that the callback gets from its caller, such as its payload. */
  readonly input: readonly string[];
  /** Maximum keys of each object of the next state. */
  readonly keysMax: number;
  readonly choice: CopyChoice;
  /** True: the callback gets a plain copy even if a draft would be faster. */
  readonly needsCopy?: boolean;
  callback(state: unknown): Edit<Result, unknown>;
}

type Run<Result> =
  | { readonly kind: "returned"; readonly edit: Edit<Result, Json>; readonly addedNames: readonly string[] }
  | { readonly kind: "threw"; readonly cause: unknown };

/** The results of `edit` that may have overlays. */
const withOverlays = new WeakSet<object>();

const ANY_INHERITED_NAME = new RegExp(INHERITED_NAMES.join("|"), "i");

/**
 * Calls the callback with a state that it may change. Throws what the callback throws, and what `Finalizer` does. The next state
 * can be edited again, and must pass through `finishEdits` before any other use.
 *
 * The callback runs as plain JavaScript. Inherited names, such as `constructor`, are hidden from it in two cases, for which it runs again:
 * the names that it adds as keys, and all names if it fails otherwise.
 */
export function edit<Result>(request: EditRequest<Result>): Edit<Result, Json> {
  const { state, input, choice, needsCopy } = request;
  const prefersCopy = needsCopy || choice.choosesCopy(sizeOf(state).values);
  const runHiding = (names: readonly string[]) => run(request, names, prefersCopy && names.length === 0);

  // With plain objects, `players[name] ??= …` does nothing for an inherited name, and leaves no trace. Only a trial shows that it adds a key.
  const trials = inheritedNamesIn(input)
    .map((name) => ({ name, run: runHiding([name]) }))
    .filter(({ name, run }) => namesAddedBy(run).includes(name));
  const hidden = trials.map(({ name }) => name);
  const first = (trials.length === 1 ? trials[0]?.run : undefined) ?? runHiding(hidden);

  // No assignment makes `__proto__` a key of a plain object, so that key is a copied one.
  const missed = namesAddedBy(first).filter((name) => name !== "__proto__" && !hidden.includes(name));
  const hasFailed = first.kind === "threw" && isTypeError(first.cause);
  const needsRerun = hasFailed || missed.length > 0;
  const second = needsRerun ? runHiding(hasFailed ? INHERITED_NAMES : [...hidden, ...missed]) : undefined;

  if (second?.kind === "returned") return second.edit;
  if (first.kind === "returned") return first.edit;
  throw first.cause;
}

/** The state after a series of edits, as plain objects. `before` is the state before the first. */
export function finishEdits(state: Json, before: Json | undefined): Json {
  if (!needsFlattening(state)) return state;

  const flat = flatten(state, before);
  // Passes the known size on, which saves measuring the whole state.
  sizeAfter(state, flat);
  return flat;
}

function needsFlattening(state: Json): boolean {
  return isContainer(state) && withOverlays.has(state);
}

/** The search ignores case, because programs often make a key of a word in lower case. */
function inheritedNamesIn(input: readonly string[]): string[] {
  const texts = input.filter((text) => ANY_INHERITED_NAME.test(text)).map((text) => text.toLowerCase());
  if (texts.length === 0) return [];

  return INHERITED_NAMES.filter((name) => texts.some((text) => text.includes(name.toLowerCase())));
}

function namesAddedBy<Result>(run: Run<Result>): string[] {
  return run.kind === "returned" ? [...new Set(run.addedNames)] : [];
}

/** A callback that fails at what only plain objects can do, such as `postMessage(room.state)`, runs again on a copy. */
function run<Result>(
  request: EditRequest<Result>,
  hidden: readonly string[],
  usesCopy: boolean,
): Run<Result> {
  const drafts = new Drafts(new HiddenNames(hidden));
  const finalizer = new Finalizer(drafts, request.keysMax);

  try {
    const { result, change } = protectingPrototypes(() => (usesCopy ? onCopy : onDraft)(request, drafts));
    const finalized = change && { state: finalize(change.state, request.state, finalizer) };
    const mayHaveOverlays = finalizer.mayHaveOverlays || needsFlattening(request.state);
    if (mayHaveOverlays && isContainer(finalized?.state)) withOverlays.add(finalized.state);

    return { kind: "returned", edit: { result, change: finalized }, addedNames: finalizer.addedNames };
  } catch (cause) {
    if (usesCopy || !isFailedClone(cause)) return { kind: "threw", cause };
  } finally {
    drafts.names.restore();
    request.choice.noteUses(drafts.uses);
  }

  return run(request, hidden, true);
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

/** The callback may have called an inherited method that was hidden. */
export function isFailedCall(cause: unknown): boolean {
  return messageOf(cause).includes("is not a function");
}

export function isChangeOfFrozen(cause: unknown): boolean {
  return isTypeError(cause) && FROZEN.test(messageOf(cause));
}

/** By its name, because test runners such as Jest have a `TypeError` of their own. */
export function isTypeError(cause: unknown): boolean {
  return isContainer(cause) && Reflect.get(cause, "name") === "TypeError";
}

function messageOf(cause: unknown): string {
  return isContainer(cause) ? String(Reflect.get(cause, "message")) : "";
}

function finalize(
  value: unknown,
  old?: Json,
  finalizer = new Finalizer(new Drafts(new HiddenNames([])), Number.POSITIVE_INFINITY),
): Json {
  try {
    return finalizer.finalize(value, old);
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
  return finalize(value);
}

/** The state of a record in the shape that this node's code expects. The record MUST NOT be newer than the code. */
export function migratedStateOf({ stateVersion, migrate }: RoomDefinition, record: RoomRecord): Json {
  if (record.stateVersion === stateVersion || migrate === undefined) return record.state;

  return finalize(requireSync("migrate", migrate(copyOf(record.state), record.stateVersion)));
}

/** Whether a later release of the application has written the room. This node must then neither change nor show its state. */
export function isNewerThanCode(record: RoomRecord | undefined, definition: RoomDefinition): boolean {
  return record?.status === "open" && record.stateVersion > definition.stateVersion;
}
