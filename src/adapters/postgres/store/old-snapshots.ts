import type { RoomStoreHost, RoomWrite } from "../../../rooms/store.js";
import type { Cancel } from "../../../shared/clock.js";
import { faultOf } from "../connection/postgres-errors.js";
import type { Database } from "./database.js";

const CHECK_MS = 5_000;

/** A commit reads about one block for each old version of its room, where it otherwise reads 14 in all. */
const SLOW_VERSIONS = 500;

/** The rooms whose versions are counted. Busy ones are among the first that are written. */
const ROOMS_MAX = 1_000;

/** The oldest transaction id that somebody can still see, and who that is. `VACUUM` shows one, but holds nothing back. */
const oldestSql = `select xid, holder from (
    select backend_xid as xid, 'pid ' || pid as holder, true as is_writer from pg_stat_activity
    union all select transaction, 'prepared transaction ' || gid, true from pg_prepared_xacts
    union all select xmin, 'replication slot ' || slot_name, false from pg_replication_slots
    union all select backend_xmin, 'pid ' || pid, false from pg_stat_activity
      where (datname = current_database() or datname is null) and pid not in (select pid from pg_stat_progress_vacuum)
  ) holders where xid is not null order by age(xid) desc, is_writer desc limit 1`;

interface Oldest {
  readonly xid: string;
  /** For each room, the first version that this node has written since the last check without this id. */
  readonly firstVersions: Map<string, number>;
  versions: number;
  hasWarned: boolean;
}

/**
 * Notices a long transaction that slows the commits of this node down. PostgreSQL keeps each version of a row that is newer than the
 * oldest snapshot in the database, and each commit of that room has to step over them. A node that writes nothing asks nothing.
 */
export class OldSnapshots {
  /** Of the busiest room, as of the last check. */
  deadVersions = 0;
  readonly stop: Cancel;
  readonly #database: Database;
  readonly #host: RoomStoreHost;
  #oldest: Oldest | undefined = undefined;
  #hasWritten = false;

  constructor(database: Database, host: RoomStoreHost) {
    this.#database = database;
    this.#host = host;
    this.stop = host.clock.every(CHECK_MS, () => void this.#check());
  }

  noteWrite({ room, version }: RoomWrite): void {
    this.#hasWritten = true;

    const oldest = this.#oldest;
    if (oldest === undefined) return;

    const first = oldest.firstVersions.get(room);
    if (first !== undefined) oldest.versions = Math.max(oldest.versions, version - first);
    else if (oldest.firstVersions.size < ROOMS_MAX) oldest.firstVersions.set(room, version);
  }

  /** Never rejects. */
  async #check(): Promise<void> {
    if (!this.#hasWritten && this.deadVersions === 0) return;
    this.#hasWritten = false;

    try {
      const [row] = await this.#database.query<{ xid: string; holder: string }>(oldestSql);
      if (row !== undefined) this.#onOldest(row.xid, row.holder);
    } catch (cause) {
      // The writes tell whether the store works.
      this.#host.logger.debug("long transactions not checked", faultOf(cause));
    }
  }

  #onOldest(xid: string, holder: string): void {
    if (this.#oldest?.xid !== xid)
      this.#oldest = { xid, firstVersions: new Map(), versions: 0, hasWarned: false };

    const oldest = this.#oldest;
    this.deadVersions = oldest.versions;
    if (oldest.versions < SLOW_VERSIONS || oldest.hasWarned) return;

    oldest.hasWarned = true;
    this.#host.logger.warn("a long transaction slows down rooms", {
      holder,
      deadVersions: oldest.versions,
      fix: "end it, or run it elsewhere: see docs/guides/shared-database.md#long-transactions",
    });
  }
}
