import { type ReactNode, useEffect, useState } from "react";
import { useChannel, useClient, useConnectionError, usePresence } from "simurgh/react";
import type { App } from "../../setup/server.js";
import type { Session } from "../../shared.js";
import { openChat, useOpenChatId } from "../address.js";
import { useHasUnsaved, usePrefix } from "../storage.js";
import { useChats } from "../use-chats.js";
import { useSending } from "../use-sending.js";
import { ChatList } from "./chat-list.js";
import { ChatView } from "./chat-view.js";
import { MissingChat } from "./missing-chat.js";
import { NewChat } from "./new-chat.js";

/** How long a form waits for the server before it reports a problem. */
const timeoutMs = 15_000;

type Props = { session: Session; onSignOut(): void; onRefused(session: Session): void };

/** The list of chats, and the one that is open. */
export function Workspace({ session, onSignOut, onRefused }: Props): ReactNode {
  const { user, token } = session;
  const client = useClient<App>("/socket", { token: () => token });
  const inbox = useChannel(client, `inbox:${user}`, {}, { timeoutMs });
  const online = usePresence(useChannel(client, "online")).map(({ key }) => key);
  const { chats, reload } = useChats(inbox);
  const sending = useSending(inbox);
  const hasUnsaved = useHasUnsaved(usePrefix());

  const isRefused = useConnectionError(client)?.isRefused;
  useEffect(() => {
    if (isRefused) onRefused(session);
  }, [isRefused, onRefused, session]);

  const openId = useOpenChatId();
  const chat = chats?.find(({ id }) => id === openId);

  // A new chat opens before the list has it.
  const [createdId, setCreatedId] = useState<string>();
  function onCreated(chatId: string): void {
    setCreatedId(chatId);
    openChat(chatId);
  }

  function content(): ReactNode {
    if (chat) {
      const props = { client, inbox, chat, user, sending, online, reload };
      return <ChatView key={chat.id} {...props} />;
    }
    if (openId === undefined)
      return <p className="hint">Open a chat, or create one and add your team.</p>;

    const isLoading = !chats || openId === createdId;
    return (
      <MissingChat key={openId} chatId={openId} sending={sending} isLoading={isLoading} />
    );
  }

  return (
    <div className={openId ? "workspace with-chat" : "workspace"}>
      <header>
        <h1>Team chat</h1>
        <p role="status">{inbox.status === "joined" ? user : "Connecting…"}</p>
        <button type="button" onClick={onSignOut}>
          Sign out
        </button>
        {hasUnsaved && (
          <p role="alert">
            This browser's storage is full or blocked. Keep this tab open until your text is
            sent.
          </p>
        )}
      </header>

      <nav aria-label="Chats" tabIndex={-1}>
        <NewChat inbox={inbox} onCreated={onCreated} />
        {chats && <ChatList chats={chats} openId={openId} sending={sending} />}
      </nav>

      <main tabIndex={-1}>{content()}</main>
    </div>
  );
}
