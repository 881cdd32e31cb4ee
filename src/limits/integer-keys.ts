/**
 * V8 stores an object's small integer keys as a list, with a place for every lower number. So a copy of `{"1000":0}` takes 12 KB, and
 * schemas, actions and `structuredClone` all make such copies.
 */

const PLACE_BYTES = 8;

/** V8 switches to a hash table after a gap of this size, and for a longer list that is mostly empty. */
const GAP_MAX = 1_024;
const PLACES_MAX = 5_000;

/** With this many keys, the empty places hardly matter. */
const DENSE_FROM_KEYS = 500;

/** A key that may be a small integer, or an escaped digit. */
const INTEGER_KEY = /"\d{1,4}"\s*:|\\u003\d/;

export function isIntegerKey(key: string): boolean {
  return key.charAt(0) <= "9" && /^(0|[1-9]\d{0,8})$/.test(key);
}

/** The memory of that list. `keys` are in the order of `Object.keys`, which puts integers first. */
export function integerKeyBytes(keys: readonly string[]): number {
  if (keys.length >= DENSE_FROM_KEYS) return 0;

  let places = 0;
  for (const key of keys) {
    if (!isIntegerKey(key)) break;

    const index = Number(key);
    if (index < places) continue;

    const grown = Math.floor((index + 1) * 1.5) + 16;
    if (index - places >= GAP_MAX || grown > PLACES_MAX) return 0;
    places = grown;
  }
  return places * PLACE_BYTES;
}

/** The same for all objects in a parsed value. `json` contains its text, which rules most values out quickly. */
export function integerKeyBytesIn(value: unknown, json: string | Uint8Array): number {
  return typeof json === "string" && INTEGER_KEY.test(json) ? sumOver(value) : 0;
}

/** The same for a text that has yet to be parsed. */
export function integerKeyBytesOf(json: string): number {
  return INTEGER_KEY.test(json) ? sumOver(JSON.parse(json)) : 0;
}

function sumOver(value: unknown): number {
  // A set, because a handler may have added a cycle to its payload.
  const containers = new Set<object>([[value]]);
  let bytes = 0;

  for (const container of containers) {
    if (!Array.isArray(container)) bytes += integerKeyBytes(Object.keys(container));
    for (const child of Object.values(container))
      if (typeof child === "object" && child !== null) containers.add(child);
  }
  return bytes;
}
