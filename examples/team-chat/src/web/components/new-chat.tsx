import { type ReactNode, useRef } from "react";
import { titleLengthMax } from "../../shared.js";
import type { Inbox } from "../use-chats.js";
import { Form } from "./form.js";

type Props = { inbox: Inbox; onCreated(chatId: string): void };

export function NewChat({ inbox, onCreated }: Props): ReactNode {
  // An attempt without a reply may have worked, so the same title gets the same id again.
  const unconfirmed = useRef<{ chatId: string; title: string }>(undefined);

  /** Returns the chat's id, unless the user has gone elsewhere meanwhile. */
  async function create(title: string): Promise<string | undefined> {
    const [focus, address] = [document.activeElement, location.hash];

    if (unconfirmed.current?.title !== title)
      unconfirmed.current = { chatId: crypto.randomUUID(), title };
    const chat = unconfirmed.current;

    await inbox.push("create_chat", chat);
    unconfirmed.current = undefined;

    const hasStayed = document.activeElement === focus && location.hash === address;
    return hasStayed ? chat.chatId : undefined;
  }

  return (
    <Form
      onSubmit={({ title = "" }) => create(title.trim())}
      onDone={(chatId) => chatId && onCreated(chatId)}
    >
      <input
        name="title"
        aria-label="New chat"
        placeholder="New chat"
        autoComplete="off"
        required
        maxLength={titleLengthMax}
      />
      <button type="submit">Create</button>
    </Form>
  );
}
