import { gapIdPrefix, isTombstone } from "../../../src/history/log/gaps.js";
import type { Position } from "../../../src/history/position.js";
import { withoutRoom } from "../../../src/history/room-label.js";
import type { Appended, HistoryDatabase } from "../../../src/history/stored/history-database.js";
import { PolledHistory } from "../../../src/history/stored/polled-history.js";
import type { StreamEntry, StreamPage } from "../../../src/history/stored/stream-link.js";
import { idsPerMessage } from "../../../src/options/history-limits.js";
import type { StoreHistoryHost } from "../../../src/rooms/store.js";

/** Carries a request to the database, and its answer back. */
export type Carry = <Result>(run: () => Result, isAppend?: boolean) => Promise<Result>;

/** The least that a database does for the history, in memory and without expiry. */
export class ModelDatabase {
  readonly #streams = new Map<string, StreamEntry[]>();
  #crashes = 0;
  isDown = false;

  historyFor(host: StoreHistoryHost, carryRequest: Carry): PolledHistory {
    const carry: Carry = (run, isAppend) =>
      this.isDown ? Promise.reject(new Error("down")) : carryRequest(run, isAppend);
    const database: HistoryDatabase = {
      positionsMax: 1_000,
      append: (stream, id, data) =>
        carry(() => this.append(stream, id, data, host.limits.messages * idsPerMessage), true),
      read: (stream, after) => carry(() => this.read(stream, after, host.limits.messages)),
      lastPositions: (streams) => carry(() => streams.map((stream) => this.last(stream))),
      close() {},
    };
    return new PolledHistory("model", database, (topic) => topic, host);
  }

  last(stream: string): Position {
    return this.#streams.get(stream)?.at(-1)?.at ?? { epoch: "e0", offset: 0 };
  }

  append(stream: string, id: string, data: Uint8Array, idsMax = Infinity): Appended {
    const entries = this.#streams.get(stream) ?? [];
    const last = this.last(stream);
    if (entries.slice(-idsMax).some((entry) => withoutRoom(entry.id) === withoutRoom(id)))
      return { position: last, entry: undefined };

    const at = { epoch: `e${this.#crashes}`, offset: last.offset + 1 };
    const entry = { before: last.epoch, at, id, data };
    this.#streams.set(stream, [...entries, entry]);
    return { position: at, entry };
  }

  read(stream: string, after: number | undefined, messages: number): StreamPage {
    const all = this.#streams.get(stream) ?? [];
    const from = Math.max(after ?? all.length - messages, all.findLastIndex(isTombstone), 0);
    return { last: this.last(stream), entries: all.slice(from) };
  }

  /** Loses the last messages of a stream. A real database marks that with a gap. */
  crash(stream: string, lostCount: number, addsGap = true): void {
    const entries = this.#streams.get(stream) ?? [];
    this.#streams.set(stream, entries.slice(0, Math.max(0, entries.length - lostCount)));
    if (!addsGap) return;

    this.#crashes++;
    this.append(stream, gapIdPrefix + this.#crashes, new Uint8Array());
  }
}
