import type { Clock } from "../../../contracts/clock.js";
import { Batcher } from "../../servers/batcher.js";
import type { Session } from "./session.js";

/** The pause between two checks of a read-only database doubles from the first of these times to the second. */
const PAUSE_MS = { first: 1_000, max: 10_000 };

/** A column for the first row of a statement, by which a pool notices a read-only session. */
export const readOnlyColumn = "current_setting('transaction_read_only') as is_read_only";

/** Opens a connection for one use. */
type WithNewSession = (use: (session: Session) => Promise<void>) => Promise<void>;

/**
 * Makes sure that the connections of a pool lead to the server that has its address now. A former primary can stay up, read-only, and
 * keep its connections. And a session stays read-only when its database is not any more. Only a new connection can tell either.
 *
 * Its errors have no code, so they mean that the server is away, and a new pool takes over.
 */
export class ServerCheck {
  readonly #clock: Clock;
  readonly #checks: Batcher<null, null>;
  /** When the server of the first connection was started. */
  #serverStart: string | undefined = undefined;
  #readOnlySinceMs: number | undefined = undefined;
  #nextCheckAtMs: number;

  constructor(withNewSession: WithNewSession, clock: Clock) {
    this.#clock = clock;
    this.#nextCheckAtMs = clock.monotonic() + PAUSE_MS.first;

    this.#checks = new Batcher(async (callers: readonly null[]) => {
      await withNewSession(async (session) => {
        const isReadOnly = await this.requireSameServer(session);
        if (!isReadOnly) throw new Error("the database is writable again");
      });
      return callers;
    });
  }

  /** Call it for each new connection. Resolves with whether that is read-only. */
  async requireSameServer(session: Session): Promise<boolean> {
    const [row] = await session.query<{ start: string; is_read_only: string }>(
      `select extract(epoch from pg_postmaster_start_time()) as start, ${readOnlyColumn}`,
    );

    this.#serverStart ??= row?.start;
    if (row?.start !== this.#serverStart)
      throw new Error("the server has restarted, or another one has its address");
    return row?.is_read_only === "on";
  }

  /** Rejects unless a new connection leads to the same server, and is read-only, too. */
  async requireStillReadOnly(): Promise<void> {
    await this.#checks.add(null);
  }

  /** Like `requireStillReadOnly`, but ever more seldom: a switchover takes seconds, and a full disk can take hours. */
  async onWriteRefused(): Promise<void> {
    const nowMs = this.#clock.monotonic();
    this.#readOnlySinceMs ??= nowMs;
    if (nowMs < this.#nextCheckAtMs) return;

    const pauseMs = Math.min(Math.max(nowMs - this.#readOnlySinceMs, PAUSE_MS.first), PAUSE_MS.max);
    this.#nextCheckAtMs = nowMs + pauseMs;
    await this.requireStillReadOnly();
  }
}
