import type { Session } from "../connection/session.js";
import { exchangeSql } from "./engine-sql.js";

/** Who sends, and through which tables. */
export interface Sender {
  readonly schema: string;
  /** The node receives only the batches of this cluster. */
  readonly cluster: string;
  /** The same for all links of a node. */
  readonly id: string;
}

export interface Exchanged {
  /** The number of the last batch that was read. */
  readonly position: number;
  /** The number of the last batch in the tables. */
  readonly end: number;
  /** The next batch may come without a notification. */
  readonly isBusy: boolean;
  /** Of the table that takes new batches. */
  readonly tableBytes: number;
  /** The batches of other nodes, joined. */
  readonly received: Buffer;
}

interface Row {
  readonly read_until: string;
  readonly last_n: string;
  readonly is_busy: string;
  readonly used_bytes: string;
  readonly batches: string | null;
}

/** Sends a batch, and reads what follows a position. Without a position, it only finds the end. Rejects if batches are missing. */
export async function exchange(
  session: Session,
  { schema, cluster, id }: Sender,
  batch: Buffer | undefined,
  position: number | undefined,
): Promise<Exchanged> {
  const [row] = await session.query<Row>(exchangeSql(schema), [cluster, id, batch, position]);
  if (row === undefined) throw new Error(`${schema}.engine_exchange has returned nothing`);

  return {
    position: Number(row.read_until),
    end: Number(row.last_n),
    isBusy: row.is_busy === "t",
    tableBytes: Number(row.used_bytes),
    received: Buffer.from(row.batches ?? "", "base64"),
  };
}
