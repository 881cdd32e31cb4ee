import type { Change } from "../../rooms/state/changes.js";
import type { Json } from "../../shared/json.js";

/** The events of the state of a room. */
export const roomEvents = {
  /** The whole state: after each join, and after each change for clients that take no diffs. */
  state: "room_state",
  /** Takes the place of the first `room_state` of a join that has named the blocks of an earlier state. */
  pieces: "phx_room_pieces",
  /** The changes since the last state or diff. */
  diff: "room_diff",
  /** A client pushes this after a join to get `room_diff` from then on. */
  wantDiffs: "phx_room_diffs",
  /** The client goes on in another room of the topic. It must drop the pushes that it has not sent yet. */
  lost: "phx_room_lost",
  /** Tells `simurgh/client` the `RoomTerms`, and that a state follows the reply `ok`. It is an event: a binary reply has no fields. */
  joining: "phx_room_joining",
  /** Every later state has the change of the push with this `id`. On the wire, a committed push is "counted". */
  committed: "phx_room_counted",
} as const;

/** `simurgh/client` ends the id of a push with this to ask for `phx_room_counted`. */
export const OPTIMISTIC_SUFFIX = "-o";

/** The payload of `phx_close` after `room.end()`. With a `reason`, clients would take the close for an error. */
export const ROOM_ENDED_CLOSE = { room: "ended" } as const;

/** The payloads of `phx_close` after `room.remove`, and if the view of a client's first state throws. */
export const REMOVED_CLOSE = { reason: "removed from room" } as const;
export const VIEW_CRASHED_CLOSE = { reason: "view crashed" } as const;

/** The payload of `phx_room_joining`: what a node's code can do for a page. */
export type RoomTerms = {
  /** The pattern of the route. All its topics have the same versions. */
  readonly route: string;
  /** The version of the states that the node sends. */
  readonly version: number;
  /** The oldest version of a page that can read them. */
  readonly oldest: number;
  /** The events that are actions, which can wait in a queue. */
  readonly actions: readonly string[];
};

/** Maximum actions of a queue that a client has under way. */
export const QUEUE_WINDOW = 100;

export const REJOIN_PARAM = "phx_room";
export const REJOIN_PUSHES_MAX = 100;

/** The param `phx_room` of a join: the room that the client was in. */
export type RoomRejoin = {
  /** That of its last state. */
  readonly epoch: string;
  /** Sent pushes without a reply. If the room is no more, they are answered before the join. */
  readonly pushes?: readonly (readonly [ref: string, event: string])[];
  /** True: if the room has ended, the client wants the next one. */
  readonly anew?: boolean;
  /** Those of its last state. */
  readonly blocks?: KnownBlocks | undefined;
};

/** The JSON of a client's state in UTF-8, cut into blocks. See `rooms/state/blocks.ts`. */
export type KnownBlocks = {
  /** The bytes of each block. */
  readonly size: number;
  /** The sum and hash of each block, separated by commas. */
  readonly hashes: string;
};

/** The JSON of a state, for a client that has some of its blocks. */
export type StatePieces = {
  /** Each is text, or a range of bytes in the client's JSON. */
  readonly pieces: readonly (string | readonly [from: number, to: number])[];
  /** `checksum` is the hash of the whole JSON with this seed. */
  readonly seed: number;
  readonly checksum: number;
};

/** The payload of `room_state`. */
export type RoomStatePayload = {
  readonly state: Json;
  /** Grows with each change of the state. */
  readonly version: number;
  /** Versions are comparable only within one epoch. A room gets a new epoch when it begins anew, or may have lost changes. */
  readonly epoch: string;
  /** False: this client may have missed broadcasts of the room or got one twice, or the store has lost changes. */
  readonly recovered: boolean;
};

/** The payload of `phx_room_pieces`. */
export type RoomPiecesPayload = Omit<RoomStatePayload, "state"> & StatePieces;

/** The payload of `room_diff`. */
export type RoomDiffPayload = {
  readonly changes: readonly Change[];
  readonly version: number;
};

export const ONCE = "once:";
export const LATE = "late:";

/** The id of a push of `simurgh/client`: the name of the client that has made it, and a rising number. */
const NUMBERED_ID = /^([a-z0-9]{1,32})-([1-9]\d{0,14})(?:-o)?$/;

/** What a client knew of its room when it first sent a push. The push can only be in later commits. */
export interface RoomPoint {
  readonly epoch: string;
  readonly revision: number;
}

/** Where an action stands among the waiting actions that one client has made in a room. */
export interface QueuePlace {
  readonly queue: string;
  readonly number: number;
  /** The number of the action that must be handled first, or 0. */
  readonly after: number;
  /** The client has the replies to all lower numbers. */
  readonly from: number;
  /** Set if the action was sent so long ago that the room's log may have dropped its reply. */
  readonly sentAt?: RoomPoint | undefined;
}

export interface RefNote {
  /** The version of the state that the push was made for. */
  readonly pageVersion: number;
  readonly place?: QueuePlace | undefined;
}

/**
 * The ref of a push with an id: `once:<id>`, or `late:<id>` for a retry. Phoenix only echoes it. An action's ref can have a note in front,
 * if the node has stated its terms: `#<page version>[,<after>,<from>[,<revision>,<epoch>]]:once:<id>`.
 */
export function refOf(id: string, isLate: boolean, note?: RefNote): string {
  const ref = (isLate ? LATE : ONCE) + id;
  if (note === undefined) return ref;

  const { pageVersion, place } = note;
  const fields = [pageVersion, place?.after, place?.from, place?.sentAt?.revision, place?.sentAt?.epoch];
  return `#${fields.filter((field) => field !== undefined)}:${ref}`;
}

export function queueAndNumberOf(id: string): Pick<QueuePlace, "queue" | "number"> | undefined {
  const [, queue, number] = NUMBERED_ID.exec(id) ?? [];
  return queue === undefined ? undefined : { queue, number: Number(number) };
}
