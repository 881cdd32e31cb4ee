import type { Json } from "../../shared/json.js";
import { alignEdited, alignLists, type Stretch } from "./align-lists.js";
import { changedKeys } from "./changed-keys.js";
import { type Change, isList, type Path } from "./changes.js";
import { DiffWork } from "./diff-work.js";
import { sortsItself } from "./large-objects.js";
import {
  isStateObject,
  knownValueIn,
  plainOf,
  type StateContainer,
  type StateObject,
  type StateValue,
  valueIn,
} from "./overlay.js";
import { isContainer } from "./plain-json.js";

/** Appending to a shorter string saves nothing. */
const APPEND_LENGTH_MIN = 16;

const FIRST_HALF_OF_PAIR = /[\ud800-\udbff]/;

/** A list or object with more changes is sent as a whole. */
const CHANGES_MAX = 1_000;

/** A state that differs in more values, counting the lists and objects around them, is sent as a whole without further comparing. */
const DIFFERENCES_MAX = 30_000;

/** Lets diffs whose states have containers in common, such as the views of one room, compare each pair of those containers once. */
export interface CommonContainers {
  /** Whether other diffs may meet this container too. If so, it MUST never change. */
  has(container: StateContainer): boolean;
  /** Filled by the diffs: by the new container, then by the old one. */
  readonly compared: Map<StateContainer, Map<StateContainer, Comparison>>;
}

interface Comparison {
  readonly changes: readonly Change[];
  /** The new container has at least this size. */
  readonly passedBytes: number;
}

/**
 * The changes that give one state the JSON text of another, with its order of keys. Empty if the texts are equal. As JSON, the changes
 * are never larger than one `set` of the new state. Containers that are the same object in both states are not read.
 */
export function diff(before: StateValue, after: StateValue, common?: CommonContainers): Change[] {
  return new Differ(new DiffWork(), common).run(before, after).changes;
}

/** A path as a chain, so that a step down copies nothing. Undefined is the state itself. */
type Place = Step | undefined;

interface Step {
  readonly parent: Place;
  readonly key: string | number;
  /** The size of the whole path in JSON, without brackets. Undefined until a change needs it. */
  bytes: number | undefined;
}

/** The path of a change is made last, because most changes of a large diff are replaced before that. */
interface Found {
  readonly place: Place;
  /** Its path begins at `place`. */
  readonly change: Change<StateValue>;
}

/** The counters of a `Differ` at some moment. */
interface Checkpoint {
  readonly count: number;
  readonly bytes: number;
  readonly passedBytes: number;
}

const HERE: Path = [];
const NO_KEYS: ReadonlySet<string> = new Set();

class Differ {
  readonly #work: DiffWork;
  readonly #common: CommonContainers | undefined;
  readonly #found: Found[] = [];
  /** The size of the changes in JSON. It is counted, because their text can be a thousand times larger than the state. */
  #bytes = 0;
  /** The new lists and objects that were compared have at least this size. Mostly that proves their changes to be smaller. */
  #passedBytes = 0;
  #differences = 0;

  constructor(work: DiffWork, common?: CommonContainers) {
    this.#work = work;
    this.#common = common;
  }

  run(before: StateValue, after: StateValue): { changes: Change[]; passedBytes: number } {
    this.#compare(before, after, undefined);

    const changes: Change[] = this.#hasGivenUp
      ? [["set", [], plainOf(after)]]
      : this.#found.map(withWholePath);
    return { changes, passedBytes: this.#passedBytes };
  }

  get #hasGivenUp(): boolean {
    return this.#differences > DIFFERENCES_MAX;
  }

  #compare(before: StateValue, after: StateValue, place: Place): void {
    if (before === after) return;

    if (!isContainer(before) || !isContainer(after)) {
      const added = addedText(before, after);
      this.#add(place, added === undefined ? ["set", HERE, after] : ["append", HERE, added]);
      return;
    }

