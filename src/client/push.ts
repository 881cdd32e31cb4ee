/** A push without a reply, and the parts of its topic that it needs. */

import type { RefNote, RoomPoint } from "../channels/protocol/room.js";
import type { Json } from "../shared/json.js";
import type { Owner } from "./owner.js";
import type { PushReply } from "./push-reply.js";
import type { Cancel } from "./timer.js";
import type { ServerReply } from "./wire.js";

/** Milliseconds for which a push is retried in a topic with history or state. The server remembers its id for twice as long. */
export const retryWindowMs = 60_000;

export interface PushTopic {
  readonly name: string;
  readonly joinRef: string | null;
  readonly status?: string;
  /** Whether the server accepts messages now. */
  readonly canPush: boolean;
  /** Whether the server deduplicates a retried push. */
  readonly canRetry: boolean;
  readonly params?: { readonly keyOfPushes: string | undefined };
  readonly queue?: PushQueue;
  readonly keeper?: PushKeeper | undefined;
  readonly pendingCount?: number;
  countPending?(change: number): void;
}

export interface Settlement extends ServerReply {
  readonly mayHaveRun: boolean;
}

/** When an action was first sent, and what its client knew of the room. */
export interface Transmission extends RoomPoint {
  readonly atMs: number;
}

export type Standing = "queued" | "sent" | "held";

/** See `ActionQueue`. */
export interface PushQueue {
  isAction(event: string): boolean;
  /** Whether the room remembers the push for longer than `retryWindowMs`. */
  takes(push: Push): boolean;
  mustWait(push: Push, standingOf: (other: Push) => Standing): boolean;
  noteFor(push: Push, nowMs: number): RefNote | undefined;
  /** Call it before the transmission is counted. */
  sent(push: Push): void;
  delete(push: Push): void;
}

/** Stores pushes for the next page. None of its methods calls the application. */
export interface PushKeeper {
  added(push: Push): void;
  /** Whether a push can be sent now, or why it never can. After `false`, the keeper flushes the pushes when that changes. */
  admit(push: Push): boolean | ServerReply;
  /** Returns what the caller gets. `isFromRoom`: the room has given the reply, which holds for every transmission by any tab. */
  settled(push: Push, settlement: Settlement, isFromRoom: boolean): Settlement;
  dropped(push: Push, isReplaced: boolean): void;
  /** The lowest number of a queue's settled pushes that the next page would still send. */
  oldestLingering(queue: string): number | undefined;
}

/** The option `optimistic` of a push. In JavaScript, it may return nothing. */
export type Updater = (state: Json, push: Push) => Json | undefined;

/** Follows an optimistic push. */
export interface PushObserver {
  readonly update: Updater;
  added(push: Push): void;
  /** Before the promise of the push settles. MUST NOT call the application, because the queues may be in the middle of a change. */
  settled(push: Push, isOk: boolean): void;
}

export interface Push {
  readonly id: string;
  owner: Owner;
  readonly topic: PushTopic;
  readonly event: string;
  readonly payload: string | Uint8Array;
  readonly observer: PushObserver | undefined;
  /** The key under which a later push may replace it, or false. */
  latest: string | number | boolean;
  calledAtMs: number;
  /** When the caller's own timeout ends. Undefined: the default timeouts apply. */
  readonly deadlineMs: number | undefined;
  /** Whether that timeout is longer than `retryWindowMs`. */
  readonly waitsLong: boolean;
  /** When the current wait began: for the connection, and from the first transmission on for the reply. */
  sinceMs: number;
  transmissions: number;
  /** The number of its last transmission, among those of all pushes. */
  sequence: number;
  /** Whether it may have been handled before. */
  isLate: boolean;
  /** Set while all its transmissions were in its topic's queue. */
  sentAt?: Transmission | undefined;
  /** Whether its topic's keeper answers for its identity. */
  isKept?: boolean;
  /** The version of the state that an earlier page has made it for. */
  pageVersion?: number;
  /** The params that it was made for. */
  paramsKey: string | undefined;
  /** Whether other params may select another tenant. Otherwise, they are only a new ticket or the like. */
  needsSameParams?: boolean;
  /** What the caller gets when the time is over. */
  timeoutReply: ServerReply;
  cancelTimer: Cancel;
  /** Set during the pause before a retry. */
  cancelRest?: Cancel | undefined;
  releaseSignal(): void;
  /** A push shares it with those that it has replaced. */
  caller: { resolve(response: unknown): void; reject(error: unknown): void; promise?: PushReply };
}

/** Whether the server's log may have dropped the reply to a push. After the clock was set back, nothing tells. */
export function isOld(sentAtMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - sentAtMs) > retryWindowMs;
}
