import type { Frame, FrameBatch } from "../../channels/frame.js";
import { LINE_NUMBER, type PolledMessage } from "../../channels/protocol/extensions.js";
import type { Session } from "../../channels/session.js";
import type { BufferTally, ClosedBy, Sink } from "../../channels/transport.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { openSession } from "../../sockets/connect.js";
import type { AcceptedConnect } from "../../sockets/connect-decision.js";
import type { Mount } from "../../sockets/mount.js";
import { ENDED, HANDLED, NO_MESSAGES, type PollAnswer, REVOKED, TOO_LATE } from "./poll-answer.js";
import { messageOf } from "./post-body.js";
import { SentAnswers } from "./sent-answers.js";

/** Maximum size of the messages in one answer, which may pass through another node. A larger message is sent alone. */
const ANSWER_BYTES_MAX = 262_144;

/** A session ends if it was not polled for this many windows, as in Phoenix. */
const ABANDONED_AFTER_WINDOWS = 1.5;

const BINARY_FIX = "use simurgh/client, or phoenix.js 1.8.17 or newer with longpoll: { binary: true }";

interface PollSettings {
  readonly windowMs: number;
  /** Whether the client can read binary messages. */
  readonly binary: boolean;
}

/**
 * The connection of a long-poll client. Messages wait here until the next poll. Further messages wait in the writer of the session,
 * which limits them.
 */
export class PollSession implements Sink {
  /** Polls show whether the client is active. */
  readonly bytesReceived = 0;
  /** Messages always arrive complete. */
  readonly incompleteBytes = 0;
  /** A post is answered when its messages have been handled. */
  readonly hasBackpressure = true;
  readonly dropsBinary: boolean;
  ended = false;

  readonly #mount: Mount;
  readonly #windowMs: number;
  readonly #onEnd: (lastAnswer: PollAnswer) => void;
  readonly #session: Session;
  readonly #sent = new SentAnswers();
  #queue: readonly Frame[] = [];
  /** Answers the poll that waits for messages. */
  #answerPoll: ((answer: PollAnswer) => void) | undefined = undefined;
  /** When the last poll began or ended. */
  #polledAtMs: number;
  /** The highest line number that has been handled. */
  #postedNumber = 0;
  #lastAnswer = ENDED;

  constructor(
    mount: Mount,
    accepted: AcceptedConnect,
    { windowMs, binary }: PollSettings,
    onEnd: (lastAnswer: PollAnswer) => void,
  ) {
    this.dropsBinary = !binary;
    this.#mount = mount;
    this.#windowMs = windowMs;
    this.#onEnd = onEnd;
    this.#polledAtMs = mount.clock.monotonic();
    this.#session = openSession(mount, accepted, this);
  }

  /**
   * Returns messages, if necessary after waiting for them until the window is over. `received` is the number of the last answer that
   * the client has.
   *
   * A second poll replaces the first, which then gets no messages. The first one still waits for the end of its window, because a client
   * with two polls would otherwise repeat them in a fast loop.
   */
  async poll(received: number | undefined, clientGone: AbortSignal): Promise<PollAnswer> {
    if (clientGone.aborted) return NO_MESSAGES;
    this.#polledAtMs = this.#mount.clock.monotonic();

    const repeated = this.#sent.confirm(received);
    if (repeated !== undefined) return repeated;

    this.#releasePoll();
    // Moves messages from the writer to this queue, and may end the session.
    this.#session.onDrain();
    if (this.ended) return this.#lastAnswer;

    return this.#queue.length > 0 ? this.#nextAnswer() : this.#waitForMessages(clientGone);
  }