    const checkpoint = this.#checkpoint();
    if (this.#common?.has(before) && this.#common.has(after))
      this.#compareOnce(before, after, place, this.#common);
    else if (isList(before) && isList(after)) this.#compareLists(before, after, place, checkpoint);
    else if (isStateObject(before) && isStateObject(after))
      this.#compareObjects(before, after, place, checkpoint);
    else this.#add(place, ["set", HERE, after]);

    if (this.#found.length > checkpoint.count) this.#replaceIfBetter(checkpoint, place, ["set", HERE, after]);
  }

  #compareOnce(
    before: StateContainer,
    after: StateContainer,
    place: Place,
    { compared }: CommonContainers,
  ): void {
    const byOldContainer = compared.get(after) ?? new Map<StateContainer, Comparison>();
    const comparison = byOldContainer.get(before) ?? new Differ(this.#work).run(before, after);
    compared.set(after, byOldContainer.set(before, comparison));

    this.#passedBytes += comparison.passedBytes;
    for (const change of comparison.changes) this.#add(place, change);
  }

  /** A key that is set anew goes to the end. So from the first key that is out of order, each one is deleted and set again. */
  #compareObjects(before: StateObject, after: StateObject, place: Place, checkpoint: Checkpoint): void {
    const oldKeys = this.#work.keysOf(before);
    const keys = this.#work.keysOf(after);
    this.#passedBytes += keys.length * '"":,'.length;

    const hasSameKeys =
      keys === oldKeys ||
      (keys.length === oldKeys.length && keys.every((key, index) => key === oldKeys[index]));
    const changed = changedKeys(before, after);

    for (const key of hasSameKeys ? [] : (changed ?? oldKeys)) {
      if (this.#hasTooMany(checkpoint)) return;
      if (valueIn(after, key) === undefined && valueIn(before, key) !== undefined)
        this.#add(stepTo(place, key), ["delete", HERE]);
    }

    const lastKeys = hasSameKeys ? NO_KEYS : new Set(keys.slice(countInOrder(oldKeys, keys)));
    for (const key of changed ?? keys) {
      if (this.#hasTooMany(checkpoint)) return;

      const value = changed === undefined ? knownValueIn(after, key) : valueIn(after, key);
      const old = hasSameKeys ? knownValueIn(before, key) : valueIn(before, key);
      if (value === undefined || value === old || lastKeys.has(key)) continue;

      if (old === undefined) this.#add(stepTo(place, key), ["set", HERE, value]);
      else this.#compare(old, value, stepTo(place, key));
    }

    for (const key of lastKeys) {
      if (this.#hasTooMany(checkpoint)) return;

      const step = stepTo(place, key);
      if (valueIn(before, key) !== undefined) this.#add(step, ["delete", HERE]);
      this.#add(step, ["set", HERE, knownValueIn(after, key)]);
    }
  }

  #compareLists(before: readonly Json[], after: readonly Json[], place: Place, checkpoint: Checkpoint): void {
    const edited = knownEdits(before, after);
    // A search takes copies: V8 copies a frozen list quickly, but is many times slower to read or slice it.
    const [oldItems, items] = edited === undefined ? [[...before], [...after]] : [before, after];

    for (const stretch of edited ?? alignLists(oldItems, items, this.#work)) {
      if (this.#hasTooMany(checkpoint)) break;
      this.#compareStretch(oldItems, items, stretch, place);
    }

    this.#passedBytes += after.length * ",".length;
  }

  /** The earlier changes have made the list equal to `after` up to the stretch, so indexes are those of `after`. */
  #compareStretch(before: readonly Json[], after: readonly Json[], stretch: Stretch, place: Place): void {
    const { oldStart, oldEnd, start, end } = stretch;
    const removed = oldEnd - oldStart;
    const pairs = Math.min(removed, end - start);
    const checkpoint = this.#checkpoint();

    for (let index = 0; index < pairs && !this.#hasTooMany(checkpoint); index++) {
      const old = before[oldStart + index] ?? null;
      const item = after[start + index] ?? null;
      if (old !== item) this.#compare(old, item, stepTo(place, start + index));
    }

    if (removed !== end - start)
      this.#add(place, ["splice", HERE, start + pairs, removed - pairs, after.slice(start + pairs, end)]);

    const isWholeList = end - start === after.length;
    if (this.#found.length > checkpoint.count + 1 && !isWholeList)
      this.#replaceIfBetter(checkpoint, place, ["splice", HERE, start, removed, after.slice(start, end)]);
  }

  /** Replaces the changes since a checkpoint by one that has the same effect, if they are too many or larger. */
  #replaceIfBetter(checkpoint: Checkpoint, place: Place, change: Change<StateValue>): void {
    this.#differences++;
    if (this.#hasGivenUp) return;
    if (!this.#hasTooMany(checkpoint) && !this.#isSmaller(checkpoint, place, change)) return;

    this.#found.length = checkpoint.count;
    this.#bytes = checkpoint.bytes;
    this.#add(place, change);
  }

  #isSmaller(checkpoint: Checkpoint, place: Place, change: Change<StateValue>): boolean {
    const bytes = this.#bytes - checkpoint.bytes;
    if (bytes <= this.#passedBytes - checkpoint.passedBytes) return false;

    // The state itself is measured in any case, so that no diff is larger.
    if (this.#work.isSpent && place !== undefined) return false;
    return this.#bytesOf(place, change, bytes) < bytes;
  }

  #hasTooMany(checkpoint: Checkpoint): boolean {
    return this.#hasGivenUp || this.#found.length - checkpoint.count > CHANGES_MAX;
  }

  #checkpoint(): Checkpoint {
    return { count: this.#found.length, bytes: this.#bytes, passedBytes: this.#passedBytes };
  }

  #add(place: Place, change: Change<StateValue>): void {
    this.#found.push({ place, change });
    this.#differences++;

    // No other change competes with a `set` of the state itself, so its size does not matter.
    if (place === undefined && change[0] === "set" && change[1] === HERE) return;
    this.#bytes += this.#bytesOf(place, change, Number.POSITIVE_INFINITY);
  }

  /** The size of a change with its whole path and the comma after it. As in `DiffWork`, it is exact up to `limit`. */
  #bytesOf(place: Place, change: Change<StateValue>, limit: number): number {
    const [kind, path] = change;
    let bytes = '["",[]],'.length + kind.length + this.#pathBytes(path.reduce(stepTo, place));

    if (change[0] === "splice") bytes += `,${change[2]},${change[3]}`.length;
    if (change[0] === "delete") return bytes;

    const value = change[0] === "splice" ? change[4] : change[2];
    return bytes + ",".length + this.#work.bytesOf(value, limit - bytes);
  }

  #pathBytes(place: Place): number {
    if (place === undefined) return 0;

    const { parent, key } = place;
    place.bytes ??=
      this.#work.bytesOf(key) + (parent === undefined ? 0 : this.#pathBytes(parent) + ",".length);
    return place.bytes;
  }
}

/** The items that actions have changed in place. Undefined if only a search can tell. */
function knownEdits(before: readonly Json[], after: readonly Json[]): Stretch[] | undefined {
  const keys = changedKeys(before, after);
  if (keys === undefined) return undefined;

  const indexes = Array.from(keys, Number).filter((index) => before[index] !== after[index]);
  return alignEdited(
    before,
    after,
    indexes.sort((a, b) => a - b),
  );
}

function stepTo(parent: Place, key: string | number): Step {
  return { parent, key, bytes: undefined };
}

function withWholePath({ place, change }: Found): Change {
  const keys: (string | number)[] = [];
  for (let step = place; step !== undefined; step = step.parent) keys.push(step.key);
  const path = [...keys.reverse(), ...change[1]];

  if (change[0] === "set") return ["set", path, plainOf(change[2])];
  if (change[0] === "append") return ["append", path, change[2]];
  if (change[0] === "splice") return ["splice", path, change[2], change[3], change[4]];
  return ["delete", path];
}

/** Undefined unless a text has grown at its end. */
function addedText(before: StateValue, after: StateValue): string | undefined {
  if (typeof before !== "string" || typeof after !== "string" || before.length < APPEND_LENGTH_MIN)
    return undefined;

  // Clients in other languages get half of an emoji as U+FFFD, which the other half would not complete.
  if (FIRST_HALF_OF_PAIR.test(before.slice(-1))) return undefined;

  // For a long text, this is much faster than `startsWith`.
  return after.slice(0, before.length) === before ? after.slice(before.length) : undefined;
}

/** How many of the first `keys` need not be set anew to get their place. */
function countInOrder(oldKeys: readonly string[], keys: readonly string[]): number {
  let next = 0;

  for (const [index, key] of keys.entries()) {
    if (key === oldKeys[next]) {
      next++;
      continue;
    }
    if (sortsItself(key)) continue;

    next = oldKeys.indexOf(key, next) + 1;
    if (next === 0) return index;
  }
  return keys.length;
}
