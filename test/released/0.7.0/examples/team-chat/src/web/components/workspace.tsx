import { type ReactNode, useEffect, useState } from "react";
import { useChannel, useClient, useConnectionError, usePresence } from "simurgh/react";
import type { App } from "../../setup/server.js";
import { type Session, unreadMax } from "../../shared.js";
import { useChats } from "../use-chats.js";
import { useSending } from "../use-sending.js";
import { Composer } from "./composer.js";
import { Form } from "./form.js";
import { Members } from "./members.js";
import { Messages } from "./messages.js";

type Props = { session: Session; onSignOut(): void };

/** The list of chats, and the one that is open. */
export function Workspace({ session: { user, token }, onSignOut }: Props): ReactNode {
  const client = useClient<App>("/socket", { token: () => token });
  const inbox = useChannel(client, `inbox:${user}`);
  const online = usePresence(useChannel(client, "online")).map(({ key }) => key);
  const { chats, reload } = useChats(inbox);
  const sending = useSending(inbox);

  const [openId, setOpenId] = useState<string>();
  const chat = chats?.find(({ id }) => id === openId);

  const isRefused = useConnectionError(client)?.isRefused;
  useEffect(() => {
    if (isRefused) onSignOut();
  }, [isRefused, onSignOut]);

  async function createChat({ title = "" }: Record<string, string>): Promise<void> {
    const chatId = crypto.randomUUID();
    await inbox.push("create_chat", { chatId, title });
    setOpenId(chatId);
  }

  return (
    <div className={chat ? "workspace with-chat" : "workspace"}>
      <header>
        <h1>Team chat</h1>
        <p role="status">{inbox.status === "joined" ? user : "Connecting…"}</p>
        <button type="button" onClick={onSignOut}>
          Sign out
        </button>
      </header>

      <nav aria-label="Chats">
        {chats?.map(({ id, title, unread }) => (
          <button
            key={id}
            type="button"
            aria-current={id === openId}
            onClick={() => setOpenId(id)}
          >
            <span>{title}</span>
            {sending.unsent.some((one) => one.chatId === id && one.problem) && (
              <small>not sent</small>
            )}
            {unread > 0 && <b>{unread < unreadMax ? unread : `${unreadMax - 1}+`}</b>}
          </button>
        ))}
        <Form onSubmit={createChat}>
          <input
            name="title"
            aria-label="New chat"
            placeholder="New chat"
            required
            maxLength={60}
          />
          <button type="submit">Create</button>
        </Form>
      </nav>

      {chat ? (
        <main key={chat.id}>
          <header>
            <button type="button" onClick={() => setOpenId(undefined)}>
              Close
            </button>
            <h2>{chat.title}</h2>
          </header>
          <Members inbox={inbox} chat={chat} user={user} online={online} reload={reload} />
          <Messages inbox={inbox} chat={chat} user={user} sending={sending} />
          <Composer client={client} chatId={chat.id} user={user} sending={sending} />
        </main>
      ) : (
        <main>
          <p className="hint">Open a chat, or create one and add your team.</p>
        </main>
      )}
    </div>
  );
}
