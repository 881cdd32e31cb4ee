import { prefixOf, store, useStored } from "./storage.js";

export type Drafts = {
  byChatId: ReadonlyMap<string, string>;
  /** An empty text removes the draft. */
  set(chatId: string, text: string): void;
};

/** What the user has typed and not sent: one text for each chat, the same in all tabs. */
export function useDrafts(user: string): Drafts {
  const prefix = `${prefixOf(user)}draft/`;
  return { byChatId: useStored(prefix), set: (chatId, text) => store(prefix + chatId, text) };
}
