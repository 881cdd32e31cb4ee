import { TokenBucket } from "../../../limits/token-bucket.js";
import type { Clock } from "../../../shared/clock.js";
import { pause } from "../../../shared/pause.js";
import type { Session } from "./session.js";

/** Each check of a read-only database opens a connection. Beyond this rate, requests wait and share the next check. */
const CHECKS = { perS: 1, burst: 5 };

/** While writes are refused, the pause between two checks doubles from the first of these times to the second. */
const PAUSE_MS = { first: 1_000, max: 10_000 };

/** A column by which a pool notices a read-only session. */
export const readOnlyColumn = "current_setting('transaction_read_only') as is_read_only";

/** Before PostgreSQL 14, `extract` returns a float, which `extra_float_digits` could round. */
export const serverStartSql = "extract(epoch from pg_postmaster_start_time())::numeric";

export class OtherServerError extends Error {
  constructor() {
    super("the server has restarted, or another one has its address");
  }
}

/** Opens a connection for one use. */
type WithNewSession = (use: (session: Session) => Promise<void>) => Promise<void>;

/**
 * Makes sure that the connections of a pool lead to the server that has its address now. A former primary can stay up, read-only, and
 * keep its connections. And a session stays read-only when its database is not any more. Only a new connection can tell either.
 *
 * Its errors have no code, so they mean that the server is unreachable, and a new pool takes over.
 */
export class ServerCheck {
  readonly #clock: Clock;
  readonly #withNewSession: WithNewSession;
  /** When the server of the first connection was started. */
  #serverStart: string | undefined = undefined;
  #readOnlySinceMs: number | undefined = undefined;
  #nextWriteCheckAtMs: number;
  readonly #checks = new TokenBucket(CHECKS.perS, CHECKS.burst);
  /** It has not begun yet, so all who ask now can share it. `SingleFlight` would also share a check that began too early. */
  #nextCheck: Promise<void> | undefined = undefined;

  constructor(withNewSession: WithNewSession, clock: Clock) {
    this.#clock = clock;
    this.#withNewSession = withNewSession;
    this.#nextWriteCheckAtMs = clock.monotonic() + PAUSE_MS.first;
  }

  /** Call it for each new connection. Resolves with whether that is read-only. */
  async requireSameServer(session: Session): Promise<boolean> {
    const [row] = await session.query<{ start: string; is_read_only: string }>(
      `select ${serverStartSql} as start, ${readOnlyColumn}`,
    );

    this.#serverStart ??= row?.start;
    if (row?.start !== this.#serverStart) throw new OtherServerError();
    return row?.is_read_only === "on";
  }

  /** Rejects unless a new connection leads to the same server, and is read-only, too. */
  requireStillReadOnly(): Promise<void> {
    this.#nextCheck ??= this.#check();
    return this.#nextCheck;
  }

  /** Like `requireStillReadOnly`, but ever more seldom: a switchover takes seconds, and a full disk can take hours. */
  async onWriteRefused(): Promise<void> {
    const nowMs = this.#clock.monotonic();
    this.#readOnlySinceMs ??= nowMs;
    if (nowMs < this.#nextWriteCheckAtMs) return;

    const pauseMs = Math.min(Math.max(nowMs - this.#readOnlySinceMs, PAUSE_MS.first), PAUSE_MS.max);
    this.#nextWriteCheckAtMs = nowMs + pauseMs;
    await this.requireStillReadOnly();
  }

  async #check(): Promise<void> {
    const clock = this.#clock;
    const pauseMs = this.#checks.waitMs(clock.monotonic());
    await pause(clock, pauseMs);

    this.#nextCheck = undefined;
    this.#checks.spend(1, clock.monotonic());

    await this.#withNewSession(async (session) => {
      const isReadOnly = await this.requireSameServer(session);
      if (!isReadOnly) throw new Error("the database is writable again");
    });
  }
}
