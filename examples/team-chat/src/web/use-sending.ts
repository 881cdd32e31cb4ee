import { useState } from "react";
import { explain } from "./form.js";
import type { Inbox } from "./use-chats.js";

/** Until then, the client retries by itself after a reconnect. */
const sendTimeoutMs = 15_000;

/** A message that the server hasn't confirmed. It has a `problem` if sending has failed. */
export type Unsent = { chatId: string; id: string; body: string; problem?: string };

export type Sending = {
  unsent: Unsent[];
  /** To retry a message, pass it again. Its id keeps it from being stored twice. */
  send(message: Unsent): Promise<void>;
};

export function useSending(inbox: Inbox): Sending {
  const [unsent, setUnsent] = useState<Unsent[]>([]);

  async function send({ chatId, id, body }: Unsent): Promise<void> {
    const message = { chatId, id, body };
    const others = (list: Unsent[]) => list.filter((other) => other.id !== id);
    setUnsent((list) => [...others(list), message]);

    try {
      await inbox.push("send", message, { timeoutMs: sendTimeoutMs });
      setUnsent(others);
    } catch (cause) {
      const failed = { ...message, problem: explain(cause) };
      setUnsent((list) => list.map((other) => (other.id === id ? failed : other)));
    }
  }

  return { unsent, send };
}
