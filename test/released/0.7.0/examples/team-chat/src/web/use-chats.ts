import { useCallback, useState } from "react";
import { type useChannel, useEvent, useHistoryNotice } from "simurgh/react";
import type { App } from "../setup/server.js";
import type { Chat } from "../shared.js";
import { useSync } from "./use-sync.js";

export type Inbox = ReturnType<typeof useChannel<App, `inbox:${string}`>>;

/** The user's chats, which are undefined until they have loaded. */
export function useChats(inbox: Inbox): { chats: Chat[] | undefined; reload(): void } {
  const [chats, setChats] = useState<Chat[]>();

  // A change during a request may be missing from its reply, so it needs another request.
  const [changesHeard, setChangesHeard] = useState(0);
  const [changesLoaded, setChangesLoaded] = useState(-1);
  const reload = useCallback(() => setChangesHeard((count) => count + 1), []);

  useEvent(inbox, "message", reload);
  useEvent(inbox, "chats_changed", reload);
  useHistoryNotice(inbox, ({ recovered }) => {
    if (!recovered) reload();
  });

  async function load(): Promise<void> {
    const reply = await inbox.push("list_chats");
    setChats(reply.chats);
    setChangesLoaded(changesHeard);
  }
  useSync(changesLoaded < changesHeard && load);

  return { chats, reload };
}
