// room.tsx
import { connect } from "simurgh/client";
import { useChannel, useConnectionStatus, useEventList, usePresence } from "simurgh/react";
import type { App } from "./server.js";

export const client = connect<App>("/socket");

export function Room({ name }: { name: string }) {
  const room = useChannel(client, `room:${name}`, { since: "-50" });
  const messages = useEventList(room, "said");
  const people = usePresence<{ device: string }>(room);
  const connection = useConnectionStatus(client);

  if (room.error) return <p>{room.error.reason}</p>;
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
      <button type="button" onClick={() => room.push("say", { body: "Hello!" })}>
        Say hello
      </button>
    </main>
  );
}
