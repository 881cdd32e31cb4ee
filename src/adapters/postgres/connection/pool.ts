import type { Pool as PgPool, PoolClient, QueryResult } from "pg";
import type { Clock } from "../../../shared/clock.js";
import type { PostgresAccess } from "./access.js";
import { clientClass, loadPg, POSTGRES_TIMEOUT_MS } from "./client.js";
import { type Finding, watchFindings } from "./findings.js";
import { errorClassOf, hasCode, sqlStates } from "./postgres-errors.js";
import { PreparedStatements } from "./prepared-statements.js";
import { ServerCheck } from "./server-check.js";
import { resultsOf, rowsOfLast, type Session, sessionOf } from "./session.js";

/** Enough for a batch of writes, a batch of reads, and a slow statement beside them. */
const CONNECTIONS_MAX = 3;

/** How long an unused connection stays open. In a full database, another node may be waiting for it. */
const IDLE_MS = 30_000;

/** How long a node assumes that a full database is still full. */
const RECHECK_MS = 10_000;

/** The wait after which a query is presumed lost, once the database is back. */
const HANGS_MS = 1_000;

/**
 * A few connections to one server, which are opened when statements need them. Each query is a transaction of its own and changes no
 * setting of the session, so PgBouncer can be in between.
 */
export class Pool implements Session {
  readonly #pool: PgPool;
  readonly #clock: Clock;
  readonly #check: ServerCheck;
  readonly #prepared = new PreparedStatements();
  /** Unlike the count of `pg`, without attempts that the database may still refuse. */
  readonly #open = new Set<PoolClient>();
  readonly #checked = new WeakSet<PoolClient>();
  /** Fail the queries that wait for a connection. An ended pool of `pg` leaves them waiting. */
  readonly #waiting = new Set<(cause: Error) => void>();
  /** The oldest first. */
  readonly #queries = new Set<{ readonly beganAtMs: number }>();
  #isFullUntilMs = Number.NEGATIVE_INFINITY;

  /** The pool ends when `dropped` is aborted, which `onDead` should cause. Rejects like `clientClass`. */
  static async create(
    access: PostgresAccess,
    clock: Clock,
    dropped: AbortSignal,
    onDead: (reason: string) => void,
  ): Promise<Pool> {
    const pg = await loadPg();
    const Client = await clientClass(access, "store", dropped);
    dropped.throwIfAborted();

    const { connectionTimeoutMillis: given } = access.client ?? {};
    const connectionTimeoutMillis = typeof given === "number" ? given : POSTGRES_TIMEOUT_MS;
    const pgPool = new pg.Pool({ Client, connectionTimeoutMillis, idleTimeoutMillis: IDLE_MS });

    const check = new ServerCheck(async (use) => {
      dropped.throwIfAborted();
      const client = new Client();

      try {
        await client.connect();
        await use(sessionOf(client));
      } finally {
        client.end().catch(() => {});
      }
    }, clock);
    const pool = new Pool(pgPool, check, clock);

    dropped.addEventListener("abort", () => pool.#end());
    const onFinding = (finding: Finding): void => {
      if (finding === "full") pool.#shrink();
      else if (pool.#hangs) onDead("the database answers only on new connections");
    };
    watchFindings(access, onFinding, dropped);
    return pool;
  }

  private constructor(pool: PgPool, check: ServerCheck, clock: Clock) {
    this.#pool = pool;
    this.#check = check;
    this.#clock = clock;
    pool.on("connect", (client) => this.#open.add(client));
    pool.on("remove", (client) => this.#open.delete(client));
    // An idle connection has failed. The pool has removed it.
    pool.on("error", () => {});
  }

  /** A statement with values may be prepared, so its text MUST NOT contain data. */
  async query<Row extends object>(text: string, values?: readonly unknown[]): Promise<Row[]> {
    return rowsOfLast(await this.#run(text, values));
  }

  /** Like `query`, but never resolves with rows of a former primary. One of the statements MUST return `readOnlyColumn`. */
  async queryCurrent<Row extends object>(text: string): Promise<Row[]> {
    const results = await this.#run(text);
    const rows = rowsOfLast(results);

    const isReadOnly = results.some((result) => result.rows[0]?.is_read_only === "on");
    if (isReadOnly && rows.length > 0) await this.#check.requireStillReadOnly();
    return rows;
  }

  async #run(text: string, values?: readonly unknown[]): Promise<QueryResult[]> {
    const query = { beganAtMs: this.#clock.monotonic() };
    this.#queries.add(query);

    try {
      return await this.#runOn(await this.#acquire(), text, values);
    } finally {
      this.#queries.delete(query);
    }
  }

  get #hangs(): boolean {
    const [oldest] = this.#queries;
    return oldest !== undefined && this.#clock.monotonic() - oldest.beganAtMs >= HANGS_MS;
  }

  async #runOn(client: PoolClient, text: string, values?: readonly unknown[]): Promise<QueryResult[]> {
    try {
      if (!this.#checked.has(client)) {
        await this.#check.requireSameServer(sessionOf(client));
        await this.#prepared.inspect(client);
        this.#checked.add(client);
      }

      const results = await resultsOf(client, text, values, values && this.#prepared.nameFor(client, text));
      this.#release(client);
      return results;
    } catch (cause) {
      this.#prepared.noteError(cause);
      // Missing tables may be installed next, and the database may allow no other connection for that.
      this.#release(client, errorClassOf(cause) === "unreachable" && !hasCode(sqlStates.missing, cause));
      if (hasCode([sqlStates.readOnly], cause)) await this.#check.onWriteRefused();
      throw cause;
    }
  }

  /** If the database allows no further connection, the queries share one that is open. */
  async #acquire(): Promise<PoolClient> {
    const pool = this.#pool;

    for (;;) {
      if (this.#clock.monotonic() >= this.#isFullUntilMs) pool.options.max = CONNECTIONS_MAX;

      try {
        return await this.#connect();
      } catch (cause) {
        if (!hasCode([sqlStates.tooManyConnections], cause) || pool.totalCount === 0) throw cause;
      }
    }
  }

  /** Keeps only one connection for a while. Busy ones are closed when their queries have ended. */
  #shrink(): void {
    const pool = this.#pool;
    pool.options.max = 1;
    this.#isFullUntilMs = this.#clock.monotonic() + RECHECK_MS;

    // `pg` closes an idle connection only if it is taken and given back. If it has failed meanwhile, it is gone, too.
    for (let idle = pool.idleCount; idle > 0; idle--)
      this.#connect().then(
        (client) => this.#release(client),
        () => {},
      );
  }

  #release(client: PoolClient, isBroken = false): void {
    const closes = isBroken || this.#open.size > this.#pool.options.max;

    if (closes) this.#open.delete(client);
    client.release(closes);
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
