import { store, usePrefix, useStored } from "./storage.js";

export type Drafts = {
  byChatId: ReadonlyMap<string, string>;
  /** An empty text removes the draft. */
  set(chatId: string, text: string): void;
};

/** What the user has typed and not sent: one text for each chat, the same in all tabs. */
export function useDrafts(): Drafts {
  const prefix = `${usePrefix()}draft/`;
  return { byChatId: useStored(prefix), set: (chatId, text) => store(prefix + chatId, text) };
}
