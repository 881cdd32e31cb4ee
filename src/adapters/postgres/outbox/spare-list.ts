/**
 * Where readers meet if one of their roles may not use the list of readers: in rows of the table `rejected`, which every reader may write.
 * Unlike locks and sessions, rows look the same to all roles and behind any pooler. A reader that is listed writes one only in answer.
 */

import type { Client } from "pg";
import { limitLockWait } from "../connection/lock-timeout.js";
import { type Session, sessionOf } from "../connection/session.js";
import { beginAdmission } from "./outbox-claim.js";

/** `waiting`: it isn't admitted yet. The others say whether it has a row in the list of readers too. */
export type SpareState = "waiting" | "listed" | "unlisted";

export interface SpareEntry {
  readonly id: string;
  readonly state: SpareState;
  readonly silentS: number;
}

const SETTINGS = `set transaction isolation level read committed; ${limitLockWait}`;

const rowsOf = (schema: string): string =>
  `${schema}.rejected where id = 0 and topic = 'phx_outbox' and event = 'reader'`;

/** An expression for a JSON list of {@link SpareEntry}. */
export function spareListSql(schema: string): string {
  return `(select coalesce(json_agg(json_build_object('id', reason, 'state', payload ->> 'state',
    'silentS', extract(epoch from clock_timestamp() - at))), '[]') from ${rowsOf(schema)})`;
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

  /**
   * Writes the state that `decide` returns, while no other reader decides. A reader that enters removes the rows that are silent for
   * `silentS`. If this rejects, the caller MUST roll back or disconnect.
   */
  async apply(decide: (entries: readonly SpareEntry[]) => SpareState, silentS: number): Promise<SpareState> {
    const silent = `${rowsOf(this.#schema)} and at < clock_timestamp() - interval '${silentS} s'`;
    // First, so that a reader that renews its row at this moment either loses it, or is seen.
    const entries = await this.#read(`${beginAdmission(this.#schema)}; delete from ${silent}`);
    const state = decide(entries);

    await this.#session.query(`delete from ${this.#ownRow}; ${this.#insert(state)}; commit`);
    return state;
  }

  /** Renews this reader's row. Resolves with false if an unlisted reader has lost it, and must be admitted again. */
  async renew(state: "listed" | "unlisted"): Promise<boolean> {
    const rows = await this.#session.query(`${SETTINGS};
      with old as (delete from ${this.#ownRow} returning 1)
      ${this.#insert(state)} where ${state === "listed"} or exists (select from old) returning 1`);
    return rows.length > 0;
  }

  async leave(): Promise<void> {
    await this.#session.query(`${SETTINGS}; delete from ${this.#ownRow}`);
  }

  #insert(state: SpareState): string {
    return `insert into ${this.#schema}.rejected (id, topic, event, payload, reason)
      select 0, 'phx_outbox', 'reader', '{"state":"${state}"}', '${this.#id}'`;
  }

  async #read(before: string): Promise<SpareEntry[]> {
    const [row] = await this.#session.query<{ v: string }>(
      `${before}; select ${spareListSql(this.#schema)}::text as v`,
    );
    return JSON.parse(row?.v ?? "[]");
  }
}
