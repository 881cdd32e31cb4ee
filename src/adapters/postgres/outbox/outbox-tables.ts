import type { Client, QueryResult } from "pg";
import type { OutboxStats } from "../../../endpoint/outbox-relay.js";
import { limitLockWait } from "../connection/lock-timeout.js";
import { RowsHiddenError } from "../connection/postgres-errors.js";
import { serverStartSql } from "../connection/server-check.js";
import { resultsOf, rowsOfLast } from "../connection/session.js";
import type { Floor, Survey } from "./cursor.js";

/** Rows in one count for the metrics. */
const countMax = 100_000;

/** Payloads of one batch, in bytes. The first message may be larger. */
export const batchBytesMax = 4_000_000;

/** How long PostgreSQL waits for a relay that is suspended, before another one continues. */
const suspendedS = 5;

/** A message in its place. */
export interface Row {
  /** Its place in the order of the commits. */
  readonly n: string;
  /** Its row in the table `outbox`. */
  readonly id: string;
  /** Unique, also if numbers are given again. All releases MUST derive the same key, so that history deduplicates a retry. */
  readonly key: string;
  /** Null: the message was deleted by hand. */
  readonly topic: string | null;
  readonly event: string;
  readonly payload: string;
  /** In the first row of a batch: who reads the outbox, in the same snapshot. */
  readonly roster?: string | null;
}

/** A message that can never be sent. */
export interface Rejection {
  readonly id: string;
  readonly reason: string;
}

/**
 * The statements of a relay, on one connection. They work with each format of the tables, and keep no state in the session, so that
 * PgBouncer can be in between. Numbers are in the text, because several statements in one query take no parameters.
 */
export class OutboxTables {
  readonly #client: Client;
  readonly #outbox: string;
  readonly #committed: string;
  readonly #rejected: string;

  constructor(client: Client, schema: string) {
    this.#client = client;
    this.#outbox = `${schema}.outbox`;
    this.#committed = `${schema}.committed`;
    this.#rejected = `${schema}.rejected`;
  }

