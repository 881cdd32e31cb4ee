/** What the server and the page both use. */

export const pageSize = 50;
export const unreadMax = 100;
export const bodyLengthMax = 2_000;
export const titleLengthMax = 60;

/** The reason in a reply that is no refusal: the same push will work later. */
export const databaseAway = "The database isn't available.";

export type Message = {
  chatId: string;
  id: string;
  /** Its place in the chat: the chat's version when it was sent. */
  seq: number;
  /** The chat's version when this message last changed. */
  version: number;
  author: string;
  /** Null if the message was deleted. */
  body: string | null;
  sentAtMs: number;
};

/** A chat, as one member sees it. */
export type Chat = {
  id: string;
  title: string;
  owner: string;
  version: number;
  readSeq: number;
  /** At most `unreadMax`. */
  unread: number;
  members: { name: string; seenAtMs: number }[];
};

export type Events = { message: Message; chats_changed: Record<string, never> };

export type Session = {
  user: string;
  /** Unlike the name, no later account and no other database has it. */
  accountId: string;
  token: string;
  expiresAtMs: number;
};
