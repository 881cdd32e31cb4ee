import type { RoomDefinition } from "../../channels/room-definition.js";

/** A state with up to this many values is cheap to copy, compared to a commit. */
const SMALL_VALUES_MAX = 1_000;

/** Below this cost, a draft is used even if a copy would be faster, because only a draft sees the objects that a callback assigns. */
const CHEAP_DRAFT_COST = 200;

/** Using a property of a draft takes about as long as copying and finalizing this many values. */
const VALUES_PER_USE = 2;

/** Only a draft can count uses. Each run lowers the measured cost by this share of a copy's cost, so a draft is tried again in time. */
const DECAY = 0.01;

/** A search through a game's moves can use a small state millions of times. After this many, it starts over on a copy. */
const SMALL_STATE_USES_MAX = 50_000;

export function usesMaxFor(values: number): number {
  return values <= SMALL_VALUES_MAX ? SMALL_STATE_USES_MAX : Number.POSITIVE_INFINITY;
}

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

  /**
   * Call it once for each run, with the number of values in the state. A task gets a copy of any small state, because it may keep a part
   * and clone it later.
   */
  choosesCopy(values: number, isTask: boolean): boolean {
    const valuesMax = isTask ? Math.max(this.#draftCost, SMALL_VALUES_MAX) : this.#draftCost;
    const isDraftCheap = !isTask && this.#draftCost < CHEAP_DRAFT_COST;

    this.#draftCost -= Math.min(values, valuesMax) * DECAY;
    return values <= valuesMax && !isDraftCheap;
  }

  /** A run has used the properties of its drafts this often. */
  noteUses(uses: number): void {
    this.#draftCost = Math.max(this.#draftCost, uses * VALUES_PER_USE);
  }
}
