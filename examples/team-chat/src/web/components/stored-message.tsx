import { type ReactNode, useState } from "react";
import { bodyLengthMax, type Message } from "../../shared.js";
import type { Inbox } from "../use-chats.js";
import { focusOnMount } from "./focus.js";
import { Form } from "./form.js";
import { Row } from "./message-list.js";
import { formatTime } from "./time.js";

type Props = { inbox: Inbox; message: Message; user: string };

export function StoredMessage({ inbox, message, user }: Props): ReactNode {
  const { chatId, id, author, body } = message;
  const [isEditing, setIsEditing] = useState(false);
  const isOwn = author === user;
  const stopEditing = () => setIsEditing(false);
  const change = (body: string | null) => inbox.push("edit", { chatId, id, body });

  if (body === null) return null;

  // The editor has no Delete button, so no stray key can reach it.
  const editor = (
    <Form
      onSubmit={({ body = "" }) => change(body)}
      onDone={stopEditing}
      onEscape={stopEditing}
    >
      <input
        ref={focusOnMount}
        name="body"
        aria-label="New text"
        autoComplete="off"
        defaultValue={body}
        required
        maxLength={bodyLengthMax}
      />
      <button type="submit">Save</button>
      <button type="button" onClick={stopEditing}>
        Cancel
      </button>
    </Form>
  );

  const content = (tabIndex: number) => (
    <>
      {!isOwn && <b>{author}</b>}
      <p>{body}</p>
      <footer>
        {isOwn && "Sent "}
        {formatTime(message.sentAtMs)}
        {message.version > message.seq && " (edited)"}
        {isOwn && (
          <Form onSubmit={() => change(null)}>
            <button type="button" tabIndex={tabIndex} onClick={() => setIsEditing(true)}>
              Edit
            </button>
            <button type="submit" tabIndex={tabIndex}>
              Delete
            </button>
          </Form>
        )}
      </footer>
    </>
  );

  return (
    <Row className={isOwn ? "own" : undefined}>
      {(tabIndex) => (isEditing ? editor : content(tabIndex))}
    </Row>
  );
}
