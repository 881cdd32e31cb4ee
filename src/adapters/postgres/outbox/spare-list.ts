/**
 * Where readers meet if one of their roles may not use the list of readers: in rows of the table `rejected`, which every reader may write.
 * Unlike locks and sessions, rows look the same to all roles and behind any pooler. A reader that is listed writes one only in answer.
 */

import type { Client } from "pg";
import { plainMessageOf } from "../../../shared/errors.js";
import { limitLockWait } from "../connection/lock-timeout.js";
import { hasCode, installCommand, sqlStates } from "../connection/postgres-errors.js";
import { type Session, sessionOf } from "../connection/session.js";
import { beginAdmission, OutboxRefusal } from "./outbox-claim.js";

/** `waiting`: it isn't admitted yet. The others say whether it has a row in the list of readers too. */
export type SpareState = "waiting" | "listed" | "unlisted";

export interface SpareEntry {
  readonly id: string;
  readonly state: SpareState;
  /** The row stays, to show a reader that was away that another one has read meanwhile. */
  readonly hasLeft: boolean;
  readonly silentS: number;
}

const NO_REPLICA_IDENTITY = "55000";

/** How a role gets to use the list of readers. */
export function grantsFix(schema: string): string {
  return `Run "${installCommand(schema)}" and then: grant select, insert, update, delete, truncate on all tables in schema ${schema} to ROLE.`;
}

const SETTINGS = `set transaction isolation level read committed; ${limitLockWait}`;

const rowsOf = (schema: string): string =>
  `${schema}.rejected where id = 0 and topic = 'phx_outbox' and event = 'reader'`;

/** An expression for a JSON list of the latest {@link SpareEntry}s. */
export function spareListSql(schema: string): string {
  return `(select coalesce(json_agg(payload || jsonb_build_object('id', reason, 'silentS', extract(epoch from clock_timestamp() - at))), '[]')
    from (select * from ${rowsOf(schema)} order by at desc limit 200) latest)`;
}

/** The statements about the spare list, on one connection. The role may lack `update`, so a row is replaced instead. */
export class SpareList {
  readonly #session: Session;
  readonly #schema: string;
  readonly #id: string;
  readonly #ownRow: string;

  constructor(client: Client, schema: string, readerId: string) {
    this.#session = sessionOf(client);
    this.#schema = schema;
    this.#id = readerId;
    this.#ownRow = `${rowsOf(schema)} and reason = '${readerId}'`;
  }

  read(): Promise<SpareEntry[]> {
    return this.#read(SETTINGS);
  }

  /** Writes the state that `decide` returns, while no other reader decides. If this rejects, the caller MUST roll back or disconnect. */
  async apply(decide: (entries: readonly SpareEntry[]) => SpareState): Promise<SpareState> {
    const state = decide(await this.#read(beginAdmission(this.#schema)));

    const old = `${rowsOf(this.#schema)} and at < clock_timestamp() - interval '1 day'`;
    await this.#change(`delete from ${old}; ${this.#replace(state, false)}; commit`);
    return state;
  }

  write(state: SpareState, hasLeft: boolean): Promise<void> {
    return this.#change(`${SETTINGS}; ${this.#replace(state, hasLeft)}`);
  }

  remove(): Promise<void> {
    return this.#change(`${SETTINGS}; delete from ${this.#ownRow}`);
  }

  #replace(state: SpareState, hasLeft: boolean): string {
    return `delete from ${this.#ownRow}; insert into ${this.#schema}.rejected (id, topic, event, payload, reason)
      values (0, 'phx_outbox', 'reader', '${JSON.stringify({ state, hasLeft })}', '${this.#id}')`;
  }

  /** Row-level security can forbid a change, and so does a publication if the table has no primary key yet. */
  async #change(statements: string): Promise<void> {
    await this.#session.query(statements).catch((cause: unknown) => {
      if (!hasCode([sqlStates.notPermitted, NO_REPLICA_IDENTITY], cause)) throw cause;

      const reason = `This node can't tell other readers of the outbox that it's running: ${plainMessageOf(cause)}.`;
      throw new OutboxRefusal(`${reason} ${grantsFix(this.#schema)}`);
    });
  }

  async #read(before: string): Promise<SpareEntry[]> {
    const [row] = await this.#session.query<{ v: string }>(
      `${before}; select ${spareListSql(this.#schema)}::text as v`,
    );
    return JSON.parse(row?.v ?? "[]");
  }
}
