import { randomBytes } from "node:crypto";
import { hasCode, sqlStates } from "./postgres-errors.js";
import type { Session } from "./session.js";

/** One session that never ends must not keep a node out for good. */
const STUCK_MAX = 1;

/** More than one link has at a time. */
const CLOSED_PIDS_MAX = 8;

/** PostgreSQL keeps 63 bytes of `application_name`, and the id needs 9. */
const NAME_LENGTH_MAX = 54;

/**
 * The sessions of one part of a node, such as its engine, as the server sees them. A session outlives its connection if it waits, for
 * example for a synchronous standby, or if the network has dropped the connection in silence. Only the server can tell which has happened.
 */
export class OwnSessions {
  readonly #id = randomBytes(4).toString("hex");
  #closedPids: readonly number[] = [];

  /** The `application_name` of these sessions. PgBouncer passes it on to the server. */
  nameFor(name: string): string {
    return `${name.replace(/[^ -~]/g, "?").slice(0, NAME_LENGTH_MAX)} ${this.#id}`;
  }

  /** A pooler makes its process ids up, so its sessions are never ended. */
  noteClosed(pid: number): void {
    this.#closedPids = [...this.#closedPids, pid].slice(-CLOSED_PIDS_MAX);
  }

  /**
   * Ends the sessions that wait for a closed connection, and rejects if too many wait for anything else. Those are left alone: a commit
   * that is ended while it waits for a standby takes effect without it.
   */
  async requireFewStuck(session: Session): Promise<void> {
    const others = `pg_stat_activity where application_name like '% ${this.#id}' and pid <> pg_backend_pid()`;

    if (this.#closedPids.length > 0) {
      const isOrphan = `pid in (${this.#closedPids.join()}) and wait_event_type = 'Client'`;
      await ifPermitted(session.query(`select pg_terminate_backend(pid) from ${others} and ${isOrphan}`));
      this.#closedPids = [];
    }

    const stuck = await ifPermitted(
      session.query<{ wait: string }>(`select coalesce(wait_event_type || ':' || wait_event, 'CPU') as wait
        from ${others} and state = 'active' and wait_event_type is distinct from 'Client'`),
    );
    if (stuck.length <= STUCK_MAX) return;

    const waits = [...new Set(stuck.map(({ wait }) => wait))].join(", ");
    throw new Error(
      `${stuck.length} earlier sessions of this node still wait for ${waits}; find the cause in pg_stat_activity`,
    );
  }
}

/** A database can forbid a role to see or end sessions. A node must still be able to use it. */
function ifPermitted<Row>(rows: Promise<Row[]>): Promise<Row[]> {
  return rows.catch((cause: unknown) => {
    if (hasCode([sqlStates.notPermitted], cause)) return [];
    throw cause;
  });
}
