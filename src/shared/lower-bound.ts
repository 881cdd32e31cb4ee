/** The index of the first item of a sorted list that is not less than `value`. The length of the list if there is none. */
export function lowerBound<Item extends string | number>(sorted: readonly Item[], value: Item): number {
  let low = 0;
  let high = sorted.length;

  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? value) < value) low = middle + 1;
    else high = middle;
  }

  return low;
}
