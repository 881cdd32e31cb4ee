import type { Position } from "../position.js";
import type { StreamEntry, StreamPage } from "./stream-link.js";

/** The result of an append. */
export interface Appended {
  /** At or after the message. */
  readonly position: Position;
  /** Undefined if the stream had the id already. */
  readonly entry: StreamEntry | undefined;
}

/**
 * What a database does for the history: it numbers and stores the messages of each stream. It tells no node of them. A stream that is
 * missing, or of which the database may have lost a part, gets its first position or a gap when it is next read or written.
 *
 * Each method rejects with `store_refused` if the database only refuses the request. Any other error means that it is unreachable.
 */
export interface HistoryDatabase {
  /** Streams that one call of `lastPositions` may name. */
  readonly positionsMax: number;
  /**
   * Appends a message, unless the stream has its id. MUST keep the order of the calls for a stream: if one fails, so do those that wait
   * behind it. Only a message that is too large leaves the others alone. A tombstone, also a retried one, MUST remove the data before it.
   */
  append(stream: string, id: string, data: Buffer): Promise<Appended>;
  /** Reads the entries after an offset, or all that a client can ask for. */
  read(stream: string, after?: number): Promise<StreamPage>;
  /** Undefined for a stream that must be read before its position is valid. Asks the database also if no stream is named. */
  lastPositions(streams: readonly string[]): Promise<readonly (Position | undefined)[]>;
  /** MUST NOT wait for the database. */
  close(): void;
}
