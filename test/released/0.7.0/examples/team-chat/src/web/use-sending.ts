import { useEffect, useState } from "react";
import { useEvent } from "simurgh/react";
import type { Message } from "../shared.js";
import { explain } from "./explain.js";
import type { Inbox } from "./use-chats.js";

/** Until then, the client retries by itself after a reconnect. */
const sendTimeoutMs = 15_000;

/** A message that the server hasn't confirmed. It has a `problem` if sending has failed. */
export type Unsent = { chatId: string; id: string; body: string; problem?: string };

export type Sending = {
  unsent: Unsent[];
  /** To retry a message, pass it again. Its id keeps it from being stored twice. */
  send(message: Unsent): Promise<void>;
  /** Removes a message from `unsent`. */
  forget(id: string): void;
};

export function useSending(inbox: Inbox): Sending {
  const [unsent, setUnsent] = useState<Unsent[]>([]);

  const forget = (id: string) => setUnsent((list) => list.filter((other) => other.id !== id));

  // A message can be stored although its reply was lost, even after its chat is closed.
  useEvent(inbox, "message", ({ id }) => forget(id));

  async function send({ chatId, id, body }: Unsent): Promise<void> {
    const message = { chatId, id, body };
    forget(id);
    setUnsent((list) => [...list, message]);

    try {
      await inbox.push("send", message, { timeoutMs: sendTimeoutMs });
      forget(id);
    } catch (cause) {
      const failed = { ...message, problem: explain(cause) };
      setUnsent((list) => list.map((other) => (other.id === id ? failed : other)));
    }
  }

  return { unsent, send, forget };
}

/** A chat's unsent messages. After a long outage, only `stored` shows that one has arrived. */
export function useUnsent(
  sending: Sending,
  chatId: string,
  stored: Message[] = [],
): Unsent[] {
  const isStored = ({ id }: Unsent) => stored.some((message) => message.id === id);
  useEffect(() => {
    for (const { id } of sending.unsent.filter(isStored)) sending.forget(id);
  });

  return sending.unsent.filter((one) => one.chatId === chatId && !isStored(one));
}
