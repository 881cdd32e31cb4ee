import type { Reply } from "../shared/result.js";
import type { AttachedChannel } from "./attachment.js";
import type { Message } from "./protocol/message.js";

/** The attachment behind `ch.call`. It is a class, so that a channel can find it without knowing rooms. */
export abstract class ActionRunner {
  /** Rejects if the payload or the assigns are not JSON. Within `callInOrder` it throws instead, and never rejects. */
  abstract callAction(channel: AttachedChannel, name: string, payload: unknown): Promise<Reply>;

  /**
   * Runs `callActions`, which MUST NOT throw. The actions that it calls count in their order, and share commits.
   *
   * Resolves when all have their replies, and never rejects. If the store was unavailable, the result is the reply for the actions that
   * wait behind them. Those MUST NOT run: they could count ahead of an action that the client repeats.
   */
  abstract callInOrder(channel: AttachedChannel, callActions: () => void): Promise<Reply | undefined>;

  /** Resolves when no further push is worth waiting for. Undefined: none is. */
  abstract gatherPushes(): Promise<void> | undefined;

  /** Counts the memory of a push until it is released. Returns the refusal if the node has none left. */
  abstract holdPush(push: Message, frame: string | Uint8Array): Reply | undefined;
  abstract releasePush(push: Message): void;
  abstract releasePushes(): void;

  abstract onEnd(): void;
}
