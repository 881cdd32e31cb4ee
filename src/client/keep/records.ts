/** What pages store in IndexedDB, in format 1: the version of the database. Every later release must open these. */

import type { RoomPoint, RoomTerms } from "../../channels/protocol/room.js";
import { hashOf } from "../../rooms/state/blocks.js";
import type { Hello } from "../hello.js";
import type { Settlement, Transmission } from "../push.js";
import { toBytes } from "../text.js";

/** Whose data it is, and of which topic. */
export type Scope = readonly [address: string, user: string, topic: string];

/** The names that the server has given an identity. */
export type KeptIdentity = Pick<Hello, "identity" | "claims_hash" | "assigns_hash">;

interface Kept {
  /** A `Scope` as JSON. */
  readonly scope: string;
  /** When it was made. It rises from one action of a client to the next, even if the clock is set back. */
  readonly atMs: number;
  readonly identity: KeptIdentity;
  /** A hash of the join's params, which may be secret. */
  readonly params: number;
  /** The version of the state's shape. */
  readonly version: number;
}

export interface KeptAction extends Kept {
  /** The id of its push. */
  readonly id: string;
  readonly event: string;
  /** JSON text. */
  readonly payload: string;
  /** That of the room which it was made for. Undefined: the page had no state yet. */
  readonly epoch: string | undefined;
  /** Stored before the first transmission. */
  readonly sent?: Transmission | undefined;
  /** Set if it has failed, and a page has yet to report that. */
  readonly failure?: Failure | undefined;
}

export type Failure = Settlement;

export interface KeptState extends Kept, RoomPoint, RoomTerms {
  /** JSON text. */
  readonly state: string;
  /** The pending actions of the tab that has stored it, if it doesn't have their changes. */
  readonly lacking: readonly string[];
}

export function hashOfParams(paramsKey: string | undefined): number {
  return hashOf(toBytes(paramsKey ?? ""));
}
