/**
 * A payload is parsed, run and stored in steps that cannot pause. Their time depends less on its bytes than on its objects, and on their
 * shapes: V8 makes a hidden class for each new sequence of keys.
 */

import { bytesOf } from "../../channels/delivery/payload.js";
import { isContainer } from "../state/plain-json.js";

/** A node in a trie of the sequences of keys. Most have one child, for which a map would take ten times the memory. */
interface Shape {
  readonly key: string;
  firstChild: Shape | undefined;
  otherChildren: Map<string, Shape> | undefined;
}

function shapeOf(key: string): Shape {
  return { key, firstChild: undefined, otherChildren: undefined };
}

/**
 * Counts the objects, lists and keys of a push's payload. If objects have the same keys in the same order, those keys count once. It stops
 * at the limit, so a refusal is quick.
 */
export function hasTooManyPieces(payload: unknown, piecesMax: number): boolean {
  if (piecesMax === Number.POSITIVE_INFINITY) return false;
  if (!isContainer(payload) || bytesOf(payload) !== undefined) return false;

  const containers = [payload];
  const emptyShape = shapeOf("");
  let keyCount = 0;

  for (const container of containers) {
    const keys = Array.isArray(container) ? [] : Object.keys(container);
    if (keys.length > piecesMax) return true;
    keyCount += addShape(emptyShape, keys);

    // `Object.values` would sort the keys of a large object again.
    for (const value of Array.isArray(container)
      ? container
      : keys.map((key) => Reflect.get(container, key))) {
      if (isContainer(value)) containers.push(value);
      if (containers.length + keyCount > piecesMax) return true;
    }
  }
  return false;
}

/** Returns the number of nodes that it has added to the trie. */
function addShape(emptyShape: Shape, keys: readonly string[]): number {
  let shape = emptyShape;
  let added = 0;

  for (const key of keys) {
    let next = shape.firstChild?.key === key ? shape.firstChild : shape.otherChildren?.get(key);
    if (next === undefined) {
      next = shapeOf(key);
      added++;

      if (shape.firstChild === undefined) shape.firstChild = next;
      else shape.otherChildren = (shape.otherChildren ?? new Map()).set(key, next);
    }
    shape = next;
  }
  return added;
}
