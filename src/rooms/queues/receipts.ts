/**
 * A room's log has the replies of the last minutes. For actions that can wait longer, the room also has a receipt for each client's queue.
 * A commit stores the receipts that it changes in the record. From time to time, they move to the room's archive.
 */

import { Buffer } from "node:buffer";
import type { Json } from "../../shared/json.js";

/** The reply to the action with this number. A number alone stands for `ok` without a response. */
export type Outcome = number | readonly [number: number, status: string, response?: Json, isRefusal?: true];

/** What a room has done with one queue. It's stored as it is. */
export interface Receipt {
  /** The key of the client that has made the actions. */
  readonly queue: string;
  /** The highest number that was handled. No action up to this number runs any more. */
  readonly last: number;
  /** The replies that the client may still lack, the oldest first. */
  readonly outcomes: readonly Outcome[];
  /** The version and the time of the latest commit that has changed the receipt. */
  readonly version: number;
  readonly atMs: number;
}

/** Some receipts, and what may be missing from them. */
export interface ReceiptList {
  /** The receipts of all commits after this version are known. */
  readonly since: number;
  readonly receipts?: readonly Receipt[] | undefined;
}

/** The field `queues` of a record. Its receipts are newer than those in the archive. */
export interface RecordReceipts extends ReceiptList {
  /** The size of `receipts`, and the sum of that size over all commits since they were last archived. */
  readonly bytes?: number | undefined;
  readonly writtenBytes?: number | undefined;
  readonly archive?: ArchiveName | undefined;
}

export interface ArchiveName {
  /** The archive has all receipts of the commits up to this version. */
  readonly version: number;
  readonly bytes: number;
}

export function numberOf(outcome: Outcome): number {
  return typeof outcome === "number" ? outcome : outcome[0];
}

export function jsonBytesOf(value: object | number): number {
  return Buffer.byteLength(JSON.stringify(value));
}

/**
 * Returns as much as fits. The oldest receipts first lose their replies, and are then dropped: that costs more, because the room then
 * can't tell of any earlier action that it has not run.
 */
export function fitted(
  { since, receipts = [] }: ReceiptList,
  bytesMax: number,
): { readonly since: number; readonly receipts: readonly Receipt[]; readonly bytes: number } {
  let bytes = jsonBytesOf(receipts);
  if (bytes <= bytesMax) return { since, receipts, bytes };

  const oldestFirst = receipts.toSorted((a, b) => a.version - b.version);
  const bareBytes = jsonBytesOf(oldestFirst.map(withoutOutcomes));
  // Receipts without replies take at most half of the space.
  let excessBytes = bareBytes - bytesMax / 2;

  const kept: Receipt[] = [];
  let droppedVersion = since;

  for (const receipt of oldestFirst) {
    const bare = withoutOutcomes(receipt);

    if (bytes <= bytesMax) {
      kept.push(receipt);
    } else if (excessBytes > 0) {
      excessBytes -= jsonBytesOf(bare) + 1;
      bytes -= jsonBytesOf(receipt) + 1;
      droppedVersion = Math.max(droppedVersion, receipt.version);
    } else {
      bytes -= jsonBytesOf(receipt) - jsonBytesOf(bare);
      kept.push(bare);
    }
  }
  return { since: droppedVersion, receipts: kept, bytes };
}

function withoutOutcomes(receipt: Receipt): Receipt {
  return { ...receipt, outcomes: [] };
}
