import { useEffect, useEffectEvent, useRef, useState } from "react";
import { useEvent } from "simurgh/react";
import { explain, isCrash, isRefusal } from "./explain.js";
import type { Inbox } from "./use-chats.js";
import { type Unsent, type UnsentList, useUnsent } from "./use-unsent.js";

const retryMs = 1_000;
/** After this many crashes, a message has failed, and no longer holds up the later ones. */
const crashesMax = 3;

export type Sending = UnsentList & {
  /** Whether the messages are waiting for the connection or the server to come back. */
  isStalled: boolean;
};

/**
 * Sends the user's unsent messages one at a time, so none overtakes another. Several tabs may
 * send the same message, because its id keeps it from being stored twice.
 */
export function useSending(inbox: Inbox): Sending {
  const unsent = useUnsent();
  const [failedId, setFailedId] = useState<string>();
  const crashes = useRef({ id: "", count: 0 });

  const isJoined = inbox.status === "joined";
  const next = unsent.messages.find(({ id }) => !unsent.refusals.has(id));
  const nextId = isJoined ? next?.id : undefined;

  // A message can be stored although its reply was lost.
  useEvent(inbox, "message", ({ id }) => unsent.remove(id));

  function countCrash(id: string): void {
    const count = crashes.current.id === id ? crashes.current.count + 1 : 1;
    crashes.current = { id, count: count % crashesMax };
    if (count === crashesMax) unsent.refuse(id, "The server failed to process this message.");
  }

  async function send(message: Unsent, signal: AbortSignal): Promise<void> {
    const { chatId, id, body } = message;

    try {
      await inbox.push("send", { chatId, id, body }, { signal });
      unsent.remove(id);
    } catch (cause) {
      if (signal.aborted) return;
      if (isRefusal(cause)) return unsent.refuse(id, explain(cause));
      // A crash ends the channel, and the rejoin starts the next attempt.
      if (isCrash(cause)) return countCrash(id);

      console.warn("will retry:", cause);
      setFailedId(id);
      setTimeout(() => signal.aborted || send(message, signal), retryMs);
    }
  }
  const sendNext = useEffectEvent((signal: AbortSignal) => next && send(next, signal));

  // An attempt ends if its message is discarded, the connection is lost or the user signs out.
  useEffect(() => {
    if (nextId === undefined) return;

    const attempt = new AbortController();
    sendNext(attempt.signal);
    return () => attempt.abort();
  }, [nextId]);

  return {
    ...unsent,
    isStalled: next !== undefined && (!isJoined || next.id === failedId),
  };
}
