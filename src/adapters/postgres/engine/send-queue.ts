import { Fifo } from "../../../shared/fifo.js";
import type { BrokerMessage } from "../../shared/driver.js";
import { encodeBatch, encodedBytes } from "./batch.js";

/** A batch ends with the message that reaches this size. */
const BATCH_BYTES = 1_000_000;

interface Waiter {
  resolve(): void;
  reject(cause: Error): void;
}

/** The messages that wait for an exchange, and between them the callers that wait for the messages before them. */
export class SendQueue {
  /** Of all messages that are not confirmed. */
  bytes = 0;
  readonly #entries = new Fifo<BrokerMessage | Waiter>();
  #taken: { bytes: number; readonly waiters: Waiter[] } = { bytes: 0, waiters: [] };

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  add(message: BrokerMessage): void {
    this.bytes += encodedBytes(message);
    this.#entries.push(message);
  }

  /** Resolves after an exchange that begins later, once all messages so far are confirmed. */
  whenConfirmed(): Promise<void> {
    return new Promise((resolve, reject) => this.#entries.push({ resolve, reject }));
  }

  /** The batch of the next exchange. Undefined: no message waits. */
  take(): Buffer | undefined {
    const messages: BrokerMessage[] = [];
    const taken = this.#taken;

    while (taken.bytes < BATCH_BYTES) {
      const entry = this.#entries.shift();
      if (entry === undefined) break;

      if ("resolve" in entry) {
        taken.waiters.push(entry);
      } else {
        messages.push(entry);
        taken.bytes += encodedBytes(entry);
      }
    }
    return messages.length === 0 ? undefined : encodeBatch(messages);
  }

  /** What was taken has arrived. */
  confirm(): void {
    const { bytes, waiters } = this.#taken;
    this.#taken = { bytes: 0, waiters: [] };

    this.bytes -= bytes;
    for (const waiter of waiters) waiter.resolve();
  }

  /** Drops the messages, and rejects all who wait. */
  fail(cause: Error): void {
    for (const waiter of this.#taken.waiters) waiter.reject(cause);

    for (let entry = this.#entries.shift(); entry !== undefined; entry = this.#entries.shift())
      if ("reject" in entry) entry.reject(cause);
  }
}
