import { formatPosition, type Position, parsePosition } from "../position.js";
import type { KeptMessage } from "../store.js";
import type { MessageLog } from "./message-log.js";

/** A position, a number of latest messages, or undefined for a client that starts with the next message. */
export type Since = Position | number | undefined;

const unknown: Position = { epoch: "", offset: 0 };

/** Reads what a client sent as `since`. */
export function parseSince(since: string | undefined): Since {
  if (since === undefined) return undefined;
  if (/^-\d+$/.test(since)) return -Number(since);
  // The application can have a param of its own with this name.
  return parsePosition(since) ?? unknown;
}

/** What a client gets when it joins with the last position that it saw. */
export interface Resumed {
  /** False: messages that the client missed cannot be sent any more, or its position is unknown. It has to begin anew. */
  readonly recovered: boolean;
  /** What the client missed and can be sent, oldest first, each with the position that the client has after it. */
  readonly messages: readonly (KeptMessage & { readonly position: string })[];
  /** The position before the first of `messages`; without any, the newest. */
  readonly position: string;
}

/** What a log has after a position. `since`: as the client sent it. */
export function readLog(log: MessageLog | undefined, since: string | undefined): Resumed {
  if (log === undefined) return { recovered: false, messages: [], position: "" };

  const from = parseSince(since);
  const at = typeof from === "object" ? from : log.before(from ?? 0);
  const recovered = log.canReplay(at);

  // If the position is not in the log, the whole log was sent after it. A malformed position counts as none.
  const start = recovered ? at : log.before(at === unknown ? 0 : Number.POSITIVE_INFINITY);
  const messages = log.after(start.offset).flatMap(({ epoch, id, data }, index) => {
    const position = formatPosition({ epoch, offset: start.offset + index + 1 });
    return data === undefined ? [] : [{ id, data, position }];
  });
  return { recovered, messages, position: formatPosition(start) };
}
