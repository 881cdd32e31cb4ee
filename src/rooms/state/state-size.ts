/** A state is measured once, in one pass. From then on, its size follows each change at the cost of that change. */

import type { Json } from "../../shared/json.js";
import { changedKeys } from "./changed-keys.js";
import { isList } from "./changes.js";
import { copiedKeyBytes } from "./copied-keys.js";
import { LARGE_FROM_KEYS } from "./large-objects.js";
import {
  isStateObject,
  keysIn,
  knownValueIn,
  OVERLAY_BYTES_PER_KEY,
  type StateObject,
  type StateValue,
  smallOverlayBytesOf,
  valueIn,
} from "./overlay.js";
import { isContainer, isPlainText } from "./plain-json.js";

export interface StateSize {
  readonly jsonBytes: number;
  /** An estimate of the memory for the state, with its snapshot, overlays and text. A list of empty objects takes 20 times its JSON. */
  readonly heapBytes: number;
  /** Objects and lists. */
  readonly containers: number;
  /** All that is inside of the objects and lists. */
  readonly values: number;
}

const NOTHING: StateSize = { jsonBytes: 0, heapBytes: 0, containers: 0, values: 0 };

const HEAP_BYTES = { container: 96, leaf: 24, character: 4 };

/** Following a change reads both its old and its new values. After this many, measuring the new state alone is likely to be faster. */
const FOLLOWED_VALUES_MAX = 20_000;

const sizes = new WeakMap<object, StateSize>();

export function sizeOf(state: StateValue): StateSize {
  const known = isContainer(state) ? sizes.get(state) : undefined;
  if (known !== undefined) return known;

  const tally = new Tally(NOTHING, Number.POSITIVE_INFINITY);
  tally.count(state, 1);
  tally.heapBytes += smallOverlayBytesOf(state);
  if (isContainer(state)) sizes.set(state, tally);
  return tally;
}

/** The same, for a state that shares most of its containers with an earlier one. */
export function sizeAfter(before: StateValue, after: StateValue): StateSize {
  if (!isContainer(before) || !isContainer(after) || sizes.has(after)) return sizeOf(after);

  const tally = new Tally(sizeOf(before), FOLLOWED_VALUES_MAX);
  tally.follow(before, after);
  if (tally.hasGivenUp) return sizeOf(after);

  tally.heapBytes += smallOverlayBytesOf(after) - smallOverlayBytesOf(before);
  sizes.set(after, tally);
  return tally;
}

/** The memory of a key with its value. Above `bytesMax`, it may stop early and return infinity. */
export function entryBytesUpTo(bytesMax: number, key: string, value: Json): number {
  const tally = new Tally(NOTHING, bytesMax / HEAP_BYTES.leaf);
  tally.count(key, 1);
  tally.count(value, 1);
  return tally.hasGivenUp ? Number.POSITIVE_INFINITY : tally.heapBytes;
}

/** 1 adds a value, and -1 takes it away. */
type Sign = 1 | -1;

class Tally implements StateSize {
  jsonBytes: number;
  heapBytes: number;
  containers: number;
  values: number;
  #readsLeft: number;

  constructor(start: StateSize, readsMax: number) {
    this.jsonBytes = start.jsonBytes;
    this.heapBytes = start.heapBytes;
    this.containers = start.containers;
    this.values = start.values;
    this.#readsLeft = readsMax;
  }

  /** If true, the figures are incomplete. */
  get hasGivenUp(): boolean {
    return this.#readsLeft < 0;
  }

  count(value: StateValue, sign: Sign): void {
    if (typeof value === "string") this.#countText(value, sign);
    else if (isList(value)) this.#countList(value, sign);
    else if (isStateObject(value)) this.#countObject(value, sign);
    else {
      this.jsonBytes += sign * `${value}`.length;
      this.heapBytes += sign * HEAP_BYTES.leaf;
    }
  }

  #countList(list: readonly Json[], sign: Sign): void {
    if (!this.#mayRead(list.length)) return;

    this.#countBrackets(list.length, sign);
    // A copy, because V8 is slow to read a frozen list.
    const items = [...list];
    for (let index = 0; index < items.length; index++) this.count(items[index] ?? null, sign);
  }

  #countObject(object: StateObject, sign: Sign): void {
    const keys = keysIn(object);
    if (!this.#mayRead(keys.length)) return;

    this.#countBraces(object, keys, sign);
    for (const key of keys) this.#countEntry(key, knownValueIn(object, key), sign);
  }

