import type { Pool as PgPool, PoolClient, QueryResult } from "pg";
import type { Clock } from "../../../contracts/clock.js";
import { clientClass, loadPg, POSTGRES_TIMEOUT_MS, type PostgresAccess } from "./client.js";
import { hasCode, sqlStates } from "./postgres-errors.js";

/** Enough for a batch of writes, a batch of reads, and a slow statement beside them. */
const CONNECTIONS_MAX = 3;

/** An unused connection is closed after this time. In a full database, another pool may be waiting for it. */
const IDLE_MS = 30_000;

/** For this time, a node takes it for granted that the database is still full, or still read-only. */
const RECHECK_MS = 10_000;

/** An application can change how `pg` parses values, so all of them stay text. */
const asText = { getTypeParser: () => (text: string) => text };

/** One connection, or any of a pool. */
export interface Session {
  /** Resolves with the rows of the last statement. Only a single statement can have values. */
  query<Row extends object>(text: string, values?: readonly unknown[]): Promise<Row[]>;
}

function sessionOf(client: PoolClient): Session {
  return {
    query: async (text, values = []) =>
      rowsOfLast(await client.query({ text, values: [...values], types: asText })),
  };
}

/**
 * A few connections, which are opened when statements need them. Each query is a transaction of its own and leaves no state in the
 * session, so PgBouncer can be in between.
 */
export class Pool implements Session {
  /** Runs on each new connection, before its first query. The server may have restarted since the last one was opened. */
  onConnect: (session: Session) => Promise<void> = async () => {};

  readonly #pool: PgPool;
  readonly #clock: Clock;
  /** When each connection was first used. */
  readonly #openedAtMs = new WeakMap<PoolClient, number>();
  /** Fail the queries that wait for a connection. An ended pool of `pg` leaves them waiting. */
  readonly #waiting = new Set<(cause: Error) => void>();
  #isFullUntilMs = Number.NEGATIVE_INFINITY;

  /** The pool ends when `dropped` is aborted. Rejects like `clientClass`. */
  static async create(access: PostgresAccess, clock: Clock, dropped: AbortSignal): Promise<Pool> {
    const pg = await loadPg();
    const Client = await clientClass(access, "store", dropped);
    dropped.throwIfAborted();

    const { connectionTimeoutMillis: given } = access.client ?? {};
    const connectionTimeoutMillis = typeof given === "number" ? given : POSTGRES_TIMEOUT_MS;
    const pool = new Pool(
      new pg.Pool({ Client, connectionTimeoutMillis, idleTimeoutMillis: IDLE_MS }),
      clock,
    );

    dropped.addEventListener("abort", () => pool.#end());
    return pool;
  }

  private constructor(pool: PgPool, clock: Clock) {
    this.#pool = pool;
    this.#clock = clock;
    // An idle connection has failed. The pool has removed it.
    pool.on("error", () => {});
  }

  async query<Row extends object>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
    const client = await this.#acquire();
    const session = sessionOf(client);
    const openedAtMs = this.#openedAtMs.get(client) ?? this.#clock.monotonic();

    try {
      if (!this.#openedAtMs.has(client)) await this.onConnect(session);
      this.#openedAtMs.set(client, openedAtMs);

      const rows = await session.query<Row>(text, values);
      client.release();
      return rows;
    } catch (cause) {
      // A session stays read-only when its database or role is not any more, so only a new one can tell.
      const isOld = this.#clock.monotonic() - openedAtMs > RECHECK_MS;
      const isFromServer = Object(cause).severity !== undefined;
      client.release(!isFromServer || (isOld && hasCode([sqlStates.readOnly], cause)));
      throw cause;
    }
  }

  /** If the database allows no further connection, the queries share those that are open. */
  async #acquire(): Promise<PoolClient> {
    const pool = this.#pool;

    for (;;) {
      if (this.#clock.monotonic() >= this.#isFullUntilMs) pool.options.max = CONNECTIONS_MAX;

      try {
        return await this.#connect();
      } catch (cause) {
        if (!hasCode([sqlStates.tooManyConnections], cause) || pool.totalCount === 0) throw cause;

        pool.options.max = Math.max(1, Math.min(pool.totalCount, pool.options.max - 1));
        this.#isFullUntilMs = this.#clock.monotonic() + RECHECK_MS;
      }
    }
  }

  #connect(): Promise<PoolClient> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(reject);
      void this.#pool
        .connect()
        .then(resolve, reject)
        .finally(() => this.#waiting.delete(reject));
    });
  }

  #end(): void {
    void this.#pool.end();
    for (const fail of this.#waiting) fail(new Error("the connection to PostgreSQL was closed"));
  }
}

/** The types of `pg` do not know that several statements have a list of results. */
export function rowsOfLast(results: QueryResult | readonly QueryResult[]): QueryResult["rows"] {
  return [results].flat().at(-1)?.rows ?? [];
}
