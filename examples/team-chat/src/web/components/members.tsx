import { type ReactNode, useEffect } from "react";
import type { Chat } from "../../shared.js";
import type { Inbox } from "../use-chats.js";
import { Form } from "./form.js";
import { formatTime } from "./time.js";

type Props = { inbox: Inbox; chat: Chat; user: string; online: string[]; reload(): void };

export function Members({ inbox, chat, user, online, reload }: Props): ReactNode {
  const { id: chatId, owner, members } = chat;

  // Whoever goes offline has a new "last seen" in the database.
  const away = members
    .map(({ name }) => name)
    .filter((name) => !online.includes(name))
    .join();
  useEffect(() => {
    if (away !== "") reload();
  }, [away, reload]);

  return (
    <aside aria-label="Members" tabIndex={-1}>
      {user === owner && (
        <Form onSubmit={({ name = "" }) => inbox.push("add_member", { chatId, name })}>
          <input name="name" aria-label="New member" placeholder="New member" required />
          <button type="submit">Add</button>
        </Form>
      )}
      <ul>
        {members.map(({ name, seenAtMs }) => (
          <li key={name}>
            <div>
              <b>{name}</b>
              {online.includes(name) ? (
                <small className="online">online</small>
              ) : (
                <small>last seen {formatTime(seenAtMs)}</small>
              )}
            </div>
            {user === owner && name !== owner && (
              <Form onSubmit={() => inbox.push("remove_member", { chatId, name })}>
                <button type="submit" aria-label={`Remove ${name}`}>
                  Remove
                </button>
              </Form>
            )}
          </li>
        ))}
      </ul>
    </aside>
  );
}