  #countEntry(key: string, value: StateValue, sign: Sign): void {
    this.jsonBytes += sign * ":".length;
    this.#countText(key, sign);
    this.count(value, sign);
  }

  #countBraces(object: StateObject, keys: readonly string[], sign: Sign): void {
    this.#countBrackets(keys.length, sign);
    this.heapBytes += sign * copiedKeyBytes(object, keys);
    if (keys.length >= LARGE_FROM_KEYS) this.heapBytes += sign * keys.length * OVERLAY_BYTES_PER_KEY;
  }

  /** An object or list with its commas, but without its content. */
  #countBrackets(length: number, sign: Sign): void {
    this.jsonBytes += sign * ("[]".length + Math.max(length - 1, 0));
    this.heapBytes += sign * HEAP_BYTES.container;
    this.containers += sign;
    this.values += sign * length;
  }

  #countText(text: string, sign: Sign): void {
    const bytes = isPlainText(text) ? text.length + '""'.length : Buffer.byteLength(JSON.stringify(text));

    this.jsonBytes += sign * bytes;
    this.heapBytes += sign * (HEAP_BYTES.leaf + HEAP_BYTES.character * text.length);
  }

  /** Replaces one value by another, without reading the containers that they share. */
  follow(before: StateValue, after: StateValue): void {
    if (before === after || !this.#mayRead(1)) return;

    const changed = isContainer(before) && isContainer(after) ? changedKeys(before, after) : undefined;

    if (isList(before) && isList(after)) {
      if (changed === undefined) this.#followList([...before], [...after]);
      else for (const key of changed) this.follow(before[Number(key)] ?? null, after[Number(key)] ?? null);
    } else if (isStateObject(before) && isStateObject(after)) this.#followObject(before, after, changed);
    else if (typeof before === "string" && typeof after === "string" && isLongerText(before, after)) {
      // The last character may be the first half of a pair.
      this.#countText(before.slice(-1), -1);
      this.#countText(after.slice(before.length - 1), 1);
    } else {
      this.count(before, -1);
      this.count(after, 1);
    }
  }

  #followObject(before: StateObject, after: StateObject, changed: Iterable<string> | undefined): void {
    const oldKeys = keysIn(before);
    const keys = keysIn(after);
    let kept = 0;

    this.#countBraces(before, oldKeys, -1);
    this.#countBraces(after, keys, 1);

    if (changed !== undefined) {
      for (const key of changed) this.#followEntry(key, valueIn(before, key), valueIn(after, key));
      return;
    }

    for (const key of oldKeys) {
      const value = keys[kept] === key ? knownValueIn(after, key) : valueIn(after, key);
      if (value !== undefined) {
        kept++;
        this.follow(knownValueIn(before, key), value);
      } else if (this.#mayRead(1)) this.#countEntry(key, knownValueIn(before, key), -1);
    }
    if (kept === keys.length || !this.#mayRead(keys.length - kept)) return;

    for (const key of keys)
      if (valueIn(before, key) === undefined) this.#countEntry(key, knownValueIn(after, key), 1);
  }

  #followEntry(key: string, old: StateValue | undefined, value: StateValue | undefined): void {
    if (old !== undefined && value !== undefined) this.follow(old, value);
    else if (old !== undefined) this.#countEntry(key, old, -1);
    else if (value !== undefined) this.#countEntry(key, value, 1);
  }

  /** Takes copies: V8 copies a frozen list quickly, but is many times slower to read it. */
  #followList(before: readonly Json[], after: readonly Json[]): void {
    this.#countBrackets(before.length, -1);
    this.#countBrackets(after.length, 1);

    const shorter = Math.min(before.length, after.length);
    let end = 0;
    while (end < shorter && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;

    const removed: Json[] = [];
    const added: Json[] = [];
    for (let index = 0; index < Math.max(before.length, after.length) - end; index++) {
      const old = index < before.length - end ? before[index] : undefined;
      const item = index < after.length - end ? after[index] : undefined;
      if (old === item) continue;
      if (!this.#mayRead(1)) return;

      if (old !== undefined) removed.push(old);
      if (item !== undefined) added.push(item);
    }

    // An item that has only moved is in both lists. The others are mostly changed versions of each other.
    const [gone, come] = withoutCommonContainers(removed, added);

    if (gone.length === come.length) {
      for (const [index, old] of gone.entries()) this.follow(old, come[index] ?? null);
      return;
    }

    for (const old of gone) this.count(old, -1);
    for (const item of come) this.count(item, 1);
  }

  #mayRead(count: number): boolean {
    this.#readsLeft -= count;
    return !this.hasGivenUp;
  }
}

/** Whether a text has grown at its end. */
function isLongerText(before: string, after: string): boolean {
  return before.length > 0 && after.slice(0, before.length) === before;
}

function withoutCommonContainers(first: readonly Json[], second: readonly Json[]): [Json[], Json[]] {
  const unmatched = new Set(first.filter(isContainer));
  const matched = new Set<Json>();

  const onlySecond = second.filter((item) => {
    const isCommon = isContainer(item) && unmatched.delete(item);
    if (isCommon) matched.add(item);
    return !isCommon;
  });
  return [first.filter((item) => !matched.delete(item)), onlySecond];
}