  /** Counts the messages from the start. `mayHideRows`: row level security applies to their order. */
  async survey(): Promise<Survey & { readonly stats: OutboxStats; readonly mayHideRows: boolean }> {
    const rows = await this.#read(`
      select count(*)::text as messages, min(n)::text as first,
        greatest(0, extract(epoch from clock_timestamp() - min(at)))::text as age,
        (select string_agg(id::text, ' ') from txid_snapshot_xip(txid_current_snapshot()) id) as open,
        ${this.#numbering} as numbering,
        row_security_active('${this.#committed}') as restricted
      from (select n, at from ${this.#committed} order by n limit ${countMax}) waiting`);
    const [{ messages, first, age, open, numbering, restricted }] = rows;

    return {
      stats: { messages: Number(messages), oldestS: Number(age) },
      first: first === null ? undefined : BigInt(first),
      open: open?.split(" ").map(BigInt) ?? [],
      numbering,
      mayHideRows: restricted === "t",
    };
  }

  /** The age of the first message in seconds, if one waits, and whether the floor still holds. */
  async peek(
    floor: Floor | undefined,
  ): Promise<{ readonly ageS: number | undefined; readonly isFloorLost: boolean }> {
    // An idle relay asks 50 times a second, so the answer has one column, and usually no row.
    const [row] = await this.#read(`
      select json_build_array(is_lost, age)::text as v
      from (
        select start <> ${floor?.n ?? 0} as is_lost, (
          select extract(epoch from clock_timestamp() - at) from ${this.#committed} where n > start order by n limit 1
        ) as age
        from (select ${this.#start(floor)} as start) floor
      ) peeked
      where is_lost or age is not null`);
    if (row === undefined) return { ageS: undefined, isFloorLost: false };

    const [isFloorLost, ageS]: [boolean, number | null] = JSON.parse(row.v);
    return { ageS: ageS ?? undefined, isFloorLost };
  }

  /**
   * Begins a transaction with the first messages, which `finish` ends. Returns none, and leaves no transaction open, if the outbox is
   * empty or another node relays.
   */
  async takeBatch(floor: Floor | undefined, batchMax: number, rosterSql = "null"): Promise<readonly Row[]> {
    // The read MUST be a statement after the lock: it must see what the last relay has deleted.
    const [lock, batch] = await this.#lastTwoResults(`${this.#beginWithLock};
      select n::text, id::text, n || '.' || (extract(epoch from at) * 1000000)::bigint as key, topic, event, payload::text,
        case when row_number() over (order by sized.n) = 1 then ${rosterSql} end as roster
      from (
        select *, sum(bytes) over (order by n) - bytes as before
        from (select * from ${this.#committed} where n > ${this.#start(floor)} order by n limit ${batchMax}) batch
        left join ${this.#outbox} using (id)
      ) sized
      where coalesce(before, 0) < ${batchBytesMax} order by sized.n`);
    const [{ held, restricted }] = lock.rows;

    if (held !== "t" || batch.rows.length === 0) {
      await this.giveBack();
      return [];
    }

    if (restricted === "t") await this.#requireDeletable(batch.rows);
    return batch.rows;
  }

  /** Ends the transaction of a batch without a change. */
  async giveBack(): Promise<void> {
    await this.#client.query("rollback");
  }

  /** Tells PostgreSQL that this node still works on its batch. */
  async keepAlive(): Promise<void> {
    await this.#client.query("select 1");
  }

  /** Deletes messages, sets the rejected ones among them aside, and commits. Returns the id of the transaction. */
  async finish(rows: readonly Row[], rejections: readonly Rejection[]): Promise<bigint> {
    if (rejections.length > 0) {
      await this.#client.query(
        `insert into ${this.#rejected} (id, topic, event, payload, reason)
        select id, topic, event, payload, reason
        from ${this.#outbox} join unnest($1::bigint[], $2::text[]) as faults (id, reason) using (id)`,
        [rejections.map(({ id }) => id), rejections.map(({ reason }) => reason)],
      );
    }

    const [transaction] = await this.#lastTwoResults(`${this.#delete(rows)};
      select txid_current()::text as id;
      commit`);
    return BigInt(transaction.rows[0].id);
  }

  /** Gives a place in the order to messages that were written while the trigger was missing or disabled. Returns their number. */
  async adoptStranded(): Promise<number> {
    // Unlike a join, `except` is never quadratic, whatever the statistics say.
    const stranded = `select id from ${this.#outbox} except select id from ${this.#committed}`;
    const found = await this.#read(`${stranded} limit 1`);
    if (found.length === 0) return 0;

    try {
      const [, lock] = await this.#lastTwoResults(this.#beginWithLock);
      if (lock.rows[0].held !== "t") return 0;

      const adopted = await this.#client.query(
        `insert into ${this.#committed} (id) select id from (${stranded}) stranded order by id`,
      );
      return adopted.rowCount ?? 0;
    } finally {
      // After an error, this rolls back.
      await this.#client.query("commit");
    }
  }

  /**
   * Begins a transaction, and takes the lock of the relays without waiting. All releases MUST use this lock. With sequential
   * scans, PostgreSQL would read all of a long outbox for each batch. With JIT, it would compile a statement that cannot avoid one.
   */
  get #beginWithLock(): string {
    return `begin isolation level read committed read write;
      set local idle_in_transaction_session_timeout = '${suspendedS}s';
      ${limitLockWait};
      set local enable_seqscan = off;
      set local jit = off;
      select pg_try_advisory_xact_lock('${this.#outbox}'::regclass::oid::int, 0) as held,
        row_security_active('${this.#outbox}') or row_security_active('${this.#committed}') as restricted`;
  }

  get #numbering(): string {
    return `${serverStartSql} || ' ' || pg_relation_filenode('${this.#committed}')`;
  }

  /** The number after which to search. The statement that searches checks the floor itself, so both use one snapshot. */
  #start(floor: Floor | undefined): string {
    if (floor === undefined) return "0";

    const reasonsToGiveUp = [
      `${this.#numbering} <> '${floor.numbering}'`,
      ...floor.open.map((id) => `txid_visible_in_snapshot(${id}, txid_current_snapshot())`),
    ];
    return `(select case when ${reasonsToGiveUp.join(" or ")} then 0 else ${floor.n} end)`;
  }

  #delete(rows: readonly Row[]): string {
    return `delete from ${this.#outbox} where id = any ('{${rows.map(({ id }) => id).join()}}');
      delete from ${this.#committed} where n = any ('{${rows.map(({ n }) => n).join()}}')`;
  }

  /**
   * Under row level security, a hidden message looks like a deleted one, and a message that cannot be deleted would be sent for ever.
   * A trial shows both before anything is sent.
   */
  async #requireDeletable(rows: readonly Row[]): Promise<void> {
    await this.#client.query("savepoint trial");
    const [messages, places] = await this.#lastTwoResults(this.#delete(rows));
    await this.#client.query("rollback to trial");

    if (messages.rowCount !== rows.length || places.rowCount !== rows.length) throw new RowsHiddenError();
  }

  async #read(statement: string): Promise<QueryResult["rows"]> {
    return rowsOfLast(await resultsOf(this.#client, `${limitLockWait}; ${statement}`));
  }

  /** Runs several statements in one query. */
  async #lastTwoResults(statements: string): Promise<readonly [QueryResult, QueryResult]> {
    const results = await resultsOf(this.#client, statements);
    // Each caller sends at least two statements.
    return results.slice(-2) as [QueryResult, QueryResult];
  }
}
