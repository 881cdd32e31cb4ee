import type { Client } from "pg";
import { afterWaiting } from "../../../shared/after-waiting.js";
import type { Cancel, Clock } from "../../../shared/clock.js";
import { hangUp, POSTGRES_TIMEOUT_MS } from "./dialer.js";
import { PoolBusyError } from "./postgres-errors.js";

/** Enough for a batch of writes, a batch of reads, and a slow statement beside them. */
const CONNECTIONS_MAX = 3;

/** How long an unused connection stays open. In a full database, another node may be waiting for it. */
const IDLE_MS = 30_000;

/** How long a lower limit lasts, before a further connection is tried again. */
const RECHECK_MS = 10_000;

export interface ConnectionsHost {
  readonly clock: Clock;
  /** Resolves when the connection has answered a query. `isFirst`: no other one is open. */
  open(isFirst: boolean): Promise<Client>;
  /** A further connection has failed. The queries go on with the open ones. */
  onFurtherFailed(cause: unknown): void;
}

interface Waiter {
  resolve(client: Client): void;
  reject(cause: unknown): void;
  readonly cancelTimeout: Cancel;
}

/**
 * Lends a few connections to queries. A query takes the first one that becomes free, so it never depends on a further connection, which a
 * pooler may refuse or keep waiting. `pg.Pool` ties a query to the connection that it opens for it.
 */
export class Connections {
  readonly #host: ConnectionsHost;
  readonly #open = new Set<Client>();
  /** The one that was used last is at the end. */
  #idle: { readonly client: Client; readonly sinceMs: number }[] = [];
  /** The oldest first. */
  readonly #waiters = new Set<Waiter>();
  readonly #stopSweep: Cancel;
  #lowerLimit = { max: CONNECTIONS_MAX, untilMs: Number.NEGATIVE_INFINITY };
  #state: "resting" | "opening" | "ended" = "resting";

  constructor(host: ConnectionsHost) {
    this.#host = host;
    this.#stopSweep = host.clock.every(IDLE_MS, () => this.#closeUnused());
  }

  get #max(): number {
    const { max, untilMs } = this.#lowerLimit;
    return this.#host.clock.monotonic() < untilMs ? max : CONNECTIONS_MAX;
  }

  /** Rejects if no connection can be opened, or with a `PoolBusyError`. */
  async acquire(): Promise<Client> {
    if (this.#state === "ended") throw closedError();

    return this.#idle.pop()?.client ?? this.#wait();
  }

  release(client: Client, isBroken = false): void {
    if (!this.#open.has(client)) return;

    const [waiter] = this.#waiters;
    if (isBroken || this.#open.size > this.#max) this.#close(client);
    else if (waiter === undefined) this.#idle.push({ client, sinceMs: this.#host.clock.monotonic() });
    else this.#dequeue(waiter).resolve(client);
  }

  /** Keeps only one connection for a while. Busy ones are closed when their queries have ended. */
  shrink(): void {
    this.#limitTo(1);
    for (const { client } of this.#idle) if (this.#open.size > 1) this.#close(client);
  }

  /** The caller closes the connections. */
  end(): void {
    this.#state = "ended";
    this.#stopSweep();
    this.#rejectWaiters(closedError());
  }

  #wait(): Promise<Client> {
    return new Promise((resolve, reject) => {
      // Without an open connection, the attempt to open one tells what is wrong.
      const cancelTimeout = afterWaiting(this.#host.clock, POSTGRES_TIMEOUT_MS, () => {
        if (this.#open.size > 0) this.#dequeue(waiter).reject(new PoolBusyError());
      });
      const waiter = { resolve, reject, cancelTimeout };

      this.#waiters.add(waiter);
      void this.#grow();
    });
  }

  /** Opens one connection after the other while queries wait. Never rejects. */
  async #grow(): Promise<void> {
    if (this.#state !== "resting" || this.#waiters.size === 0 || this.#open.size >= this.#max) return;
    this.#state = "opening";

    await this.#host.open(this.#open.size === 0).then(
      (client) => this.#add(client),
      (cause: unknown) => this.#onFailed(cause),
    );

    if (this.#state === "opening") this.#state = "resting";
    void this.#grow();
  }

  #add(client: Client): void {
    this.#open.add(client);
    client.on("error", () => this.#close(client));
    this.release(client);
  }

  #onFailed(cause: unknown): void {
    if (this.#state === "ended") return;

    if (this.#open.size === 0) {
      this.#rejectWaiters(cause);
    } else {
      this.#limitTo(this.#open.size);
      this.#host.onFurtherFailed(cause);
    }
  }

  #limitTo(max: number): void {
    this.#lowerLimit = { max: Math.min(max, this.#max), untilMs: this.#host.clock.monotonic() + RECHECK_MS };
  }

  /** The last connection stays, because the database may not allow a new one. */
  #closeUnused(): void {
    const unusedSinceMs = this.#host.clock.monotonic() - IDLE_MS;

    for (const { client, sinceMs } of this.#idle)
      if (sinceMs <= unusedSinceMs && this.#open.size > 1) this.#close(client);
  }

  #close(client: Client): void {
    if (!this.#open.delete(client)) return;

    this.#idle = this.#idle.filter((idle) => idle.client !== client);
    hangUp(client);
    void this.#grow();
  }

  #dequeue(waiter: Waiter): Waiter {
    this.#waiters.delete(waiter);
    waiter.cancelTimeout();
    return waiter;
  }

  #rejectWaiters(cause: unknown): void {
    for (const waiter of this.#waiters) this.#dequeue(waiter).reject(cause);
  }
}

function closedError(): Error {
  return new Error("the connection to PostgreSQL was closed");
}
