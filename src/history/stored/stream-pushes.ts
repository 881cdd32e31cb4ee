import { plainReasonOf, reasonOf } from "../../shared/connect-error.js";
import { SimurghError } from "../../shared/errors.js";
import type { Position } from "../position.js";
import type { Confirmation, StreamLink } from "./stream-link.js";

interface Push {
  readonly data: Buffer;
  readonly deadlineMs: number;
  readonly answered: Promise<boolean>;
  readonly answer: (outcome: boolean | Error) => void;
  /** The link that it was sent with. */
  link: StreamLink | undefined;
  /** From that link. */
  confirmation: Confirmation | undefined;
}

/** What the pushes need from their stream. */
interface PushTarget {
  readonly topic: string;
  readonly server: string;
  append(link: StreamLink, id: string, data: Buffer): Promise<Confirmation>;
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

  /** Resolves like `StreamCopy.append`. The message is sent at once if earlier ones took the `current` link. */
  add(id: string, data: Buffer, deadlineMs: number, current: StreamLink | undefined): Promise<boolean> {
    const known = this.#pushes.get(id);
    if (known !== undefined) return known.answered.then(() => false);

    let answer: Push["answer"] = () => {};
    const answered = new Promise<boolean>((resolve, reject) => {
      answer = (outcome) => (typeof outcome === "boolean" ? resolve(outcome) : reject(outcome));
    });
    const push: Push = { data, deadlineMs, answered, answer, link: undefined, confirmation: undefined };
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
    for (const [id, { confirmation, answer }] of this.#pushes) {
      if (confirmation === undefined || !this.#target.isDelivered(confirmation.position)) return;

      this.#pushes.delete(id);
      answer(confirmation.isNew);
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
    push.confirmation = undefined;

    try {
      const confirmation = await this.#target.append(link, id, push.data);
      if (push.link === link) push.confirmation = confirmation;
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
