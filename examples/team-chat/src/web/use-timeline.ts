import { useState } from "react";
import { useEvent } from "simurgh/react";
import type { Chat } from "../shared.js";
import { addChanges, addLive, addOlder, startTimeline, type Timeline } from "./timeline.js";
import type { Inbox } from "./use-chats.js";
import { useSync } from "./use-sync.js";

/** A tab that has missed more changes skips to the latest page. */
const catchUpMax = 500;

/** Keeps a copy of the chat's messages up to date. It's undefined until it has loaded. */
export function useTimeline(
  inbox: Inbox,
  { id: chatId, version }: Chat,
): { timeline: Timeline | undefined; loadOlder(): Promise<void> } {
  const [timeline, setTimeline] = useState<Timeline>();
  const update = (change: (current: Timeline) => Timeline) =>
    setTimeline((current) => current && change(current));

  useEvent(inbox, "message", (message) => {
    if (message.chatId === chatId) update((current) => addLive(current, message));
  });

  async function catchUp(): Promise<void> {
    if (!timeline || version - timeline.version > catchUpMax) {
      const { messages } = await inbox.push("read_before", { chatId, seq: version + 1 });
      setTimeline(startTimeline(version, messages));
    } else {
      const since = { chatId, version: timeline.version };
      const { messages } = await inbox.push("read_changes", since);
      update((current) => addChanges(current, version, messages));
    }
  }
  useSync((!timeline || timeline.version < version) && catchUp);

  async function loadOlder(): Promise<void> {
    const seq = timeline?.fromSeq ?? 0;
    const { messages } = await inbox.push("read_before", { chatId, seq });
    update((current) => addOlder(current, seq, messages));
  }

  return { timeline, loadOlder };
}
