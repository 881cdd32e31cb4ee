import { isList } from "../../../core/rooms/changes.js";
import { keysOf, valuesOf } from "../../../core/rooms/large-objects.js";
import { isPart } from "../../../core/rooms/plain-json.js";
import type { Json } from "../../../core/shared/json.js";
import type { RoomDefinition } from "../../session/room-definition.js";

/** A state with up to this many values is always worth a copy, which costs less than a commit. */
const SMALL_VALUES_MAX = 1_000;

/** Using a property of a draft takes about as long as copying and settling this many values. */
const VALUES_PER_USE = 2;

/** Only a draft can count uses. Each run lowers the measured cost by this share of a copy's cost, so a draft is tried again in time. */
const DECAY = 0.01;

const choices = new WeakMap<RoomDefinition, Map<string, CopyChoice>>();

/**
 * Whether one callback is faster on a plain copy than on a draft. A draft is for a callback that uses little of a large state. A game
 * loop that compares each player with each other one would take dozens of times as long on it.
 */
export class CopyChoice {
  /** What a draft has cost lately, in values that could be copied in that time. */
  #draftCost = 0;

  /** The same for all rooms of a channel, so that a new room begins with what the others have shown. */
  static of(definition: RoomDefinition, callbackName: string): CopyChoice {
    const byName = choices.get(definition) ?? new Map<string, CopyChoice>();
    const known = byName.get(callbackName);
    if (known !== undefined) return known;

    const choice = new CopyChoice();
    choices.set(definition, byName.set(callbackName, choice));
    return choice;
  }

  /** Call it once for each run. */
  choosesCopy(state: Json): boolean {
    const valuesMax = Math.max(this.#draftCost, SMALL_VALUES_MAX);
    const values = countValues(state, valuesMax);

    this.#draftCost -= Math.min(values, valuesMax) * DECAY;
    return values <= valuesMax;
  }

  /** A run has used the properties of its drafts this often. */
  noteUses(uses: number): void {
    this.#draftCost = Math.max(this.#draftCost, uses * VALUES_PER_USE);
  }
}

/** The values inside of a value. Above `limit`, it stops early. */
function countValues(value: Json | undefined, limit: number): number {
  if (!isPart(value)) return 0;

  let count = isList(value) ? value.length : keysOf(value).length;
  if (count > limit) return count;

  const items = valuesOf(value);
  for (let index = 0; index < items.length && count <= limit; index++)
    count += countValues(items[index], limit - count);
  return count;
}
