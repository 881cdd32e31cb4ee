import { createHash } from "node:crypto";
import type { DueRoom } from "../../../rooms/store.js";
import type { Clock } from "../../../shared/clock.js";
import type { CheckedTime } from "./checked-time.js";
import type { Stream } from "./stream.js";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** How often a node lists the minutes that have markers. Between two lists it only looks at the minutes that it expects. */
const LIST_MS = 30_000;

/** How long a marker waits for its write. After that, its writer is presumed dead. */
export const ABANDONED_MS = 60_000;

/** Says that a room may be due from a time on. */
export interface Marker {
  readonly room: string;
  readonly dueAtMs: number;
  /** The sequence of the record that the writer is about to replace, or 0 for none. Missing if no write follows. */
  readonly replaces?: number;
}

/** What the index needs of a record. */
export interface DueRecord {
  readonly sequence: number;
  readonly dueAtMs: number | undefined;
}

interface KnownMarker extends Marker {
  readonly sequence: number;
  readonly minute: Minute;
  readonly seenAtMs: number;
}

/** This node's copy of one subject. */
interface Minute {
  readonly markers: Set<KnownMarker>;
  lastSequence: number;
}

const minuteOf = (timeMs: number) => Math.floor(timeMs / MINUTE_MS);

/**
 * Finds due rooms without looking at the others. Each minute is a subject with markers, and nodes read only the minutes that have come.
 *
 * The rule: a room with a due time has a marker at or before its due time. So a writer adds one before it makes a room due earlier. Only
 * the record says when a room is due: whoever finds a marker compares the two, and moves or removes the marker.
 */
export class DueIndex {
  readonly #stream: Stream<Marker>;
  readonly #clock: Clock;
  readonly #time: CheckedTime;
  readonly #readRecord: (room: string) => Promise<DueRecord | undefined>;
  readonly #minutes = new Map<number, Minute>();
  #listedAtMs = Number.NEGATIVE_INFINITY;
  #lastUntilMs = 0;

  constructor(
    stream: Stream<Marker>,
    clock: Clock,
    time: CheckedTime,
    readRecord: (room: string) => Promise<DueRecord | undefined>,
  ) {
    this.#stream = stream;
    this.#clock = clock;
    this.#time = time;
    this.#readRecord = readRecord;
  }

  /** Resolves with the sequence of the marker. */
  async mark(marker: Marker, id?: string): Promise<number> {
    const minute = minuteOf(Math.max(marker.dueAtMs, await this.#time.now()));
    return this.#stream.add(String(minute), marker, "", id);
  }

  unmark(sequence: number): Promise<void> {
    return this.#stream.remove(sequence);
  }

  async due(fromMs: number, untilMs: number, limit: number): Promise<DueRoom[]> {
    const isFarAhead = fromMs > this.#clock.now() + DAY_MS;
    const minutes = await (isFarAhead ? this.#findFarMinutes(fromMs, untilMs) : this.#findMinutes(untilMs));
    await Promise.all(minutes.map(([number, minute]) => this.#readMinute(number, minute)));

    const inRange = minutes
      .flatMap(([, { markers }]) => [...markers])
      .filter(({ dueAtMs }) => dueAtMs >= fromMs && dueAtMs <= untilMs)
      .sort((a, b) => a.dueAtMs - b.dueAtMs);

    const byRoom = new Map<string, KnownMarker[]>();
    for (const marker of inRange) {
      const others = byRoom.get(marker.room);
      if (others !== undefined) others.push(marker);
      else if (byRoom.size < limit) byRoom.set(marker.room, [marker]);
    }

    const checked = await Promise.all(
      [...byRoom].map(([room, markers]) => this.#check(room, markers, untilMs)),
    );
    return checked
      .flatMap((room) => (room !== undefined && room.dueAtMs >= fromMs ? room : []))
      .sort((a, b) => a.dueAtMs - b.dueAtMs);
  }

  /** These aren't kept, because each later call would read them again. */
  async #findFarMinutes(fromMs: number, untilMs: number): Promise<[number, Minute][]> {
    const numbers = (await this.#stream.subjects()).map(Number);

    return numbers
      .filter((number) => number >= minuteOf(fromMs) && number <= minuteOf(untilMs))
      .map((number) => [number, { markers: new Set(), lastSequence: 0 }]);
  }

  async #findMinutes(untilMs: number): Promise<[number, Minute][]> {
    const current = minuteOf(this.#clock.now());
    const last = Math.max(current, minuteOf(untilMs));
    const wanted = new Set([current - 1, current, last]);

    const hasSkippedMinutes = untilMs - this.#lastUntilMs > MINUTE_MS;
    if (hasSkippedMinutes || this.#clock.monotonic() - this.#listedAtMs > LIST_MS) {
      for (const number of (await this.#stream.subjects()).map(Number))
        if (number <= last) wanted.add(number);
      this.#listedAtMs = this.#clock.monotonic();
    }
    this.#lastUntilMs = untilMs;

    for (const [number, { markers }] of this.#minutes) {
      if (markers.size === 0 && !wanted.has(number)) this.#minutes.delete(number);
    }
    for (const number of wanted) {
      if (!this.#minutes.has(number)) this.#minutes.set(number, { markers: new Set(), lastSequence: 0 });
    }
    return [...this.#minutes];
  }

  async #readMinute(number: number, minute: Minute): Promise<void> {
    const last = await this.#stream.last(String(number));
    const added = await this.#stream.range(String(number), minute.lastSequence + 1, last?.sequence ?? 0);

    for (const { sequence, head } of added) {
      // Another call may have read it meanwhile.
      if (sequence <= minute.lastSequence) continue;

      minute.markers.add({ ...head, sequence, minute, seenAtMs: this.#clock.monotonic() });
      minute.lastSequence = sequence;
    }
  }

  /** Returns the room if it is due, and removes the markers that it does not need. */
  async #check(room: string, markers: readonly KnownMarker[], untilMs: number): Promise<DueRoom | undefined> {
    const record = await this.#readRecord(room);
    const nowMs = this.#clock.monotonic();
    const awaitsWrite = ({ replaces, seenAtMs }: KnownMarker) =>
      replaces === (record?.sequence ?? 0) && nowMs - seenAtMs < ABANDONED_MS;
    const settled = markers.filter((marker) => !awaitsWrite(marker));

    if (record?.dueAtMs === undefined) {
      await this.#remove(settled);
      return undefined;
    }

    const { sequence, dueAtMs } = record;
    if (dueAtMs > untilMs) {
      // All nodes use the same id, so that only one marker is added.
      const id = `${sequence} ${createHash("sha256").update(room, "utf16le").digest("base64url")}`;
      if (settled.length > 0) await this.mark({ room, dueAtMs }, id);
      await this.#remove(settled);
      return undefined;
    }

    // Newer markers stay, because they may belong to a record that is newer than the one that this node has read.
    const needed = settled.reduce(
      (newest, marker) => (marker.dueAtMs <= dueAtMs ? Math.max(newest, marker.sequence) : newest),
      0,
    );
    await this.#remove(settled.filter((marker) => marker.sequence < needed));
    return { room, dueAtMs };
  }

  async #remove(markers: readonly KnownMarker[]): Promise<void> {
    await Promise.all(markers.map(({ sequence }) => this.#stream.remove(sequence)));
    for (const marker of markers) marker.minute.markers.delete(marker);
  }
}
