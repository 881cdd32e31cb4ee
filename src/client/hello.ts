/** What a server says in its reply to the first heartbeat of a connection. */

import type { ServerLimits } from "./message-rate.js";

/** A connection's user, as the server sees them. */
export interface Identity {
  /** A socket with `auth` sends both. They are empty for a client without a token. */
  readonly user_hash?: string | undefined;
  readonly claims_hash?: string;
  /** Sent if the server can tell that two connections have the same assigns and permissions. */
  readonly assigns_hash?: string | undefined;
}

/** Simurgh always sends `frame_bytes`. Phoenix's response is empty. */
export interface Hello extends Partial<ServerLimits>, Identity {}
