import type { Entry } from "../log/message-log.js";
import type { Position } from "../position.js";
import type { Segment } from "./segment.js";

/** What one node tells another. A node closes the link when it receives an unknown kind, but ignores unknown fields. */
export type NodeFrame = Announcement | TopicFrame;

/** The state of the sender. It is the first frame on each link, and is repeated when it changes. */
export interface Announcement {
  readonly kind: "available";
  /** Whether the sender can lead topics. */
  readonly isAvailable: boolean;
  /** Equal on nodes whose channels keep the same events. */
  readonly keeps?: string | undefined;
  readonly view: View;
}

/** How a node sees the cluster. It names nodes by their incarnation, because a restart loses all logs. */
export interface View {
  /** Identifies this start of the sender. */
  readonly incarnation: string;
  readonly isLeaving: boolean;
  /** The nodes that the sender is linked with, except those that are still starting. */
  readonly linked: readonly string[];
  /** The nodes that the sender has lost in the last seconds. */
  readonly missing: readonly string[];
  /** A number that the receiver returns as `pong` whenever it has grown. */
  readonly ping: number;
  readonly pong: number;
  /** A node has become available, and a log of the sender still lacks a second copy. */
  readonly isCopying?: boolean;
}

/** What belongs to one topic. */
export type TopicFrame =
  /** The sender leads the topic, and asks for the consent of the receiver. */
  | { readonly kind: "lead"; readonly epoch: string }
  | Follow
  /** A new leader asks for the entries after its own last one. */
  | { readonly kind: "fetch"; readonly at: Position | undefined }
  | Log
  /** A follower asks the leader to broadcast. */
  | { readonly kind: "push"; readonly id: string; readonly data: Uint8Array }
  /** A follower has everything up to a position. */
  | { readonly kind: "ack"; readonly at: Position }
  /** The topic is in use: the receiver keeps a copy. */
  | { readonly kind: "keep" }
  /** The sender withdraws its consent. */
  | { readonly kind: "leave"; readonly at: Position | undefined };

/** The sender accepts the receiver as the leader, and reports what it has. */
export interface Follow {
  readonly kind: "follow";
  /** From the `lead` that this answers; undefined when the leader did not ask. */
  readonly epoch: string | undefined;
  /** False: the sender consents, but keeps no copy of the topic. */
  readonly isMember: boolean;
  /** The end of the sender's log; undefined when it has none. */
  readonly at: Position | undefined;
  /** The tail of the sender: the entries after `at` that it had sent as the leader, and that no follower has confirmed. */
  readonly entries: readonly Entry[];
}

/** Entries of the log: a new one, or all that the receiver lacks. */
export interface Log extends Segment {
  readonly kind: "log";
  /** The epoch of the leader; undefined in the answer to a `fetch`. */
  readonly epoch: string | undefined;
  /** Defined when this is the whole log: the last position of each term. */
  readonly terms?: readonly Position[] | undefined;
  /** The next frame continues this one. */
  readonly hasMore?: boolean;
  /** This completes the answer to a `follow` or a `fetch`. */
  readonly isCatchUp?: boolean;
  /** The receiver answers with an `ack`. */
  readonly isConfirmed?: boolean;
}
