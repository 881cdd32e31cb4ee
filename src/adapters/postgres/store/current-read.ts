import { textArray } from "../connection/binary-array.js";
import { LOCK_WAIT, limitLockWait } from "../connection/lock-timeout.js";
import type { Read } from "../connection/pool.js";
import { readOnlyColumn } from "../connection/server-check.js";
import { literal, literalArray } from "./literals.js";
import { storeKeys, storeKeysSql } from "./store-sql.js";

/** With another level, a statement that has waited for a restore's lock would miss the restored rows. */
export const TRANSACTION_SETTINGS = `set transaction isolation level read committed; ${limitLockWait}`;

/** The same for a prepared statement. Its plan is made once, so it needs the settings of `withIndexes` too. */
const PREPARED_SETTINGS = Object.entries({
  transaction_isolation: "read committed",
  lock_timeout: LOCK_WAIT,
  plan_cache_mode: "force_generic_plan",
  enable_seqscan: "off",
  jit: "off",
}).map(([name, value]) => `set_config('${name}', '${value}', true)`);

/** It has no rows and names no table, so the limit for locks is set before any is taken. The settings end with the transaction. */
const applySettings = { text: `select where concat(${PREPARED_SETTINGS.join()}) is null`, values: [] };

export type ReadValue = string | number | readonly string[];

/**
 * Returns a `select` that ends its columns with `checks`, and has each of `values` as an expression. It MUST call `current_epoch()` for
 * any row, because a standby refuses that.
 */
export type Select = (checks: string, ...values: string[]) => string;

/**
 * A `select` for rows that clients get, with few statements around it, because each costs the database almost as much as the read. It
 * fails while a key is missing. PostgreSQL looks for the keys after it has locked the tables, so no restore can come in between.
 *
 * `EXECUTE` cannot replace the prepared form: it takes its snapshot before it waits for locks.
 */
export class CurrentRead {
  readonly #select: Select;
  readonly #preparedChecks: string;
  readonly #textChecks: string;
  #preparedText: string | undefined = undefined;

  constructor(schema: string, select: Select) {
    // One constant is parsed much faster than one for each key.
    const keys = `'{${storeKeys.map(({ name }) => `${schema}.${name}`).join()}}'::regclass[]`;

    this.#select = select;
    this.#preparedChecks = `${storeKeysSql(schema)} is null, ${readOnlyColumn}`;
    this.#textChecks = `${keys} is null, ${readOnlyColumn}`;
  }

  /** Each call MUST have values of the same types. */
  with(...values: ReadValue[]): Read {
    this.#preparedText ??= this.#select(this.#preparedChecks, ...values.map(placeholderOf));

    return {
      statements: [applySettings, { text: this.#preparedText, values: values.map(parameterOf) }],
      asText: () => `${TRANSACTION_SETTINGS}; ${this.#select(this.#textChecks, ...values.map(literalOf))}`,
    };
  }
}

function placeholderOf(value: ReadValue, index: number): string {
  if (typeof value === "object") return `$${index + 1}::text[]`;
  return `$${index + 1}::${typeof value === "number" ? "bigint" : "text"}`;
}

function parameterOf(value: ReadValue): string | Buffer {
  return typeof value === "object" ? textArray(value) : String(value);
}

function literalOf(value: ReadValue): string {
  if (typeof value === "object") return literalArray(value);
  return typeof value === "number" ? String(value) : literal(value);
}
