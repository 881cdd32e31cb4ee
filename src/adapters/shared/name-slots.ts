import type { RoomNames, RoomNamesRequest } from "../../rooms/store.js";
import { readCursor } from "./cursors.js";

/** The most slots that one page looks at. */
const SLOTS_PER_PAGE = 10_000;

/** The names of a store in memory. A name keeps its slot, so a list can continue there, which a `Map` does not allow. */
export class NameSlots {
  readonly #slots: (string | undefined)[] = [];
  readonly #free: number[] = [];

  /** Returns the slot of the name. */
  add(name: string): number {
    const slot = this.#free.pop() ?? this.#slots.length;
    this.#slots[slot] = name;
    return slot;
  }

  remove(slot: number): void {
    this.#slots[slot] = undefined;
    this.#free.push(slot);
  }

  page({ prefix, cursor = "0", limit }: RoomNamesRequest): RoomNames {
    let slot = Number(readCursor(cursor, /^(\d{1,15})$/)[0]);
    const end = Math.min(slot + SLOTS_PER_PAGE, this.#slots.length);
    const names: string[] = [];

    for (; slot < end && names.length < limit; slot++) {
      const name = this.#slots[slot];
      if (name?.startsWith(prefix)) names.push(name);
    }
    return { names, cursor: slot < this.#slots.length ? String(slot) : undefined };
  }
}
