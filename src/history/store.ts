import type { Resumed } from "./log/replay.js";

/** A broadcast of a topic with history. */
export interface KeptMessage {
  /** The id of the push. A push that is retried with the same id is broadcast once. A store MUST return the id as it was given. */
  readonly id: string;
  readonly data: Uint8Array;
}

/** What the runtime gives a history store. None of these functions may call the store. */
export interface HistoryListener {
  /** A message for all subscribers of this node. Clients keep the newest position. */
  deliver(topic: string, message: KeptMessage, position: string): void;
  /** The subscribers of this node missed messages: they are told `recovered: false` before anything else. */
  missed(topic: string, position: string): void;
}

/**
 * Keeps the newest messages of topics.
 *
 * Guarantee: a message whose `append` has resolved is not lost when one node dies. It reaches every subscriber that
 * stays or resumes within `ttlMs`, once, and in one order for all; otherwise `missed` is called or `recovered` is false
 * before anything newer arrives.
 *
 * How a channel uses it: `open` before the first subscriber, then `resume` for each join, with the position that the
 * client sent as `since`. After that, in one turn, the channel sends the result of `replay` and subscribes the client; no
 * message falls between the two. A store does not know clients: who sent a message, for `broadcastFrom`, belongs in `data`.
 */
export interface HistoryStore {
  /** Memory of the messages on this node. */
  readonly bytes: number;
  /** @internal See `RoomStore.markHistory`. */
  readonly isMarkedAsClaimed?: boolean;
  /** The topic has subscribers on this node. */
  open(topic: string): void;
  /** The last subscriber left. The messages stay for `ttlMs`. */
  close(topic: string): void;
  /**
   * Broadcasts a message, also to this node. Resolves when it is stored, and was delivered here. SHOULD resolve with false if the topic had
   * the id already. Rejects with `history_timeout` after 10 s: it may have been lost, or may still arrive. It can be retried with the same id.
   */
  append(topic: string, message: KeptMessage): Promise<unknown>;
  /**
   * Resolves when the node has caught up, and has what a client with this position missed. With `""`, it SHOULD also have the messages
   * that other nodes have delivered by now, because a limit is measured from the latest one.
   */
  resume(topic: string, since?: string): Promise<void>;
  /**
   * Without `since` nothing was missed. `since` may also be a number of latest messages, such as `-50`. If the position was lost, the
   * result SHOULD have all that may follow it, or with `isLimit`, only what certainly does.
   */
  replay(topic: string, since?: string, isLimit?: boolean): Resumed;
  /**
   * Removes all messages of a topic, which need not be open. When it resolves, this node replays them no more. Other nodes follow within
   * about a second; a node that is frozen or cut off, within about a second after it has connected again. A client that resumes from
   * before an erased message is told `recovered: false`, and subscribers MAY be told so too. Rejects like `append`, and can be retried.
   * Only operators need it.
   */
  erase?(topic: string): Promise<void>;
  /** Waits for the appends that are under way, within a bound, and frees everything. */
  stop(): Promise<void>;
}
