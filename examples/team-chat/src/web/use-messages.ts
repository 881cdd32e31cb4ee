import { useReducer, useState } from "react";
import { useEvent } from "simurgh/react";
import { type Chat, changesMax, type Message, pageSize } from "../shared.js";
import type { Inbox } from "./use-chats.js";
import { useSync } from "./use-sync.js";

/** Events and replies can repeat or overtake each other, so the higher version wins. */
function merge(known: Map<string, Message>, messages: Message[]): Map<string, Message> {
  const newer = messages.filter(({ id, version }) => version > (known.get(id)?.version ?? 0));
  return new Map([...known, ...newer.map((message) => [message.id, message] as const)]);
}

type Messages = { messages: Message[] | undefined; hasOlder: boolean; showOlder(): void };

/** The chat's messages in order, which are undefined until they have loaded. */
export function useMessages(inbox: Inbox, { id: chatId, version }: Chat): Messages {
  const [byId, add] = useReducer(merge, new Map());
  // `byId` has every message from `fromSeq` on, with every change up to `version`.
  const [loaded, setLoaded] = useState<{ fromSeq: number; version: number }>();
  const [wantsOlder, setWantsOlder] = useState(false);

  useEvent(inbox, "message", (message) => {
    if (message.chatId === chatId) add([message]);
  });

  /** Returns the new `fromSeq`, which is 0 if there are no older messages. */
  async function loadPageBefore(seq: number): Promise<number> {
    const { messages } = await inbox.push("read_before", { chatId, seq });
    add(messages);
    return messages[pageSize - 1]?.seq ?? 0;
  }

  async function load(): Promise<void> {
    if (!loaded || version - loaded.version > changesMax) {
      setLoaded({ version, fromSeq: await loadPageBefore(version + 1) });
    } else if (wantsOlder) {
      setLoaded({ ...loaded, fromSeq: await loadPageBefore(loaded.fromSeq) });
      setWantsOlder(false);
    } else {
      const changes = await inbox.push("read_changes", { chatId, version: loaded.version });
      add(changes.messages);
      setLoaded({ ...loaded, version });
    }
  }
  useSync((!loaded || loaded.version < version || wantsOlder) && load);

  const sorted = [...byId.values()].sort((a, b) => a.seq - b.seq);
  return {
    messages: loaded && sorted.filter(({ seq }) => seq >= loaded.fromSeq),
    hasOlder: loaded !== undefined && loaded.fromSeq > 0,
    showOlder: () => setWantsOlder(true),
  };
}
