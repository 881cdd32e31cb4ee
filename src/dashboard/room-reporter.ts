import type { RoomMaintenance } from "../rooms/maintenance.js";
import type { NodeRooms } from "../rooms/node-rooms.js";
import { sizeOf } from "../rooms/state/state-size.js";
import { endedTopicOf } from "../rooms/storage/system-keys.js";
import type { Clock } from "../shared/clock.js";
import { textHash } from "../shared/text-hash.js";
import { LISTED_ROOMS_MAX, type RankedRoom, type RoomsInUse } from "./protocol.js";

const HASHES_MAX = 500;
const TOPIC_LENGTH_MAX = 120;

/** A rate covers the present period and the one before. */
const PERIOD_MS = 5_000;

/** A report that took long is repeated, so that reports take no more than this share of the time. */
const TIME_SHARE = 0.005;
const REPEAT_MS_MAX = 3_500;

/** What is remembered of a room from one report to the next. */
interface Figures {
  readonly topic: string;
  readonly hash: number;
  /** The operations of the room when the two periods began. */
  beforeLastPeriod: number;
  beforeThisPeriod: number;
  inBothPeriods: number;
  bytes: number;
}

/** Tells the dashboard of the rooms that are open on this node. It works only when it is asked. */
export class RoomReporter {
  readonly #rooms: NodeRooms;
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #figures = new WeakMap<RoomMaintenance, Figures>();
  #lastPeriodFromMs = Number.NEGATIVE_INFINITY;
  #thisPeriodFromMs = Number.NEGATIVE_INFINITY;
  #last: { readonly report: RoomsInUse; readonly untilMs: number } | undefined = undefined;

  constructor(rooms: NodeRooms) {
    this.#rooms = rooms;
    this.#clock = rooms.context.clock;
  }

  report(): RoomsInUse {
    const nowMs = this.#clock.monotonic();
    if (this.#last !== undefined && nowMs < this.#last.untilMs) return this.#last.report;

    const report = this.#survey(nowMs);
    const repeatMs = (this.#clock.monotonic() - nowMs) / TIME_SHARE;
    this.#last = { report, untilMs: nowMs + Math.min(repeatMs, REPEAT_MS_MAX) };
    return report;
  }

  #survey(nowMs: number): RoomsInUse {
    if (nowMs - this.#thisPeriodFromMs >= PERIOD_MS) this.#beginPeriod(nowMs);

    const seconds = Math.max(1, (nowMs - this.#lastPeriodFromMs) / 1_000);
    const all: Figures[] = [];

    for (const maintenance of this.#rooms.served?.openRooms() ?? []) {
      const { topic, record } = maintenance.room;
      if (record?.status !== "open" || endedTopicOf(topic) !== undefined) continue;

      const figures = this.#figuresOf(maintenance);
      figures.inBothPeriods = maintenance.operations - figures.beforeLastPeriod;
      figures.bytes = sizeOf(record.state).jsonBytes;
      all.push(figures);
    }

    const hashes = new Uint32Array(all.map(({ hash }) => hash)).sort();
    return {
      count: all.length,
      hashes: [...hashes.subarray(0, HASHES_MAX)],
      busiest: highest(all, ({ inBothPeriods }) => Math.round((inBothPeriods / seconds) * 10) / 10),
      largest: highest(all, ({ bytes }) => bytes),
    };
  }

  #beginPeriod(nowMs: number): void {
    // What has happened while no dashboard was open does not count.
    const hasPaused = nowMs - this.#thisPeriodFromMs > 2 * PERIOD_MS;
    this.#lastPeriodFromMs = hasPaused ? nowMs : this.#thisPeriodFromMs;
    this.#thisPeriodFromMs = nowMs;

    for (const maintenance of this.#rooms.served?.openRooms() ?? []) {
      const figures = this.#figuresOf(maintenance);
      figures.beforeLastPeriod = hasPaused ? maintenance.operations : figures.beforeThisPeriod;
      figures.beforeThisPeriod = maintenance.operations;
    }
  }

  #figuresOf(maintenance: RoomMaintenance): Figures {
    const known = this.#figures.get(maintenance);
    if (known !== undefined) return known;

    const { topic } = maintenance.room;
    const figures = {
      topic,
      hash: textHash(topic),
      beforeLastPeriod: 0,
      beforeThisPeriod: 0,
      inBothPeriods: 0,
      bytes: 0,
    };
    this.#figures.set(maintenance, figures);
    return figures;
  }
}

/** The rooms with the highest values above 0, without a sort of all. */
function highest(all: readonly Figures[], figureOf: (figures: Figures) => number): RankedRoom[] {
  const listed: RankedRoom[] = [];

  for (const figures of all) {
    const value = figureOf(figures);
    if (value <= (listed[LISTED_ROOMS_MAX - 1]?.value ?? 0)) continue;

    const place = listed.findLastIndex((other) => other.value >= value) + 1;
    listed.splice(place, 0, { topic: shortened(figures.topic), hash: figures.hash, value });
    listed.splice(LISTED_ROOMS_MAX);
  }
  return listed;
}

/** Keeps the end too, where topics mostly differ. */
function shortened(topic: string): string {
  const half = TOPIC_LENGTH_MAX / 2;
  return topic.length > TOPIC_LENGTH_MAX ? `${topic.slice(0, half)}…${topic.slice(-half)}` : topic;
}
