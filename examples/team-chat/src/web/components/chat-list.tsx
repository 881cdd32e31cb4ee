import { type ReactNode, useEffect, useRef } from "react";
import { type Chat, unreadMax } from "../../shared.js";
import { useDrafts } from "../use-drafts.js";
import type { Sending } from "../use-sending.js";

type Props = { chats: Chat[]; openId: string | undefined; sending: Sending };

export function ChatList({ chats, openId, sending }: Props): ReactNode {
  const drafts = useDrafts().byChatId;
  const stuck = sending.messages.filter(
    ({ id }) => sending.isStalled || sending.refusals.has(id),
  );
  const stuckIds = new Set(stuck.map(({ chatId }) => chatId));

  // After a removal from a chat, the user can still get at what they wrote there.
  const formerChats = [...new Set([...stuckIds, ...drafts.keys()])]
    .filter((id) => !chats.some((chat) => chat.id === id))
    .map((id) => ({ id, title: "Former chat", unread: 0 }));

  // Closing a chat returns the focus to its link.
  const lastOpenLink = useRef<HTMLElement>(undefined);
  useEffect(() => {
    if (openId === undefined) lastOpenLink.current?.focus();
  }, [openId]);

  return [...chats, ...formerChats].map(({ id, title, unread }) => (
    <a
      key={id}
      ref={(link) => {
        if (link && id === openId) lastOpenLink.current = link;
      }}
      href={`#${id}`}
      aria-current={id === openId}
    >
      <span>{title}</span>
      {stuckIds.has(id) && <small>unconfirmed</small>}
      {drafts.has(id) && id !== openId && <small>draft</small>}
      {unread > 0 && <b>{unread < unreadMax ? unread : `${unreadMax - 1}+`}</b>}
    </a>
  ));
}