  /** Handles messages in order. Waits for joins and large messages, which may take one window each. */
  async post(messages: readonly (string | Uint8Array)[]): Promise<PollAnswer> {
    for (const posted of messages) {
      const message = typeof posted === "string" ? this.#unlessRepeated(posted) : posted;
      if (typeof message === "string") this.#session.onText(message, Buffer.byteLength(message));
      else if (message !== undefined) this.#session.onBinary(message);
    }

    // A client may post again without waiting for the answer.
    this.#mount.guards.buffers.addAndEnforce(messages.reduce((sum, { length }) => sum + length, 0));

    while (this.#session.handling !== undefined) {
      const isAnswered = await settlesWithin(this.#mount.clock, this.#windowMs, this.#session.handling);
      if (!isAnswered) return TOO_LATE;
    }

    return this.ended ? this.#lastAnswer : HANDLED;
  }

  /** Removes the number of a line. Undefined if that number has been handled. */
  #unlessRepeated(line: string): string | Uint8Array | undefined {
    const [prefix, digits] = LINE_NUMBER.exec(line) ?? [];
    if (prefix === undefined) return line;
    if (Number(digits) <= this.#postedNumber) return undefined;

    this.#postedNumber = Number(digits);
    return messageOf(line.slice(prefix.length));
  }

  endIfAbandoned(): void {
    if (this.#answerPoll !== undefined) return;

    const unpolledMs = this.#mount.clock.monotonic() - this.#polledAtMs;
    if (unpolledMs > ABANDONED_AFTER_WINDOWS * this.#windowMs) this.end("client", "no more polls");
  }

  get queuedBytes(): number {
    return this.#queue.reduce((sum, { byteLength }) => sum + byteLength, 0);
  }

  countQueue(tally: BufferTally): void {
    for (const frame of this.#queue) tally.addFrame(frame);
  }

  write(frame: Frame): boolean {
    return this.#enqueue([frame]);
  }

  writeAll({ frames }: FrameBatch): boolean {
    return this.#enqueue(frames);
  }

  close(code: number): void {
    if (code === REVOKED.code) this.#lastAnswer = REVOKED;
    this.terminate();
  }

  terminate(): void {
    this.end("server", "");
  }

  /** `by` and `reason` are for the log and the metrics. The client learns neither. */
  end(by: ClosedBy, reason: string): void {
    if (this.ended) return;
    this.ended = true;

    this.#queue = [];
    this.#sent.clear();
    this.#releasePoll()?.(this.#lastAnswer);
    this.#onEnd(this.#lastAnswer);

    // Asynchronous, because the session may have called this.
    queueMicrotask(() => this.#session.onClose(undefined, reason, by));
  }

  ping(): void {}

  /** The rate limits also apply to messages that wait for a join. A refused post would be lost. */
  pause(): void {}

  resume(): void {}

  /** Returns whether the writer may continue. After a message it has to wait for the next poll. */
  #enqueue(frames: readonly Frame[]): boolean {
    const readable = this.dropsBinary ? frames.filter(({ binary }) => binary === undefined) : frames;
    if (readable.length < frames.length) {
      const { counters, logger, path } = this.#mount;
      counters.undeliverable_total += frames.length - readable.length;
      logger.warn("binary message dropped over long poll", { path, fix: BINARY_FIX });
    }

    this.#queue = this.#queue.concat(readable);
    if (this.#queue.length === 0) return true;

    if (this.#answerPoll !== undefined) this.#releasePoll()?.(this.#nextAnswer());
    return false;
  }

  #waitForMessages(clientGone: AbortSignal): Promise<PollAnswer> {
    const { clock, counters } = this.#mount;

    return new Promise((resolve) => {
      const answerPoll = (answer: PollAnswer): void => {
        cancelWindow();
        clientGone.removeEventListener("abort", giveUp);
        counters.polls_waiting--;
        resolve(answer);
      };

      const giveUp = (): void => {
        const isReplaced = this.#answerPoll !== answerPoll;
        if (!isReplaced) this.#releasePoll();
        answerPoll(NO_MESSAGES);
      };

      const cancelWindow = clock.after(this.#windowMs, giveUp);
      clientGone.addEventListener("abort", giveUp, { once: true });
      counters.polls_waiting++;
      this.#answerPoll = answerPoll;
    });
  }

  /** From here on no poll waits for messages. Returns the function that answers the one that did. */
  #releasePoll(): ((answer: PollAnswer) => void) | undefined {
    const answerPoll = this.#answerPoll;
    this.#answerPoll = undefined;
    this.#polledAtMs = this.#mount.clock.monotonic();
    return answerPoll;
  }

  /** Takes as many messages from the queue as fit into an answer. */
  #nextAnswer(): PollAnswer {
    const messages: PolledMessage[] = [];
    let bytes = 0;
    for (const { text = "", binary, byteLength } of this.#queue) {
      bytes += binary ? (byteLength * 4) / 3 : byteLength;
      if (bytes > ANSWER_BYTES_MAX && messages.length > 0) break;
      messages.push(binary ? { binary: Buffer.from(binary).toString("base64") } : text);
    }

    this.#queue = this.#queue.slice(messages.length);
    return this.#sent.add(messages);
  }
}
