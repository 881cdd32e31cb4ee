// chat.tsx
import { type UseChatHelpers, useChat } from "@ai-sdk/react";
import { lastAssistantMessageIsCompleteWithApprovalResponses } from "ai";
import { useEffect, useMemo } from "react";
import { chatTransport } from "simurgh/ai-client";
import type { Client } from "simurgh/client";
import type { Message } from "./assistant.ts";
import type { App } from "./server.ts";

type ChatProps = { client: Client<App>; topic: `assistant:${string}` };

export function Chat({ client, topic }: ChatProps) {
  const transport = useMemo(() => chatTransport(client, topic), [client, topic]);
  const chat = useChat<Message>({
    id: topic,
    transport,
    sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithApprovalResponses,
  });
  useEffect(() => transport.follow(chat), [transport, chat]);

  const isBusy = chat.status === "submitted" || chat.status === "streaming";

  return (
    <>
      {chat.messages.map(({ id, role, parts }) => (
        <article key={id} className={role}>
          {parts.map((part, index) => (
            <Part key={index} part={part} chat={chat} />
          ))}
        </article>
      ))}
      {chat.error && <p role="alert">{chat.error.message}</p>}
      {chat.error?.message === "answer failed" && (
        <button type="button" onClick={() => chat.sendMessage()}>
          Try again
        </button>
      )}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          chat.sendMessage({ text: event.currentTarget.question.value });
          event.currentTarget.reset();
        }}
      >
        <input name="question" aria-label="Question" autoComplete="off" required />
        <button type="submit">Ask</button>
        <button type="button" disabled={!isBusy} onClick={() => chat.stop()}>
          Stop
        </button>
      </form>
    </>
  );
}

type PartProps = { part: Message["parts"][number]; chat: UseChatHelpers<Message> };

function Part({ part, chat }: PartProps) {
  if (part.type === "text") return <p>{part.text}</p>;
  if (part.type !== "tool-refund") return null;

  if (part.state === "output-available") return <aside>{part.output}</aside>;
  if (part.state === "output-error") return <aside>{part.errorText}</aside>;
  if (part.state === "output-denied") return <aside>Not refunded.</aside>;
  if (part.state !== "approval-requested") return <aside>One moment…</aside>;

  const decide = (approved: boolean) =>
    chat.addToolApprovalResponse({ id: part.approval.id, approved });

  return (
    <aside>
      Refund order {part.input.order}?
      <button type="button" onClick={() => decide(true)}>
        Approve
      </button>
      <button type="button" onClick={() => decide(false)}>
        Deny
      </button>
    </aside>
  );
}
