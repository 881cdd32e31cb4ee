// page.tsx
import { connect } from "simurgh/client";
import { Chat } from "./chat.tsx";
import type { App } from "./server.ts";

export function chatPage(user: string, token: () => Promise<string>) {
  const client = connect<App>("ws://localhost:4000/socket", { token });

  return function ChatPage({ id }: { id: string }) {
    return <Chat key={id} client={client} topic={`assistant:${user}:${id}`} />;
  };
}
