import type { CallbackKind } from "../shared/error-hook.js";
import type { OptionalPromise } from "../shared/optional-promise.js";
import type { HandlerResult, MaybePromise, Reply } from "../shared/result.js";
import type { Broadcast } from "./delivery/broadcast.js";
import type { Message } from "./protocol/message.js";
import { isLateRef, pushIdOf } from "./protocol/push-ref.js";

/**
 * Work that a reply waits for, such as a broadcast on its way into the history. Resolves with undefined if the work has succeeded,
 * otherwise with the error that replaces the reply. MUST NOT reject.
 */
export type ReplyCondition = Promise<Reply | undefined>;

/** Waits for all conditions. Resolves with the error of the first one that has failed, if any. */
export async function firstFailure(
  conditions: Iterable<MaybePromise<Reply | undefined>>,
): Promise<Reply | undefined> {
  const outcomes = await Promise.all(conditions);
  return outcomes.find((outcome) => outcome !== undefined);
}

/** What has become of a stored broadcast or a `ch.call`. `known`: an earlier run has stored it. `unconfirmed`: a retry can tell. */
export type WriteOutcome = "stored" | "known" | "unconfirmed" | "refused";

/** A broadcast without history, with the channel that it excludes. */
export interface HeldBroadcast {
  readonly broadcast: Broadcast;
  readonly from: object | undefined;
}

/** One run of a callback of a channel, until it has returned or its promise has settled. */
export class Call {
  /** The push of the client. Undefined for other callbacks, such as `info`. */
  readonly message: Message | undefined;
  /** See `pushIdOf`. */
  readonly pushId: string | undefined;
  /** Whether the handler has called `socketRef`. */
  repliesLater = false;
  /** What the reply waits for. Undefined if it waits for nothing. */
  conditions: ReplyCondition[] | undefined = undefined;
  /** Undefined until it is needed. */
  pushKey: string | undefined = undefined;
  /** The actions that the handler has called, in order. Undefined before the first. */
  actions: readonly string[] | undefined = undefined;
  /** Each `ch.call` of the handler. The push waits for them. Undefined before the first. */
  roomCalls: OptionalPromise<Reply>[] | undefined = undefined;
  /** What the handler of a push with an id has stored. They never reject. Undefined before the first. */
  writes: Promise<WriteOutcome>[] | undefined = undefined;
  /** Whether the callback has sent a broadcast without history. */
  hasBroadcast = false;
  /** Such broadcasts of a retry, which wait for its `writes`. Undefined before the first. */
  heldBroadcasts: HeldBroadcast[] | undefined = undefined;
  /** Whether the pushes of the callback stand for a message of the history, whose position follows them. */
  precedesPosition = false;
  /** What runs, and for which event. Only `onError` needs them. */
  kind: CallbackKind = "handler";
  event: string | undefined;

  constructor(message: Message | undefined) {
    this.message = message;
    this.pushId = message && pushIdOf(message.ref);
    this.event = message?.event;
  }

  addWrite(outcome: Promise<WriteOutcome>): void {
    this.writes ??= [];
    this.writes.push(outcome);
  }

  /** Says which callback runs next, if the call answers no push. */
  begin(kind: CallbackKind, event?: string): void {
    this.kind = kind;
    this.event = event;
  }

  /** Whether the push may have been handled before. */
  get isLate(): boolean {
    return isLateRef(this.message?.ref);
  }
}

/** A call that has thrown. */
export interface Crash {
  readonly call: Call;
  readonly cause: unknown;
}

/** What waits in the mailbox of a channel: a message of the client, or another call of the application. */
export type MailboxItem = Message | (() => MaybePromise<HandlerResult>);
