import type { BatchedChannel } from "../../channels/action-runner.js";
import { Call, type Crash } from "../../channels/call.js";
import type { Message } from "../../channels/protocol/message.js";
import { SLICE_MS } from "../../shared/pacer.js";
import type { HandlerResult, MaybePromise, Reply } from "../../shared/result.js";

/** Maximum pushes in one batch. A commit has no room for more. */
const ACTIONS_MAX = 200;

/** From this share of `inboxMax`, a running batch holds its client back. The rest is left for the server's own items. */
const HOLD_BACK_FROM_SHARE = 0.9;

type Results = { readonly call: Call; readonly result: MaybePromise<HandlerResult> }[];

interface BatchedRoom {
  /** Resolves when no further push is worth waiting for. Returns undefined if the batch can start at once. */
  waitForPushes(): Promise<void> | undefined;
  releasePush(push: Message): void;
  /**
   * Runs `callActions`, which MUST NOT throw. The actions that it calls commit in their order, and share commits.
   *
   * Resolves when all have their replies, and never rejects. If the store was unavailable, the result is the reply for the actions that
   * wait behind them. Those MUST NOT run: they could commit ahead of an action that the client retries.
   */
  callInOrder(channel: BatchedChannel, callActions: () => void): Promise<Reply | undefined>;
}

/**
 * Runs the consecutive actions of one client together. No code of the application runs between them, so they can share a commit.
 *
 * In the row `under-way` of `npm run bench -- rooms`, that gives about 8 times the actions per CPU second.
 */
export class ActionBatcher {
  readonly #room: BatchedRoom;
  /** `releaseFrames` is set if the session holds the client's further frames until the batch is done. */
  #running: { releaseFrames: (() => void) | undefined } | undefined = undefined;

  constructor(room: BatchedRoom) {
    this.#room = room;
  }

  /** Runs an action together with those that wait right behind it, and replies in their order. */
  async run(channel: BatchedChannel, first: Message): Promise<Crash | undefined> {
    const { pacer } = channel.session.mount;
    this.#running = { releaseFrames: undefined };

    // Even without a pause, the other messages of the same packet reach the mailbox meanwhile.
    await this.#room.waitForPushes();

    const results: Results = [];
    let crash: Crash | undefined;
    let answered: Promise<Reply | undefined> | undefined;

    const begin = (): void => {
      answered = this.#room.callInOrder(channel, () => {
        crash = this.#start(channel, first, results);
      });
    };
    if (pacer.isFree) pacer.count(begin);
    else await pacer.later(begin);

    for (const { call, result } of results) {
      try {
        channel.answer(call, await result);
      } catch (cause) {
        crash = { call, cause };
        break;
      }
    }

    const laterReply = await answered;
    if (laterReply !== undefined) refuseWaitingActions(channel, laterReply);

    const { releaseFrames } = this.#running;
    this.#running = undefined;
    if (releaseFrames !== undefined) {
      // Held actions must not commit ahead of those that have just failed.
      if (laterReply !== undefined) channel.mailbox.post(() => void channel.overflow());
      // By then the next batch has begun, and can hold the client back again.
      void pacer.later(releaseFrames);
    }
    return crash;
  }

  /** Unlike a handler, a batch ends within a known time. So a burst of actions can be slowed down instead of failing. */
  holdBackIfFull({ mailbox, session }: BatchedChannel): void {
    const isFull = mailbox.length >= session.mount.limits.inboxMax * HOLD_BACK_FROM_SHARE;
    if (isFull && this.#running !== undefined) this.#running.releaseFrames ??= session.holdFrames();
  }

  /** Adds the result of each push to `results`. Stops at the first push that throws, or when large payloads have used up the time. */
  #start(channel: BatchedChannel, first: Message, results: Results): Crash | undefined {
    const { mailbox } = channel;
    const { clock } = channel.session.mount;
    const untilMs = clock.monotonic() + SLICE_MS;
    let push: Message | undefined = first;

    while (push !== undefined) {
      this.#room.releasePush(push);

      const call = new Call(push);
      try {
        results.push({ call, result: channel.callInBatch(call, push) });
      } catch (cause) {
        return { call, cause };
      }

      const takesMore = mailbox.length > 0 && results.length < ACTIONS_MAX && clock.monotonic() < untilMs;
      push = takesMore ? mailbox.takeIf((item) => channel.isAction(item)) : undefined;
    }
    return undefined;
  }
}

function refuseWaitingActions(channel: BatchedChannel, reply: Reply): void {
  channel.mailbox.replaceWaiting((item) => (channel.isAction(item) ? channel.refusalOf(item, reply) : item));
}
