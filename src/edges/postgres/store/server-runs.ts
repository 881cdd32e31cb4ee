import type { Session } from "../connection/pool.js";
import { hasCode, sqlStates } from "../connection/postgres-errors.js";
import { requireKeysSql } from "./store-sql.js";

/**
 * Notices that the files of a cleanly stopped server were put back, which looks like a clean restart. The store lists each run of its
 * server. If the list lacks a run that this node has seen, the data is older than that run, and a new epoch begins.
 */
export class ServerRuns {
  readonly #schema: string;
  #known: { readonly run: string; readonly epoch: string } | undefined = undefined;

  constructor(schema: string) {
    this.#schema = schema;
  }

  /** Call it before a new connection is used. */
  async check(session: Session): Promise<void> {
    const statement = `with keys as (${requireKeysSql(this.#schema)}) select * from ${this.#schema}.check_run($1, $2)`;

    try {
      [this.#known] = await session.query<{ run: string; epoch: string }>(statement, [
        this.#known?.run,
        this.#known?.epoch,
      ]);
    } catch (cause) {
      // A read-only database can still be read, and the next check makes up for this one. So it does for a collision with another node.
      if (!hasCode([sqlStates.readOnly, ...sqlStates.collision], cause)) throw cause;
    }
  }
}
