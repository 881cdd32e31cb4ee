import { Broadcast } from "../../channels/delivery/broadcast.js";
import type { NodeHistory } from "../../history/node-history.js";
import type { Logger } from "../../shared/logger.js";
import type { HistoryBroadcast } from "../record.js";

/** Gives the outbox of a room to the history. Several nodes may send the same broadcast: the history keeps it once, by its id. */
export class HistorySender {
  readonly #topic: string;
  readonly #history: NodeHistory | undefined;
  readonly #logger: Logger;
  /** By the id in the history. */
  #progress = new Map<string, "sending" | "stored">();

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

  async #sendOne({ event, payload, historyId }: HistoryBroadcast): Promise<void> {
    const topic = this.#topic;

    try {
      // If a later release keeps the event no more, there is nothing to store.
      if (this.#history?.keeps(topic, event))
        await this.#history.keep(Broadcast.of(topic, event, payload), historyId);
      this.#progress.set(historyId, "stored");
    } catch (cause) {
      this.#logger.error("broadcast not kept", { topic, error: String(cause) });

      // The history will never accept this one, and it would fill the outbox for ever.
      const isHopeless = Object(cause).code === "payload_too_large";
      if (isHopeless) this.#progress.set(historyId, "stored");
      else this.#progress.delete(historyId);
    }
  }
}
