// inbox.tsx
import { useChannel, useEventList } from "simurgh/react";
import { client } from "./room.js";

export function Inbox({ userId }: { userId: string | undefined }) {
  const inbox = useChannel(client, userId ? `room:${userId}` : null);
  return <p>{useEventList(inbox, "said").length} messages</p>;
}
