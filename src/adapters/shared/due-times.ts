import type { DueRoom } from "../../rooms/store.js";

const minuteOf = (timeMs: number): number => Math.floor(timeMs / 60_000);

/** When the rooms of a store in memory are due. They are grouped by minutes, so that a search skips the rooms of later minutes. */
export class DueTimes {
  readonly #minuteOfRoom = new Map<string, number>();
  readonly #minutes = new Map<number, Map<string, number>>();

  /** Undefined: the room is never due. */
  set(room: string, dueAtMs: number | undefined): void {
    const minute = dueAtMs === undefined ? undefined : minuteOf(dueAtMs);
    if (minute !== this.#minuteOfRoom.get(room)) this.#remove(room);
    if (dueAtMs === undefined || minute === undefined) return;

    const rooms = this.#minutes.get(minute) ?? new Map<string, number>();
    rooms.set(room, dueAtMs);
    this.#minutes.set(minute, rooms);
    this.#minuteOfRoom.set(room, minute);
  }

  /** The rooms that are due between two times, both included, the earliest first. */
  between(fromMs: number, untilMs: number): DueRoom[] {
    const first = minuteOf(fromMs);
    const last = minuteOf(untilMs);
    const due: DueRoom[] = [];

    for (const [minute, rooms] of this.#minutes) {
      if (minute < first || minute > last) continue;

      for (const [room, dueAtMs] of rooms) {
        if (dueAtMs >= fromMs && dueAtMs <= untilMs) due.push({ room, dueAtMs });
      }
    }
    return due.sort((a, b) => a.dueAtMs - b.dueAtMs);
  }

  #remove(room: string): void {
    const minute = this.#minuteOfRoom.get(room);
    if (minute === undefined) return;

    const rooms = this.#minutes.get(minute);
    rooms?.delete(room);
    if (rooms?.size === 0) this.#minutes.delete(minute);
    this.#minuteOfRoom.delete(room);
  }
}
