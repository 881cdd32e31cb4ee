import type { Logger } from "../../../shared/logger.js";
import { errorClassOf, faultOf, hasCode, sqlStates } from "../connection/postgres-errors.js";
import type { Session } from "../connection/session.js";
import { storeKeysSql } from "./store-sql.js";

/**
 * Notices that the files of a cleanly stopped server were put back, which looks like a clean restart. The store lists each start of its
 * server. If the list lacks a start that this node has seen, the data is older than that start, and a new epoch begins.
 */
export class ServerStarts {
  readonly #schema: string;
  readonly #logger: Logger;
  #hasWarned = false;
  /** The row of the last check. The schema calls a server start a `run`, here and in `store_runs` and `check_run`. */
  #known: { readonly run: string; readonly epoch: string } | undefined = undefined;

  constructor(schema: string, logger: Logger) {
    this.#logger = logger;
    this.#schema = schema;
  }

  /** Call it before a new link is used. */
  async check(session: Session): Promise<void> {
    const statement = `with keys as (select ${storeKeysSql(this.#schema)}) select * from ${this.#schema}.check_run($1, $2)`;

    try {
      [this.#known] = await session.query<{ run: string; epoch: string }>(statement, [
        this.#known?.run,
        this.#known?.epoch,
      ]);
    } catch (cause) {
      // The next check makes up for this one. A read-only database can still be read, and a role may lack the grants for this table.
      if (errorClassOf(cause) === "unreachable") throw cause;
      if (hasCode([sqlStates.notPermitted], cause)) this.#onDenied(faultOf(cause).reason);
    }
  }

  #onDenied(reason: string): void {
    if (this.#hasWarned) return;

    this.#hasWarned = true;
    const fix = `grant this role select and insert on ${this.#schema}.store_runs, and update on ${this.#schema}.store_epoch`;
    this.#logger.warn("store not checked for a restore", { reason, fix });
  }
}
