import type { Message } from "../chat-state.js";

/** What the transport uses of a chat of the SDK. */
export type FollowedChat = {
  /** Vue's `useChat` has refs for the status and the messages. */
  readonly status: string | { readonly value: string };
  messages: readonly unknown[] | { value: readonly unknown[] };
  /** Only React's `useChat` has this. */
  setMessages?(messages: never[]): void;
  resumeStream(): Promise<void>;
};

/** Whether the chat has a request under way, and its last message. An effect of Vue or Svelte that calls this tracks both. */
export function readChat(chat: FollowedChat): { isBusy: boolean; last: Message | undefined } {
  const status = typeof chat.status === "string" ? chat.status : chat.status.value;
  const messages = "value" in chat.messages ? chat.messages.value : chat.messages;

  return {
    isBusy: status === "submitted" || status === "streaming",
    last: messages.at(-1) as Message | undefined, // The chat has messages of the SDK.
  };
}

/** The last message of the chat, even if React has not rendered it yet, as with `throttle`. This makes React render, so use it rarely. */
export function readLatest(chat: FollowedChat): Message | undefined {
  let { last } = readChat(chat);
  const read = (messages: Message[]): Message[] => {
    last = messages.at(-1);
    return messages;
  };

  // `setMessages` of `useChat` also takes a function, which it calls at once.
  if (!("value" in chat.messages)) chat.setMessages?.(read as never);
  return last;
}

/** Replaces the messages of the chat. */
export function showMessages(chat: FollowedChat, messages: readonly Message[]): void {
  // Vue and Svelte change their messages in place, so they get a copy. `structuredClone` would refuse their proxies.
  const copy = () => JSON.parse(JSON.stringify(messages));

  if ("value" in chat.messages) chat.messages.value = copy();
  else if (chat.setMessages === undefined) chat.messages = copy();
  else chat.setMessages(messages as never[]); // The room has messages of the SDK.
}
