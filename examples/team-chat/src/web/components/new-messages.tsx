import { type ReactNode, useState } from "react";
import type { Message } from "../../shared.js";
import type { Scroll } from "../browser/use-scroll.js";

type Props = { messages: Message[]; user: string; scroll: Scroll };

/** Tells a reader who has scrolled back how many messages have arrived since then. */
export function NewMessages({ messages, user, scroll }: Props): ReactNode {
  const lastSeq = messages.at(-1)?.seq ?? 0;
  const [seenSeq, setSeenSeq] = useState(lastSeq);

  if (scroll.isAtEnd && seenSeq !== lastSeq) setSeenSeq(lastSeq);

  const { length: count } = messages.filter(
    ({ seq, author, body }) => seq > seenSeq && author !== user && body !== null,
  );
  if (count === 0) return null;

  function jump(): void {
    scroll.toEnd();
    scroll.listRef.current?.focus();
  }

  return (
    <button type="button" className="new-messages" onClick={jump}>
      {count} new {count === 1 ? "message" : "messages"} ↓
    </button>
  );
}
