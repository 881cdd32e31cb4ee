import { useEffect, useEffectEvent, useState } from "react";
import { useEvent } from "simurgh/react";
import { explain, isRefusal } from "./explain.js";
import type { Inbox } from "./use-chats.js";
import { type Unsent, type UnsentList, useUnsent } from "./use-unsent.js";

const retryMs = 1_000;

export type Sending = UnsentList & {
  /** Whether the messages are waiting for the connection or the server to come back. */
  isStalled: boolean;
  /** Why the server has refused a message, by its id. It's skipped until `retry`. */
  refusals: Record<string, string>;
  retry(id: string): void;
};

/**
 * Sends the user's unsent messages one at a time, so none overtakes another. Several tabs may
 * send the same message, because its id keeps it from being stored twice.
 */
export function useSending(inbox: Inbox, user: string): Sending {
  const unsent = useUnsent(user);
  const [refusals, setRefusals] = useState<Record<string, string>>({});
  const [failedId, setFailedId] = useState<string>();

  const isJoined = inbox.status === "joined";
  const next = unsent.messages.find(({ id }) => !(id in refusals));
  const nextId = isJoined ? next?.id : undefined;

  // A message can be stored although its reply was lost.
  useEvent(inbox, "message", ({ id }) => unsent.remove(id));

  async function send(message: Unsent, signal: AbortSignal): Promise<void> {
    const { chatId, id, body } = message;

    try {
      await inbox.push("send", { chatId, id, body }, { signal });
      unsent.remove(id);
    } catch (cause) {
      if (signal.aborted) return;
      if (isRefusal(cause)) return setRefusals((all) => ({ ...all, [id]: explain(cause) }));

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
    refusals,
    retry: (id) => setRefusals(({ [id]: _retried, ...others }) => others),
  };
}
