/** The format in which the nodes write large rooms. It is a setting in the store. Every node reads both formats. */

import { SingleFlight } from "../../shared/single-flight.js";
import type { Ids, RoomContext } from "../room-context.js";
import type { RoomStore } from "../store.js";
import { FORMAT_KEY } from "./system-keys.js";
import { readSystemRecord, type SystemRecord, writeSystemRecord } from "./system-records.js";

/** The interval at which a node reads the setting. */
const REFRESH_MS = 4_000;

/** Maximum age of a node's copy of the setting when it writes a large room. */
export const FORMAT_AGE_MS_MAX = 5_000;

export type RoomFormat = 1 | 2;

export interface FormatSetting {
  readonly roomFormat: RoomFormat;
  /** The node that chose format 1 could not tell whether the store is new. The node that has created the store corrects that. */
  readonly isGuess?: boolean;
}

/** Undefined if no node of 0.4.0 or later has used the store. */
export function readFormat(store: RoomStore): Promise<SystemRecord<FormatSetting> | undefined> {
  return readSystemRecord(store, FORMAT_KEY);
}

/** Resolves with false if the setting has changed since `base` was read. */
export async function writeFormat(
  store: RoomStore,
  base: SystemRecord<FormatSetting> | undefined,
  value: FormatSetting,
  ids: Ids,
): Promise<boolean> {
  return (await writeSystemRecord(store, FORMAT_KEY, base, { value }, ids)) !== undefined;
}

/** What one node knows of the setting. */
export class StoreFormat {
  readonly #store: RoomStore;
  readonly #context: RoomContext;
  #format: RoomFormat = 1;
  /** Monotonic. */
  #readAtMs = Number.NEGATIVE_INFINITY;
  readonly #reading = new SingleFlight();

  constructor(store: RoomStore, context: RoomContext) {
    this.#store = store;
    this.#context = context;
  }

  get writesChanges(): boolean {
    return this.#format === 2;
  }

  get stateBytesMax(): number {
    return this.#context.sizeLimits.stateBytesMax[this.#format];
  }

  get isKnown(): boolean {
    return this.#readAtMs !== Number.NEGATIVE_INFINITY;
  }

  /** Reads the setting unless that was done lately. */
  async refresh(ageMsMax = REFRESH_MS): Promise<void> {
    const tooOldAtMs = this.#context.clock.monotonic() - ageMsMax;

    // A read that is under way may have begun too early.
    while (this.#readAtMs <= tooOldAtMs) await this.#reading.run(() => this.#read());
  }

  async #read(): Promise<void> {
    const { clock, ids } = this.#context;
    const beganAtMs = clock.monotonic();
    const setting = await readFormat(this.#store);

    const isNew = this.#store.isNew === true;
    const isUndecided = setting === undefined || (isNew && setting.value.isGuess === true);
    const firstFormat = isNew ? 2 : 1;
    const roomFormat = isUndecided ? firstFormat : setting.value.roomFormat;

    if (isUndecided) {
      const isWritten = await writeFormat(this.#store, setting, { roomFormat, isGuess: !isNew }, ids);
      // Another node was first, and may have chosen the other format. `refresh` reads again.
      if (!isWritten) return;
    }

    this.#format = roomFormat;
    this.#readAtMs = beganAtMs;
  }
}
