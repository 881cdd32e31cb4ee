/**
 * A map for entries that come and go thousands of times a second.
 *
 * A plain `Map` replaces its table after some deletions, and V8 links each table to its successor. Once one of them is in the old
 * generation, the chain keeps all later tables and their entries alive until a full collection. Dropping the map whenever it is empty
 * breaks that chain.
 */
export class TransitMap<Key, Value> {
  #map: Map<Key, Value> | undefined = undefined;

  get size(): number {
    return this.#map?.size ?? 0;
  }

  get(key: Key): Value | undefined {
    return this.#map?.get(key);
  }

  set(key: Key, value: Value): void {
    this.#map ??= new Map();
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    if (this.#map?.delete(key) && this.#map.size === 0) this.#map = undefined;
  }

  /** The oldest first. Entries may be deleted meanwhile. */
  values(): Iterable<Value> {
    return this.#map?.values() ?? [];
  }
}
