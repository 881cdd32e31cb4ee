import { type ReactNode, useEffect, useRef, useState } from "react";
import { bodyLengthMax, type Chat, type Message } from "../../shared.js";
import type { Inbox } from "../use-chats.js";
import { useMarkRead } from "../use-mark-read.js";
import { useMessages } from "../use-messages.js";
import { type Sending, type Unsent, useUnsent } from "../use-sending.js";
import { Form } from "./form.js";
import { formatTime } from "./time.js";

type Props = { inbox: Inbox; chat: Chat; user: string; sending: Sending };

export function Messages({ inbox, chat, user, sending }: Props): ReactNode {
  const { messages, hasOlder, showOlder } = useMessages(inbox, chat);

  // The list is a reversed column, so `scrollTop` is 0 at its end, and negative above.
  const list = useRef<HTMLDivElement>(null);
  const [isAtEnd, setIsAtEnd] = useState(true);
  useMarkRead(inbox, chat, isAtEnd ? (messages?.at(-1)?.seq ?? 0) : 0);

  const unsent = useUnsent(sending, chat.id, messages);
  const lastUnsentId = unsent.at(-1)?.id;
  useEffect(() => {
    if (lastUnsentId) list.current?.scrollTo({ top: 0 });
  }, [lastUnsentId]);

  return (
    <div
      ref={list}
      className="messages"
      role="log"
      aria-label="Messages"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
      tabIndex={0}
      onScroll={({ currentTarget }) => setIsAtEnd(currentTarget.scrollTop > -2)}
    >
      <div>
        {!messages && <p className="hint">Loading…</p>}
        {hasOlder && (
          <button type="button" onClick={showOlder}>
            Show older messages
          </button>
        )}
        {messages?.map((message) => (
          <StoredMessage key={message.id} inbox={inbox} message={message} user={user} />
        ))}
        {unsent.map((message) => (
          <UnsentMessage key={message.id} message={message} sending={sending} />
        ))}
      </div>
    </div>
  );
}

type StoredProps = { inbox: Inbox; message: Message; user: string };

function StoredMessage({ inbox, message, user }: StoredProps): ReactNode {
  const { chatId, id, author, body } = message;
  const [isEditing, setIsEditing] = useState(false);
  const isOwn = author === user;

  async function change(body: string | null): Promise<void> {
    await inbox.push("edit", { chatId, id, body });
    setIsEditing(false);
  }

  if (body === null) return null;

  return (
    <article className={isOwn ? "own" : undefined}>
      {!isOwn && <b>{author}</b>}
      {isEditing ? (
        <Form onSubmit={({ body = "" }) => change(body)}>
          <input
            name="body"
            aria-label="New text"
            defaultValue={body}
            required
            maxLength={bodyLengthMax}
          />
          <button type="submit">Save</button>
        </Form>
      ) : (
        <p>{body}</p>
      )}
      <footer>
        {isOwn && "Sent "}
        {formatTime(message.sentAtMs)}
        {message.version > message.seq && " (edited)"}
        {isOwn && (
          <Form onSubmit={() => change(null)}>
            <button type="button" onClick={() => setIsEditing(!isEditing)}>
              {isEditing ? "Cancel" : "Edit"}
            </button>
            <button type="submit">Delete</button>
          </Form>
        )}
      </footer>
    </article>
  );
}

function UnsentMessage({
  message,
  sending,
}: {
  message: Unsent;
  sending: Sending;
}): ReactNode {
  return (
    <article className="own unsent">
      <p>{message.body}</p>
      {message.problem ? (
        <footer>
          <span role="alert">Failed. {message.problem}</span>
          <button type="button" onClick={() => sending.send(message)}>
            Retry
          </button>
          <button type="button" onClick={() => sending.forget(message.id)}>
            Discard
          </button>
        </footer>
      ) : (
        <footer>Sending…</footer>
      )}
    </article>
  );
}
