import { useChannel, useEventList, usePresence } from "simurgh/react";
import { client } from "./client.js";

export function Chat() {
  const chat = useChannel(client, "chat:lobby", { since: "-50" });
  const messages = useEventList(chat, "said");
  const people = usePresence(chat);

  return (
    <>
      <p>{people.length} people</p>
      {messages.map(({ id, body }) => <p key={id}>{body}</p>)}
    </>
  );
}
