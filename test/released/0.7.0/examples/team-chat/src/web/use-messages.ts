import { useReducer, useState } from "react";
import { useEvent } from "simurgh/react";
import { type Chat, type Message, pageSize } from "../shared.js";
import type { Inbox } from "./use-chats.js";
import { useSync } from "./use-sync.js";

/** A tab that has missed more changes skips to the latest page. */
const changesMax = 500;

/** Events and replies can repeat or overtake each other, so the higher version wins. */
function merge(known: Map<string, Message>, messages: Message[]): Map<string, Message> {
  const newer = messages.filter(({ id, version }) => version > (known.get(id)?.version ?? 0));
  return new Map([...known, ...newer.map((message) => [message.id, message] as const)]);
}

type Messages = { messages: Message[] | undefined; hasOlder: boolean; showOlder(): void };

/** The chat's messages in order, which are undefined until they have loaded. */
export function useMessages(inbox: Inbox, chat: Chat): Messages {
  const chatId = chat.id;
  const [byId, add] = useReducer(merge, new Map());
  // `byId` has every message from `fromSeq` on, with every change up to `toVersion`.
  const [loaded, setLoaded] = useState<{ fromSeq: number; toVersion: number }>();
  const [wantsOlder, setWantsOlder] = useState(false);

  useEvent(inbox, "message", (message) => {
    if (message.chatId === chatId) add([message]);
  });

  /** Adds a page, and returns its last message if it's full, so that more may follow. */
  function addPage({ messages }: { messages: Message[] }): Message | undefined {
    add(messages);
    return messages[pageSize - 1];
  }

  async function loadPage(): Promise<void> {
    if (!loaded || chat.version - loaded.toVersion > changesMax) {
      const oldest = addPage(
        await inbox.push("read_before", { chatId, seq: chat.version + 1 }),
      );
      setLoaded({ fromSeq: oldest?.seq ?? 0, toVersion: chat.version });
    } else if (wantsOlder) {
      const oldest = addPage(
        await inbox.push("read_before", { chatId, seq: loaded.fromSeq }),
      );
      setLoaded({ ...loaded, fromSeq: oldest?.seq ?? 0 });
      setWantsOlder(false);
    } else {
      const since = { chatId, version: loaded.toVersion };
      const newest = addPage(await inbox.push("read_changes", since));
      setLoaded({ ...loaded, toVersion: newest?.version ?? chat.version });
    }
  }
  useSync((!loaded || loaded.toVersion < chat.version || wantsOlder) && loadPage);

  const sorted = [...byId.values()].sort((a, b) => a.seq - b.seq);
  return {
    messages: loaded && sorted.filter(({ seq }) => seq >= loaded.fromSeq),
    hasOlder: loaded !== undefined && loaded.fromSeq > 0,
    showOlder: () => setWantsOlder(true),
  };
}
