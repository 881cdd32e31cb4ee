import type { DueRoom, RoomStore, RoomStoreHost, RoomWrite, StoredRoom } from "../../../contracts/store.js";
import { Batcher } from "../../servers/batcher.js";
import { topicNames } from "../../servers/topic-names.js";
import type { Pool } from "../connection/pool.js";
import { type Database, type DatabaseSettings, removeExpiredRows } from "./database.js";

/** Rooms in the tables `rooms` and `room_log`. The writes of one turn are one statement, and so are the reads. */
export class PostgresRooms implements RoomStore {
  readonly identity: string;
  readonly dataLossRisk: string | undefined;

  readonly #pool: Pool;
  readonly #schema: string;
  readonly #prefix: string;
  readonly #logMs: number;
  readonly #keyOf: (room: string) => string;
  readonly #stopCleaning: () => void;

  readonly #reads = new Batcher((rooms: readonly string[]) => this.#readAll(rooms));
  readonly #writes = new Batcher(
    (writes: readonly RoomWrite[]) => this.#writeAll(writes),
    ({ record, entry }) => record.length + entry.length,
  );

  constructor(database: Database, { schema, prefix }: DatabaseSettings, host: RoomStoreHost) {
    this.identity = database.identity;
    this.dataLossRisk = database.dataLossRisk;
    this.#pool = database.pool;
    this.#schema = schema;
    this.#prefix = prefix;
    this.#logMs = host.logMs;
    this.#keyOf = topicNames(prefix, ":");
    this.#stopCleaning = removeExpiredRows(this.#pool, `${schema}.room_log`, host);
  }

  read(room: string): Promise<StoredRoom> {
    return this.#reads.add(room);
  }

  async tags(rooms: readonly string[]): Promise<(string | undefined)[]> {
    const keys = rooms.map(this.#keyOf);
    const rows = await this.#pool.query<{ key: string; tag: string }>(
      `select key, tag from ${this.#schema}.rooms where key = any ($1)`,
      [keys],
    );

    const tags = new Map(rows.map(({ key, tag }) => [key, tag]));
    return keys.map((key) => tags.get(key));
  }

  async log(room: string, afterVersion: number): Promise<string[]> {
    const rows = await this.#pool.query<{ entry: string }>(
      `select entry from ${this.#schema}.room_log where key = $1 and version > $2`,
      [this.#keyOf(room), afterVersion],
    );
    return rows.map(({ entry }) => entry);
  }

  write(write: RoomWrite): Promise<boolean> {
    return this.#writes.add(write);
  }

  async remove(room: string, tag: string): Promise<void> {
    await this.#pool.query(`delete from ${this.#schema}.rooms where key = $1 and tag = $2`, [
      this.#keyOf(room),
      tag,
    ]);
  }

  async due(fromMs: number, untilMs: number, limit: number): Promise<DueRoom[]> {
    const rows = await this.#pool.query<{ topic_json: string; due_at_ms: string }>(
      `select topic_json, due_at_ms from ${this.#schema}.rooms
      where prefix = $1 and due_at_ms between $2 and $3 order by due_at_ms limit $4`,
      [this.#prefix, fromMs, untilMs, limit],
    );
    return rows.map((row) => ({ room: JSON.parse(row.topic_json), dueAtMs: Number(row.due_at_ms) }));
  }

  async close(): Promise<void> {
    this.#stopCleaning();
    this.#pool.close();
  }

  async #readAll(rooms: readonly string[]): Promise<StoredRoom[]> {
    const rows = await this.#pool.query<{ record: string | null; epoch: string }>(
      `select (select record from ${this.#schema}.rooms where key = wanted), (select ${this.#schema}.current_epoch()) as epoch
      from unnest($1::text[]) with ordinality as keys (wanted, place) order by place`,
      [rooms.map(this.#keyOf)],
    );
    return rows.map(({ record, epoch }) => ({ record: record ?? undefined, epoch }));
  }

  async #writeAll(writes: readonly RoomWrite[]): Promise<boolean[]> {
    const rows = await this.#pool.query<{ tag: string }>(
      `select ${this.#schema}.write_rooms($1, $2, $3, $4, $5, $6, $7, $8, $9, $10) as tag`,
      [
        this.#prefix,
        this.#logMs,
        writes.map(({ room }) => this.#keyOf(room)),
        writes.map(({ room }) => JSON.stringify(room)),
        writes.map(({ expectedTag }) => expectedTag),
        writes.map(({ tag }) => tag),
        writes.map(({ version }) => version),
        writes.map(({ record }) => record),
        writes.map(({ entry }) => entry),
        writes.map(({ dueAtMs }) => dueAtMs),
      ],
    );

    const written = new Set(rows.map(({ tag }) => tag));
    return writes.map(({ tag }) => written.has(tag));
  }
}
