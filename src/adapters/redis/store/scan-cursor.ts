import { SimurghError } from "../../../shared/errors.js";
import { hashOfEpoch, readCursor } from "../../shared/cursors.js";
import { NAME_END_PATTERN } from "../../shared/topic-names.js";

const CURSOR = new RegExp(`^([0-9a-f]{12})\\.(\\d{1,20})((?:\\.[th]:${NAME_END_PATTERN}){0,1000})$`);

/** Where a list of rooms continues. */
export interface ScanCursor {
  readonly epochHash: string;
  /** The cursor of `SCAN`. "0": the scan is complete. */
  readonly position: string;
  /** The ends of keys that no page has had yet: `SCAN` can find a few more than it is asked for. */
  readonly keys: readonly string[];
}

/** Throws a `RangeError`. */
export function parseCursor(cursor: string): ScanCursor {
  const [epochHash = "", position = "", keys = ""] = readCursor(cursor, CURSOR);
  return { epochHash, position, keys: keys.split(".").slice(1) };
}

/** Undefined if nothing is left. */
export function formatCursor({ epochHash, position, keys }: ScanCursor): string | undefined {
  if (position === "0" && keys.length === 0) return undefined;
  return [epochHash, position, ...keys].join(".");
}

/** Reads the reply of the script `scan`. After each start, a server orders its keys differently, so a new epoch throws `store_refused`. */
export function cursorAfter(previous: ScanCursor | undefined, reply: readonly string[]): ScanCursor {
  const [epoch = "", position = "0", ...keys] = reply;
  const epochHash = hashOfEpoch(epoch);
  if (previous === undefined || previous.epochHash === epochHash) return { epochHash, position, keys };

  throw new SimurghError(
    "store_refused",
    "the cursor is from before a restart or failover of Redis: restart the listing",
  );
}
