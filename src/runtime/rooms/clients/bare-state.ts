/** In a view, `hands[name]` must be missing for a user named `constructor`, as it is in an action. */

import { isList } from "../../../core/rooms/changes.js";
import { prototypeWithout } from "../../../core/rooms/inherited-names.js";
import { keysOf } from "../../../core/rooms/large-objects.js";
import { isPart } from "../../../core/rooms/plain-json.js";
import type { Json, JsonObject } from "../../../core/shared/json.js";

const BARE_PROTOTYPE = prototypeWithout(Object.getOwnPropertyNames(Object.prototype));

const bareParts = new WeakMap<object, Json>();

/** An equal frozen state whose objects inherit no names. Successive states still share their unchanged parts. */
export function bareStateOf(state: Json): Json {
  if (!isPart(state)) return state;

  const known = bareParts.get(state);
  if (known !== undefined) return known;

  const bare = Object.freeze(isList(state) ? [...state].map(bareStateOf) : bareObjectOf(state));
  bareParts.set(state, bare);
  return bare;
}

function bareObjectOf(object: JsonObject): JsonObject {
  const bare: Record<string, Json> = Object.create(BARE_PROTOTYPE);
  for (const key of keysOf(object)) bare[key] = bareStateOf(object[key] ?? null);
  return bare;
}
