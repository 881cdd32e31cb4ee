import { type ReactNode, useState } from "react";
import type { Client } from "simurgh/client";
import type { App } from "../../setup/server.js";
import type { Chat } from "../../shared.js";
import { useIsNarrow } from "../browser/use-is-narrow.js";
import { useScroll } from "../browser/use-scroll.js";
import type { Inbox } from "../use-chats.js";
import { useMarkRead } from "../use-mark-read.js";
import { useMessages } from "../use-messages.js";
import type { Sending } from "../use-sending.js";
import { ChatHeader } from "./chat-header.js";
import { Composer } from "./composer.js";
import { Members } from "./members.js";
import { MessageList } from "./message-list.js";
import { NewMessages } from "./new-messages.js";
import { StoredMessage } from "./stored-message.js";
import { UnsentMessages } from "./unsent-messages.js";

type Props = {
  client: Client<App>;
  inbox: Inbox;
  chat: Chat;
  user: string;
  sending: Sending;
  online: string[];
  reload(): void;
};

/** The open chat. */
export function ChatView(props: Props): ReactNode {
  const { client, inbox, chat, user, sending, online, reload } = props;
  const { messages, hasOlder, showOlder } = useMessages(inbox, chat);
  const scroll = useScroll();

  // A phone shows the members instead of the messages. A wide window always shows both.
  const [showsMembers, setShowsMembers] = useState(false);
  const isCovered = useIsNarrow() && showsMembers;
  useMarkRead(inbox, chat, scroll.isAtEnd && !isCovered ? (messages?.at(-1)?.seq ?? 0) : 0);

  // A page can bring a message before the reply to its push does.
  const storedIds = new Set(messages?.map(({ id }) => id));
  const unsent = sending.messages.filter(
    ({ chatId, id }) => chatId === chat.id && !storedIds.has(id),
  );

  function send(body: string): void {
    sending.add(chat.id, body);
    scroll.toEnd();
  }

  return (
    <div className={showsMembers ? "chat with-members" : "chat"}>
      <ChatHeader title={chat.title}>
        <button
          type="button"
          className="phone-only"
          aria-expanded={showsMembers}
          onClick={() => setShowsMembers(!showsMembers)}
        >
          {showsMembers ? "Back to chat" : "Members"}
        </button>
      </ChatHeader>

      <MessageList ref={scroll.listRef}>
        {!messages && <p className="hint">Loading…</p>}
        {hasOlder && (
          <button type="button" onClick={showOlder}>
            Show older messages
          </button>
        )}
        {messages?.map((message) => (
          <StoredMessage key={message.id} inbox={inbox} message={message} user={user} />
        ))}
        <UnsentMessages messages={unsent} sending={sending} />
      </MessageList>
      <NewMessages messages={messages ?? []} user={user} scroll={scroll} />

      <Composer client={client} chatId={chat.id} user={user} onSend={send} />
      <Members inbox={inbox} chat={chat} user={user} online={online} reload={reload} />
    </div>
  );
}
