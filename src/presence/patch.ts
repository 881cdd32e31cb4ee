import { isDeepStrictEqual } from "node:util";
import type { Patch } from "../channels/protocol/presence.js";
import { isRecord, type Json, type JsonObject, put } from "../shared/json.js";
import type { Entry } from "./state/entry.js";
import { isLarge } from "./state/text-entry.js";

type Entries = ReadonlyMap<string, Entry>;

/** The patch between two lists of metas by key, only for encoding. It parses only the metas that have changed. */
export function patchOfList(before: Entries, after: Entries): Patch {
  const patch: Patch = {};

  for (const [key, entry] of after) {
    const earlier = before.get(key);
    const change = earlier === entry ? undefined : changeOf(earlier?.meta, entry.meta);
    if (change !== undefined) put(patch, key, isLarge(entry) ? keptAsText(change) : change);
  }
  for (const key of before.keys()) if (!after.has(key)) put(patch, key, []);

  return patch;
}

/** Otherwise all large metas of a topic would be parsed at the same time. */
function keptAsText(change: Json): object {
  const json = JSON.stringify(change);
  return { toJSON: (): Json => JSON.parse(json) };
}

/** The patch that turns `before` into `after`. Undefined if they are equal. */
export function patchBetween(before: JsonObject, after: JsonObject): Patch | undefined {
  const patch: Patch = {};

  for (const [field, value] of Object.entries(after)) {
    const change = changeOf(Object.hasOwn(before, field) ? before[field] : undefined, value);
    if (change !== undefined) put(patch, field, change);
  }
  for (const field of Object.keys(before)) if (!Object.hasOwn(after, field)) put(patch, field, []);

  return Object.keys(patch).length > 0 ? patch : undefined;
}

function changeOf(before: Json | undefined, after: Json): Json | undefined {
  if (before === after) return undefined;
  if (typeof after !== "object" || after === null) return after;
  if (isObject(before) && isObject(after)) return patchBetween(before, after);
  return isDeepStrictEqual(before, after) ? undefined : [after];
}

function isObject(value: Json | undefined): value is JsonObject {
  return isRecord(value);
}
