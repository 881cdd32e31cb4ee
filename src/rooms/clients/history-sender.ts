import { Broadcast } from "../../channels/delivery/broadcast.js";
import { isBoundary } from "../../history/boundaries.js";
import type { NodeHistory } from "../../history/node-history.js";
import { LATEST } from "../../history/position.js";
import type { Logger } from "../../shared/logger.js";
import { boundaryOf } from "../commit/history-id.js";
import type { HistoryBroadcast, RoomHead } from "../record.js";

/** Gives the outbox of a room to the history. Several nodes may send the same broadcast: the history keeps it once, by its id. */
export class HistorySender {
  readonly #topic: string;
  readonly #history: NodeHistory | undefined;
  readonly #logger: Logger;
  /** By the id in the history. */
  #progress = new Map<string, "sending" | "stored">();
  #catchingUp: { readonly epoch: string; readonly isDone: Promise<boolean> } | undefined = undefined;

  constructor(topic: string, history: NodeHistory | undefined, logger: Logger) {
    this.#logger = logger;
    this.#topic = topic;
    this.#history = history;
  }

  isStored(historyId: string): boolean {
    return this.#progress.get(historyId) === "stored";
  }

  /** Sends the broadcasts of the newest outbox that this node has not sent yet, or that have failed. */
  send(outbox: readonly HistoryBroadcast[]): void {
    if (outbox.length === 0 && this.#progress.size === 0) return;

    const earlier = this.#progress;
    this.#progress = new Map();

    for (const broadcast of outbox) {
      const progress = earlier.get(broadcast.historyId);
      this.#progress.set(broadcast.historyId, progress ?? "sending");
      if (progress === undefined) void this.#sendOne(broadcast);
    }
  }

  /** Resolves with whether this node has the boundaries that precede a room. It asks the store once for each room. */
  catchUp({ epoch, outbox }: RoomHead): Promise<boolean> {
    if (this.#catchingUp?.epoch !== epoch) this.#catchingUp = { epoch, isDone: this.#catchUp(outbox) };
    return this.#catchingUp.isDone;
  }

  /** Call it before the record of an ended room is removed. Rejects if the history fails. */
  async closeRoom({ ending }: RoomHead): Promise<void> {
    if (ending !== undefined) await this.#keep(boundaryOf("next", ending));
  }

  async #catchUp(outbox: readonly HistoryBroadcast[]): Promise<boolean> {
    const history = this.#history;
    const topic = this.#topic;
    if (!history?.has(topic)) return true;

    // Their writer may be slow or dead. What precedes a boundary must be stored before it.
    const count = outbox.findLastIndex(({ historyId }) => isBoundary(historyId)) + 1;
    try {
      await Promise.all(
        outbox.slice(0, count).map((broadcast) => this.#keep(broadcast).catch(ignoreHopeless)),
      );
      await history.open(topic, LATEST).finally(() => history.close(topic));
      return true;
    } catch (cause) {
      this.#logger.error("broadcast not kept", { topic, error: String(cause) });
      this.#catchingUp = undefined;
      return false;
    }
  }

  async #keep({ event, payload, historyId }: HistoryBroadcast): Promise<void> {
    const topic = this.#topic;
    // If a later release keeps the event no more, there is nothing to store.
    const isKept = isBoundary(historyId) ? this.#history?.has(topic) : this.#history?.keeps(topic, event);
    if (isKept) await this.#history?.keep(Broadcast.of(topic, event, payload), historyId);
  }

  async #sendOne(broadcast: HistoryBroadcast): Promise<void> {
    const topic = this.#topic;
    const { historyId } = broadcast;

    try {
      await this.#keep(broadcast);
      this.#progress.set(historyId, "stored");
    } catch (cause) {
      this.#logger.error("broadcast not kept", { topic, error: String(cause) });

      if (isHopeless(cause)) this.#progress.set(historyId, "stored");
      else this.#progress.delete(historyId);
    }
  }
}

/** The history will never accept such a broadcast, and it would fill the outbox for ever. */
function isHopeless(cause: unknown): boolean {
  return Object(cause).code === "payload_too_large";
}

/** The writer logs it. */
function ignoreHopeless(cause: unknown): void {
  if (!isHopeless(cause)) throw cause;
}
