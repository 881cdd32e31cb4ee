// inbox.tsx
import { useChannel, useEventList } from "simurgh/react";
import { client } from "./chat.js";

export function Inbox({ userId }: { userId: string | undefined }) {
  const inbox = useChannel(client, userId ? `chat:${userId}` : null);
  return <p>{useEventList(inbox, "said").length} messages</p>;
}
