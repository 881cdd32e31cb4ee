import { useState, useSyncExternalStore } from "react";
import type { Chat } from "../shared.js";
import type { Inbox } from "./use-chats.js";
import { useSync } from "./use-sync.js";

function onVisibilityChange(listener: () => void): () => void {
  document.addEventListener("visibilitychange", listener);
  return () => document.removeEventListener("visibilitychange", listener);
}

/** Marks the chat as read up to `seq` while the tab is visible. */
export function useMarkRead(inbox: Inbox, chat: Chat, seq: number): void {
  const isVisible = useSyncExternalStore(onVisibilityChange, () => !document.hidden);
  const [markedSeq, setMarkedSeq] = useState(0);

  async function mark(): Promise<void> {
    await inbox.push("mark_read", { chatId: chat.id, seq });
    setMarkedSeq(seq);
  }
  useSync(isVisible && seq > Math.max(markedSeq, chat.readSeq) && mark);
}
