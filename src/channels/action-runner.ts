import type { HandlerResult, MaybePromise, Reply } from "../shared/result.js";
import type { AttachedChannel } from "./attachment.js";
import type { Call, Crash, MailboxItem } from "./call.js";
import type { SessionHost } from "./host.js";
import type { Mailbox } from "./mailbox.js";
import type { Message } from "./protocol/message.js";

/** What a batch of actions needs of its channel. For the mailbox and for `terminate`, the whole batch is one callback. */
export interface BatchedChannel extends AttachedChannel {
  readonly session: AttachedChannel["session"] & { readonly mount: SessionHost; holdFrames(): () => void };
  readonly mailbox: Mailbox<MailboxItem>;
  isAction(item: MailboxItem): item is Message;
  /** Calls the handler of a push. Throws what that throws. */
  callInBatch(call: Call, push: Message): MaybePromise<HandlerResult>;
  /** Sends the reply. Throws if that cannot be encoded. */
  answer(call: Call, result: HandlerResult): void;
  /** Frees the payload of a push. The returned item takes its place in the mailbox, and sends the reply. */
  refusalOf(push: Message, reply: Reply): MailboxItem;
  /** Ends the channel, because too many messages wait. */
  overflow(): void;
}

/** The attachment that runs actions. It is a class, so that a channel can find it without knowing rooms. */
export abstract class ActionRunner {
  /** For `ch.call`. Rejects if the payload or the assigns are not JSON. Within a batch it throws instead, and never rejects. */
  abstract callAction(channel: AttachedChannel, name: string, payload: unknown): Promise<Reply>;

  /** Runs a pushed action, and may take the next ones from the mailbox. Resolves with the push that has thrown, if any. Never rejects. */
  abstract runBatch(channel: BatchedChannel, first: Message): Promise<Crash | undefined>;

  /** An item has had to wait in the mailbox. */
  abstract onQueued(channel: BatchedChannel): void;

  /** Counts the memory of a push until it is released. Returns the refusal if the node has none left. */
  abstract holdPush(push: Message, frame: string | Uint8Array): Reply | undefined;
  abstract releasePush(push: Message): void;
  abstract releasePushes(): void;

  abstract onEnd(): void;
}
