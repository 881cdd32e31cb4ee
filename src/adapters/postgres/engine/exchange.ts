import type { ClientBase } from "pg";
import { queryBare } from "../connection/bare-query.js";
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

/** Sends a batch, and reads what follows a position. Without a position, it only finds the end. Rejects if batches are missing. */
export async function exchange(
  client: ClientBase,
  { schema, cluster, id }: Sender,
  batch: Buffer | undefined,
  position: number | undefined,
): Promise<Exchanged> {
  const values = [cluster, id, batch ?? null, position?.toString() ?? null];
  const row = (await queryBare(client, [{ text: exchangeSql(schema), values }])).at(-1);
  if (row === undefined) throw new Error(`${schema}.engine_exchange has returned nothing`);

  const [readUntil, lastN, isBusy, usedBytes, batches] = row;
  return {
    position: Number(readUntil),
    end: Number(lastN),
    isBusy: isBusy === "t",
    tableBytes: Number(usedBytes),
    received: Buffer.from(batches ?? "", "base64"),
  };
}
