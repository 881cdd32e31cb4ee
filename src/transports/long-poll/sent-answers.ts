import type { PolledMessage } from "../../channels/protocol/extensions.js";
import { NO_MESSAGES, type PollAnswer } from "./poll-answer.js";

/**
 * How often a client is offered a numbered token before it counts as one that keeps its first token. An offer can get lost like any
 * other answer, and proxies retry a request up to about three times.
 */
const OFFERS_MAX = 8;

/**
 * The answers with messages of one session. A proxy retries a poll whose answer it has lost, so each answer is kept until the token of
 * a later poll shows that the client has received it.
 */
export class SentAnswers {
  #count = 0;
  #unconfirmed: PollAnswer | undefined = undefined;
  /** Whether the client has ever sent a token with a number. */
  #followsTokens = false;
  #offers = 0;

  /** Gives the next messages their number. */
  add(messages: readonly PolledMessage[]): PollAnswer {
    this.#count++;
    this.#unconfirmed = { status: 200, messages, number: this.#count };
    return this.#unconfirmed;
  }

  /**
   * Handles the number in the token of a poll. Returns the answer to this poll if the client may lack the last answer, and undefined
   * if it is ready for new messages.
   */
  confirm(received: number | undefined): PollAnswer | undefined {
    if (received === undefined) return this.#confirmWithoutNumber();
    this.#followsTokens = true;

    if (received >= this.#count) {
      this.#unconfirmed = undefined;
      return undefined;
    }

    // If all is confirmed, this poll was held up on its way. It must not replace the poll that the client waits for.
    return this.#unconfirmed ?? { ...NO_MESSAGES, number: this.#count };
  }

  /**
   * The first token has no number. If it comes again, either the first answer was lost, or the client never changes its token, which
   * works with Phoenix. An empty answer with a numbered token tells them apart: only the former client polls again with that token.
   */
  #confirmWithoutNumber(): PollAnswer | undefined {
    if (this.#unconfirmed === undefined) return undefined;

    const keepsFirstToken = !this.#followsTokens && this.#offers >= OFFERS_MAX;
    if (keepsFirstToken) {
      this.#unconfirmed = undefined;
      return undefined;
    }

    this.#offers++;
    return { ...NO_MESSAGES, number: this.#count - 1 };
  }

  /** Frees the memory of the last answer. */
  clear(): void {
    this.#unconfirmed = undefined;
  }
}
