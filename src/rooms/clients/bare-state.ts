/** In a view, `hands[name]` must be missing for a user named `constructor`, as it is in an action. */

import type { Json, JsonObject } from "../../shared/json.js";
import { isList } from "../state/changes.js";
import { INHERITED_NAMES, prototypeWithout } from "../state/inherited-names.js";
import { keysOf } from "../state/large-objects.js";
import { isContainer } from "../state/plain-json.js";

/** Makes equal frozen states whose objects do not inherit some names. Successive states still share their unchanged containers. */
class BareStates {
  readonly #prototype: object;
  readonly #containers = new WeakMap<object, Json>();

  constructor(hidden: readonly string[]) {
    this.#prototype = prototypeWithout(hidden);
  }

  of(state: Json): Json {
    if (!isContainer(state)) return state;

    const known = this.#containers.get(state);
    if (known !== undefined) return known;

    const bare = Object.freeze(
      isList(state) ? [...state].map((item) => this.of(item)) : this.#objectOf(state),
    );
    this.#containers.set(state, bare);
    return bare;
  }

  #objectOf(object: JsonObject): JsonObject {
    const bare: Record<string, Json> = Object.create(this.#prototype);
    for (const key of keysOf(object)) bare[key] = this.of(object[key] ?? null);
    return bare;
  }
}

/** In the order in which a view tries them. Programs call `hasOwnProperty` on their data, and hardly any other inherited method. */
export const BARE_STATES = [
  new BareStates(INHERITED_NAMES),
  new BareStates(INHERITED_NAMES.filter((name) => name !== "hasOwnProperty")),
];
