import { closeCodes } from "../../channels/protocol/close-codes.js";
import type { PolledMessage } from "../../channels/protocol/extensions.js";

/** The answer of a session to a poll or to a posted message. Nodes of different releases send it to each other. */
export interface PollAnswer {
  readonly status: 200 | 204 | 404 | 408 | 410 | 413;
  readonly messages?: readonly PolledMessage[];
  /** For the client's next token. The answers with messages of a session are numbered from 1. */
  readonly number?: number;
  /** The code that a WebSocket would be closed with, if the client must know it. */
  readonly code?: number;
}

/** The post was handled. An answer with messages has the same status. */
export const HANDLED: PollAnswer = { status: 200 };

/** No message came within the window. */
export const NO_MESSAGES: PollAnswer = { status: 204 };

/** There is no such session, or its node cannot be reached. */
export const NO_SESSION: PollAnswer = { status: 404 };

/** The post was not handled within the window. */
export const TOO_LATE: PollAnswer = { status: 408 };

/** The session has ended during the request. */
export const ENDED: PollAnswer = { status: 410 };

/** The same, because its token is revoked. The page then clears what it shows. */
export const REVOKED: PollAnswer = { ...ENDED, code: closeCodes.tokenRevoked };

/** The PubSub engine cannot carry the message to the node of the session. */
export const TOO_LARGE: PollAnswer = { status: 413 };
