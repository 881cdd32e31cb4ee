// chat.tsx
import { connect } from "simurgh/client";
import { useChannel, useConnectionStatus, useEventList, usePresence } from "simurgh/react";
import type { App } from "./server.js";

export const client = connect<App>("/socket");

export function Chat({ name }: { name: string }) {
  const chat = useChannel(client, `chat:${name}`, { since: "-50" });
  const messages = useEventList(chat, "said");
  const people = usePresence<{ device: string }>(chat);
  const connection = useConnectionStatus(client);

  if (chat.error) return <p>{chat.error.reason}</p>;
  return (
    <main>
      <p>
        {connection}, {people.length} people
      </p>
      <ul>
        {messages.map(({ id, body }) => (
          <li key={id}>{body}</li>
        ))}
      </ul>
      <button type="button" onClick={() => chat.push("say", { body: "Hello!" })}>
        Say hello
      </button>
    </main>
  );
}
