import { setImmediate as endOfTurn } from "node:timers/promises";
import type { Client } from "pg";
import { formatHostPort } from "../../../cluster/node-address.js";
import { TokenBucket } from "../../../limits/token-bucket.js";
import { reasonOf } from "../../../shared/connect-error.js";
import { pause } from "../../../shared/pause.js";
import type { BrokerConnect, BrokerLink, BrokerMessage } from "../../shared/driver.js";
import { decodeBatch } from "./batch.js";
import { TABLE_BYTES, WAKE_CHANNEL } from "./engine-sql.js";
import { type Exchanged, exchange, type Sender } from "./exchange.js";
import { SendQueue } from "./send-queue.js";

/** Exchanges that a message or a notification causes. Beyond this rate, the batches grow instead. */
const PACE = { perS: 200, burst: 4 };

/**
 * The pause between two polls: while the cluster is busy, and otherwise on a connection without notifications. With an idle period, the
 * second pause grows up to `idle`, which leaves a starting node the time to hear the others.
 */
export const POLL_MS = { busy: 5, quiet: 25, idle: 250 };

export interface OpenConnection {
  readonly client: Client;
  readonly sender: Sender;
  readonly isListening: boolean;
  readonly first: Exchanged;
  /** Closes the client. */
  readonly closed: AbortController;
  /** How long a join waits for its subscription to be confirmed. Then it is answered anyway. */
  readonly interestTimeoutMs: number;
  /** The longest pause between two polls of a connection without notifications. */
  readonly quietPollMsMax: number;
}

/** Until a subscription is confirmed, its messages are from before it. The time is monotonic. */
interface Subscription {
  skipsUntilMs: number;
}

/** One connection, with one exchange at a time. It receives all messages of its cluster, and passes on those that are subscribed. */
export class PostgresLink implements BrokerLink {
  readonly remote: string;
  readonly messageBytesMax = TABLE_BYTES;

  readonly #connection: OpenConnection;
  readonly #request: BrokerConnect;
  readonly #queue = new SendQueue();
  readonly #subscriptions = new Map<string, Subscription>();
  readonly #pace = new TokenBucket(PACE.perS, PACE.burst);
  #progress: Omit<Exchanged, "received">;
  /** Whether batches may have come since the last exchange began. Those before `LISTEN` had no notification. */
  #isNotified = true;
  /** When a message was last sent or received. Monotonic. */
  #messageAtMs = 0;
  #wake: (() => void) | undefined = undefined;

  constructor(connection: OpenConnection, request: BrokerConnect) {
    const { client, sender, first } = connection;
    this.remote = formatHostPort(client);
    this.#connection = connection;
    this.#request = request;
    this.#progress = first;

    client.on("error", (cause) => this.#lose(cause));
    client.on("notification", ({ channel, payload }) => {
      if (channel !== WAKE_CHANNEL || payload === sender.id) return;

      this.#isNotified = true;
      this.#wake?.();
    });

    // An exchange has several transactions, so after an error it is unknown whether its batch has arrived.
    this.#run().catch((cause: unknown) => this.#lose(cause));
  }

  get pendingBytes(): number {
    return this.#queue.bytes;
  }

  get #isClosed(): boolean {
    return this.#connection.closed.signal.aborted;
  }

  async subscribe(names: readonly string[]): Promise<void> {
    // If the database is too slow to confirm it, an earlier message does less harm than a missing one.
    const skipsUntilMs = this.#request.clock.monotonic() + this.#connection.interestTimeoutMs;
    const subscription = { skipsUntilMs };
    for (const name of names) if (!this.#subscriptions.has(name)) this.#subscriptions.set(name, subscription);

    await this.settled();
    const { end } = this.#progress;
    while (this.#progress.position < end) await this.settled();

    subscription.skipsUntilMs = Number.NEGATIVE_INFINITY;
  }

  unsubscribe(name: string): void {
    this.#subscriptions.delete(name);
  }

  publish(message: BrokerMessage): void {
    this.#queue.add(message);
    this.#wake?.();
  }

  settled(): Promise<void> {
    if (this.#isClosed) return Promise.reject(closedError());

    this.#wake?.();
    return this.#queue.whenConfirmed();
  }

  destroy(): void {
    this.#connection.closed.abort();
    this.#queue.fail(closedError());
    this.#wake?.();
  }

  #lose(cause: unknown): void {
    if (this.#isClosed) return;

    this.destroy();
    this.#request.handler.onLost(reasonOf(cause));
  }

  async #run(): Promise<void> {
    const { client, sender } = this.#connection;

    while (!this.#isClosed) {
      if (!this.#hasWork) await this.#rest();
      if (this.#hasWork) await this.#keepPace();
      if (this.#isClosed) return;

      this.#isNotified = false;
      const batch = this.#queue.take();
      const { received, ...progress } = await exchange(client, sender, batch, this.#progress.position);

      if (batch !== undefined || received.length > 0) this.#messageAtMs = this.#request.clock.monotonic();
      this.#progress = progress;
      this.#deliver(received);
      this.#queue.confirm();
      if (progress.tableBytes > 2 * TABLE_BYTES) this.#warnAboutGrowth();
    }
  }

  get #hasWork(): boolean {
    const { position, end } = this.#progress;
    return !this.#queue.isEmpty || this.#isNotified || position < end;
  }

  /** Until there is work, or it is time to poll. If a notification is lost, the next ping finds its batch. */
  #rest(): Promise<void> {
    const { isBusy } = this.#progress;
    const mustPoll = isBusy || !this.#connection.isListening;

    return new Promise((resolve) => {
      const wake = (): void => {
        this.#wake = undefined;
        cancelPoll?.();
        resolve();
      };
      const pollMs = isBusy ? POLL_MS.busy : this.#quietPollMs;
      const cancelPoll = mustPoll ? this.#request.clock.after(pollMs, wake) : undefined;
      this.#wake = wake;
    });
  }

  /** Short after a message, because an answer may follow. */
  get #quietPollMs(): number {
    const quietMs = this.#request.clock.monotonic() - this.#messageAtMs;
    return Math.min(Math.max(POLL_MS.quiet, quietMs / 4), this.#connection.quietPollMsMax);
  }

  async #keepPace(): Promise<void> {
    const { clock } = this.#request;
    const waitMs = this.#pace.waitMs(clock.monotonic());

    await (waitMs > 0 ? pause(clock, waitMs, this.#connection.closed.signal) : endOfTurn());
    this.#pace.spend(1, clock.monotonic());
  }

  #deliver(batch: Buffer): void {
    const { clock, handler } = this.#request;
    const nowMs = clock.monotonic();

    for (const { name, data, isCopy } of decodeBatch(batch)) {
      if (this.#isClosed) return;

      const subscription = this.#subscriptions.get(name);
      if (subscription === undefined || nowMs < subscription.skipsUntilMs) continue;

      // A view that the receiver keeps would keep the whole batch in memory.
      handler.onMessage(name, Buffer.from(data), isCopy ? () => true : undefined);
    }
  }

  #warnAboutGrowth(): void {
    const tables = `${this.#connection.sender.schema}.engine_*`;

    this.#request.logger?.warn("tables of the engine grow, because a transaction keeps them locked", {
      bytes: this.#progress.tableBytes,
      fix: `end the transaction that has read ${tables}; if it is pg_dump, see docs/guides/shared-database.md#dumps`,
    });
  }
}

function closedError(): Error {
  return new Error("the connection to PostgreSQL was closed");
}
