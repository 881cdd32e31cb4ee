import { plainReasonOf, reasonOf } from "../../shared/connect-error.js";
import { SimurghError } from "../../shared/errors.js";
import type { Position } from "../position.js";
import type { StreamLink } from "./stream-link.js";

interface Push {
  readonly data: Buffer;
  readonly deadlineMs: number;
  readonly answered: Promise<void>;
  readonly answer: (error?: Error) => void;
  /** The link that it was sent with. */
  link: StreamLink | undefined;
  /** That link has confirmed that the stream has the message, at this position or before it. */
  confirmedAt: Position | undefined;
}

/** What the pushes need from their stream. */
interface PushTarget {
  readonly topic: string;
  readonly server: string;
  append(link: StreamLink, id: string, data: Buffer): Promise<Position>;
  /** Whether the subscribers of this node have the stream up to a position. */
  isDelivered(position: Position): boolean;
}

/** The messages that this node appends to one stream, until they are answered. They keep their order when the link changes. */
export class StreamPushes {
  readonly #target: PushTarget;
  /** By id, in order. */
  readonly #pushes = new Map<string, Push>();
  /** The link that all pushes were sent with. Undefined while they are held. */
  #link: StreamLink | undefined;

  constructor(target: PushTarget) {
    this.#target = target;
  }

  get isEmpty(): boolean {
    return this.#pushes.size === 0;
  }

  /** Resolves when the server has the message, and it was delivered here. It is sent at once if earlier ones took the `current` link. */
  add(id: string, data: Buffer, deadlineMs: number, current: StreamLink | undefined): Promise<void> {
    const known = this.#pushes.get(id);
    if (known !== undefined) return known.answered;

    let answer = (_error?: Error): void => {};
    const answered = new Promise<void>((resolve, reject) => {
      answer = (error) => (error === undefined ? resolve() : reject(error));
    });
    const push: Push = { data, deadlineMs, answered, answer, link: undefined, confirmedAt: undefined };
    this.#pushes.set(id, push);

    if (current !== undefined && current === this.#link) void this.#send(current, id, push);
    return answered;
  }

  /** New pushes wait until `sendAll`. */
  hold(): void {
    this.#link = undefined;
  }

  /** Sends the pushes that were held, and retries those that another link has left without an answer. */
  sendAll(link: StreamLink | undefined): void {
    if (link === undefined || link === this.#link) return;

    this.#link = link;
    for (const [id, push] of this.#pushes) if (push.link !== link) void this.#send(link, id, push);
  }

  /** Resolves the pushes that the server has, if they were delivered here. Replies arrive in the order of the pushes. */
  answerDelivered(): void {
    for (const [id, { confirmedAt, answer }] of this.#pushes) {
      if (confirmedAt === undefined || !this.#target.isDelivered(confirmedAt)) return;

      this.#pushes.delete(id);
      answer();
    }
  }

  /** If one push is overdue, all fail. Otherwise a later push of a client could go before one that the client retries. */
  expire(nowMs: number): void {
    const [oldest] = this.#pushes.values();
    if (oldest !== undefined && oldest.deadlineMs <= nowMs) this.failAll();
  }

  /** Rejects all pushes. The server may have them. */
  failAll(): void {
    const error = new SimurghError(
      "history_timeout",
      `${this.#target.server} did not confirm a message on ${this.#target.topic}`,
    );
    for (const { answer } of this.#pushes.values()) answer(error);
    this.#pushes.clear();
  }

  async #send(link: StreamLink, id: string, push: Push): Promise<void> {
    push.link = link;
    push.confirmedAt = undefined;

    try {
      const position = await this.#target.append(link, id, push.data);
      if (push.link === link) push.confirmedAt = position;
    } catch (error) {
      if (!link.isRefusal(error)) {
        link.lose(reasonOf(error));
        return;
      }

      this.#pushes.delete(id);
      push.answer(
        new SimurghError(
          "history_refused",
          `${this.#target.server} refused a message: ${plainReasonOf(error)}`,
        ),
      );
    }

    this.answerDelivered();
  }
}
