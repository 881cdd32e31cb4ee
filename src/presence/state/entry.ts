import type { JsonObject } from "../../shared/json.js";

/** One presence. Immutable: an update replaces it. */
export interface Entry {
  readonly topic: string;
  readonly key: string;
  /** The clock of its node when the presence was added. Unique on this node. A move keeps it. */
  readonly clock: number;
  /** Identifies the meta to applications and clients. Unique in the cluster. A node's later refs are greater. */
  readonly ref: string;
  /** The ref of the presence that this one has replaced. */
  readonly prevRef?: string | undefined;
  readonly meta: JsonObject;
}

export type KeyedEntries = ReadonlyMap<string, readonly Entry[]>;

/**
 * The values with a clock above `after`, up to `upTo`. In ascending order if the map is. The cost is the smaller of the range
 * and the map.
 */
export function* between<Value>(
  values: ReadonlyMap<number, Value>,
  after: number,
  upTo: number,
): Iterable<Value> {
  if (upTo - after > values.size) {
    for (const [clock, value] of values) if (clock > after && clock <= upTo) yield value;
    return;
  }

  for (let clock = after + 1; clock <= upTo; clock++) {
    const value = values.get(clock);
    if (value !== undefined) yield value;
  }
}
