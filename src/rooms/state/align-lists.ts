import type { Json } from "../../shared/json.js";
import { lowerBound } from "../../shared/lower-bound.js";
import { isJsonContainer } from "./changes.js";
import type { DiffWork } from "./diff-work.js";
import { matchItems } from "./match-items.js";

/** The old items from `oldStart` up to `oldEnd` have become the new items from `start` up to `end`. */
export interface Stretch {
  readonly oldStart: number;
  readonly oldEnd: number;
  readonly start: number;
  readonly end: number;
}

/** The farthest shift that is found without matching single items. */
const SHIFT_MAX = 8;

/** If more items of a list differ from those at their index, they have probably moved. */
const EDITED_SHARE_MAX = 0.25;

/** What matching costs, in the steps of `DiffWork`. */
const STEPS_PER_MATCHING = 200;
const STEPS_PER_ITEM = 48;

/** The stretches in which two lists may differ, from front to back. All items outside of them are equal. */
export function alignLists(before: readonly Json[], after: readonly Json[], work: DiffWork): Stretch[] {
  const middle = withoutEqualEnds(before, after, work);
  const oldCount = middle.oldEnd - middle.oldStart;
  const count = middle.end - middle.start;
  if (oldCount === 0 || count === 0 || oldCount + count === 2) return [middle];

  const inPlace = editedInPlace(before, after, middle);
  if (inPlace !== undefined) return inPlace;

  const shifted = aroundShift(before, after, middle, work);
  if (shifted !== undefined) return shifted;

  const canMatch = work.trySpend(STEPS_PER_MATCHING + (oldCount + count) * STEPS_PER_ITEM);
  return canMatch ? betweenMatches(before, after, middle, work) : [middle];
}

function withoutEqualEnds(before: readonly Json[], after: readonly Json[], work: DiffWork): Stretch {
  let start = 0;
  let oldEnd = before.length;
  let end = after.length;

  // Identical items go first. That is all that most actions need, and it spares a look into the one item that has changed.
  while (start < oldEnd && start < end && before[start] === after[start]) start++;
  while (start < oldEnd && start < end && before[oldEnd - 1] === after[end - 1]) {
    oldEnd--;
    end--;
  }

  const isOnePair = oldEnd === start + 1 && end === start + 1;
  if (isOnePair) return { oldStart: start, oldEnd, start, end };

  while (start < oldEnd && start < end && work.isEqual(before[start], after[start])) start++;
  while (start < oldEnd && start < end && work.isEqual(before[oldEnd - 1], after[end - 1])) {
    oldEnd--;
    end--;
  }
  return { oldStart: start, oldEnd, start, end };
}

/** Finds the items that were replaced, if they are few, and all others are the same objects at the same index. */
function editedInPlace(
  before: readonly Json[],
  after: readonly Json[],
  middle: Stretch,
): Stretch[] | undefined {
  if (before.length !== after.length) return undefined;

  const indexes: number[] = [];
  for (let index = middle.start; index < middle.end; index++) {
    if (before[index] === after[index]) continue;
    if (indexes.push(index) > after.length * EDITED_SHARE_MAX) return undefined;
  }

  return alignEdited(before, after, indexes);
}

/** For lists of one length that differ only at these rising indexes. Undefined if items may have moved. */
export function alignEdited(
  before: readonly Json[],
  after: readonly Json[],
  indexes: readonly number[],
): Stretch[] | undefined {
  const stretches = indexes.map((index) => ({
    oldStart: index,
    oldEnd: index + 1,
    start: index,
    end: index + 1,
  }));
  if (indexes.length < 2) return stretches;

  // Neighbours may be a move over a short distance, which matching finds. So may items that were in the list before.
  const oldItems = new Set(indexes.map((index) => before[index]));
  const hasMoves = indexes.some((index) => oldItems.has(after[index]) || !isJsonContainer(after[index]));
  const isOneRun = indexes.every((index, count) => index - count === indexes[0]);

  return hasMoves || isOneRun ? undefined : stretches;
}

/**
 * Finds items that have all shifted by a few places, as after a move, or in a list of the latest few. Unlike matching, this also works
 * for very long lists, and for lists in which the same values repeat.
 */
function aroundShift(
  before: readonly Json[],
  after: readonly Json[],
  middle: Stretch,
  work: DiffWork,
): Stretch[] | undefined {
  function around(oldFirst: number, first: number): Stretch[] | undefined {
    const count = Math.min(middle.oldEnd - oldFirst, middle.end - first);
    // A few equal items at the edge are chance, and matching may keep more.
    if (count < Math.abs(oldFirst - first) || work.isSpent) return undefined;

    for (let index = 0; index < count; index++) {
      if (!work.isEqual(before[oldFirst + index], after[first + index])) return undefined;
    }

    return [
      { ...middle, oldEnd: oldFirst, end: first },
      { ...middle, oldStart: oldFirst + count, start: first + count },
    ];
  }

  for (let shift = 1; shift <= SHIFT_MAX; shift++) {
    const { oldStart, start } = middle;
    const stretches = around(oldStart + shift, start) ?? around(oldStart, start + shift);
    if (stretches !== undefined) return stretches;
  }
  return undefined;
}

/** Keeps as many matched items as are still in their old order. The others count as removed and added. */
function betweenMatches(
  before: readonly Json[],
  after: readonly Json[],
  middle: Stretch,
  work: DiffWork,
): Stretch[] {
  const oldItems = before.slice(middle.oldStart, middle.oldEnd);
  const items = after.slice(middle.start, middle.end);
  const { sources } = matchItems(oldItems, items, (item) => work.textOf(item));

  const stretches: Stretch[] = [];
  let { oldStart, start } = middle;

  for (const kept of longestRise(sources)) {
    const oldEnd = middle.oldStart + (sources[kept] ?? 0);
    const end = middle.start + kept;
    if (oldEnd > oldStart || end > start) stretches.push({ oldStart, oldEnd, start, end });

    oldStart = oldEnd + 1;
    start = end + 1;
  }

  stretches.push({ ...middle, oldStart, start });
  return stretches;
}

/** The indexes of a longest rising subsequence. Negative numbers are left out. */
function longestRise(numbers: readonly number[]): number[] {
  // For each length, the rise of that length that ends with the lowest number.
  const lastNumbers: number[] = [];
  const lastIndexes: number[] = [];
  const previous = new Int32Array(numbers.length);

  numbers.forEach((number, index) => {
    if (number < 0) return;

    const length = lowerBound(lastNumbers, number);
    previous[index] = length === 0 ? -1 : (lastIndexes[length - 1] ?? -1);
    lastNumbers[length] = number;
    lastIndexes[length] = index;
  });

  const indexes: number[] = [];
  for (let index = lastIndexes.at(-1) ?? -1; index >= 0; index = previous[index] ?? -1) indexes.push(index);
  return indexes.reverse();
}
