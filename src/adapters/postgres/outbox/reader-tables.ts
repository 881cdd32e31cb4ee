import type { Client } from "pg";
import { limitLockWait } from "../connection/lock-timeout.js";
import { type Session, sessionOf } from "../connection/session.js";
import { installReadersSql } from "../install-sql.js";
import { type Claim, claimSql, parseClaim } from "./outbox-claim.js";
import type { Row } from "./outbox-tables.js";
import { mayUseSql } from "./readers-sql.js";
import { type SpareEntry, spareListSql } from "./spare-list.js";

const SETTINGS = `set transaction isolation level read committed; ${limitLockWait}`;

export interface Reader {
  readonly id: string;
  readonly silentS: number;
  /** Copies that wait for it. */
  readonly copies: number;
}

/** Who may read an outbox, and who does. */
export interface Roster {
  readonly claim: Claim;
  readonly readers: readonly Reader[];
  readonly spare: readonly SpareEntry[];
}

export function parseRoster(text: string | null | undefined): Roster {
  const [claim, readers, spare = []]: [string | null, [string, number, number][] | null, SpareEntry[]?] =
    JSON.parse(text ?? "[]");
  return {
    claim: parseClaim(claim),
    readers: (readers ?? []).map(([id, silentS, copies]) => ({ id, silentS, copies })),
    spare,
  };
}

/** The statements about the readers of an outbox, on one connection. The ids of readers are hexadecimal. */
export class ReaderTables {
  /** False: the tables are missing, or this role may not use them. */
  isListed = false;
  readonly #session: Session;
  readonly #schema: string;
  readonly #id: string;
  readonly #readers: string;
  readonly #copies: string;

  constructor(client: Client, schema: string, readerId: string) {
    this.#session = sessionOf(client);
    this.#schema = schema;
    this.#id = readerId;
    this.#readers = `${schema}.outbox_readers`;
    this.#copies = `${schema}.outbox_copies`;
  }

  /** An expression for {@link parseRoster}. */
  get rosterSql(): string {
    const readers = `select json_agg(json_build_array(id, extract(epoch from clock_timestamp() - seen_at)::int,
      (select count(*) from ${this.#copies} where reader = r.id))) from ${this.#readers} r`;
    return `json_build_array(${claimSql(this.#schema)}, (${this.isListed ? readers : "null"}), ${spareListSql(this.#schema)})::text`;
  }

  /** Sets `isListed`. With `mayCreate`, the owner of the outbox adds the tables if they are missing. */
  async inspect(mayCreate: boolean): Promise<void> {
    const schema = this.#schema;
    const mayUse = mayUseSql(
      schema,
      ["outbox_readers", "outbox_copies"],
      ["select", "insert", "update", "delete"],
    );
    const [row] = await this.#session.query<{ may_use: string; can_create: string }>(`
      select ${mayUse} as may_use, to_regclass('${this.#copies}') is null and pg_has_role(relowner, 'usage')
        and has_schema_privilege(relnamespace, 'create') as can_create
      from pg_class where oid = '${schema}.outbox'::regclass`);

    this.isListed = row?.may_use === "t";
    if (!mayCreate || row?.can_create !== "t") return;

    await this.#session.query(`${SETTINGS}; ${installReadersSql(schema)}`);
    await this.inspect(false);
  }

  /** Renews this reader's row, and reads the roster. If the row is missing, so is this reader in the result. */
  async renew(): Promise<Roster> {
    const renew = `with renewed as (update ${this.#readers} set seen_at = clock_timestamp() where id = '${this.#id}')`;
    const [row] = await this.#run<{ v: string }>(
      `${this.isListed ? renew : ""} select ${this.rosterSql} as v`,
    );
    return parseRoster(row?.v);
  }

  async add(): Promise<void> {
    await this.#run(`insert into ${this.#readers} values ('${this.#id}', clock_timestamp())`);
  }

  /** Removes a reader with its copies, unless it was seen within `silentS`. */
  async remove(id: string, silentS = 0): Promise<void> {
    await this.#session.query(
      `delete from ${this.#readers} where id = $1 and ($2 = 0 or seen_at < clock_timestamp() - $2 * interval '1 s')`,
      [id, silentS],
    );
  }

  /** Call it in the transaction of the batch, before its messages are deleted. */
  async copy(rows: readonly Row[], readerIds: readonly string[]): Promise<void> {
    await this.#session.query(
      `insert into ${this.#copies} (reader, key, topic, event, payload)
      select reader, key, topic, event, payload::text
      from unnest($1::bigint[], $2::text[]) with ordinality as sent (id, key, place) join ${this.#schema}.outbox using (id),
        (select id as reader from ${this.#readers} where id = any ($3) for key share) readers
      order by place`,
      [rows.map(({ id }) => id), rows.map(({ key }) => key), readerIds],
    );
  }

  /** The oldest copies for this reader, up to about the size of a batch. */
  copies(bytesMax: number): Promise<Row[]> {
    return this.#run<Row>(`select n, n as id, key, topic, event, payload from (
        select *, sum(octet_length(payload)) over (order by n) - octet_length(payload) as before
        from ${this.#copies} where reader = '${this.#id}'
      ) sized where before < ${bytesMax} order by 1`);
  }

  async deleteCopies(rows: readonly Row[]): Promise<void> {
    const numbers = rows.map(({ n }) => n).join();
    await this.#run(`delete from ${this.#copies} where reader = '${this.#id}' and n = any ('{${numbers}}')`);
  }

  #run<Result extends object>(statement: string): Promise<Result[]> {
    return this.#session.query<Result>(`${SETTINGS}; ${statement}`);
  }
}
