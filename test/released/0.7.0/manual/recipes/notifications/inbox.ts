// inbox.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

export async function openInbox(user: string, token: () => Promise<string>) {
  const client = connect<App>("ws://localhost:4000/socket", { token });

  const inbox = client.channel(`inbox:${user}`);
  inbox.onState(({ unread }) => {
    document.title = unread > 0 ? `(${unread}) Inbox` : "Inbox";
  });

  await inbox.join();
  return inbox;
}
