// edit-question.tsx
import type { UseChatHelpers } from "@ai-sdk/react";
import type { Message } from "./assistant.ts";

type Props = { id: string; parts: Message["parts"]; chat: UseChatHelpers<Message> };

export function EditQuestion({ id, parts, chat }: Props) {
  const text = parts.flatMap((part) => (part.type === "text" ? part.text : [])).join(" ");
  const hasFiles = parts.some((part) => part.type === "file");

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        chat.sendMessage({ text: event.currentTarget.question.value, messageId: id });
      }}
    >
      <input name="question" aria-label="Edit question" defaultValue={text} required />
      <button type="submit">Restart here{hasFiles && " without files"}</button>
    </form>
  );
}
