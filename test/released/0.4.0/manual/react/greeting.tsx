// greeting.tsx
import { useEffect } from "react";
import { useChannel } from "simurgh/react";
import { client } from "./chat.js";

export function useGreeting(body: string) {
  const { push } = useChannel(client, "chat:lobby");

  useEffect(() => {
    const controller = new AbortController();
    push("say", { body }, { timeoutMs: 2_000, signal: controller.signal });
    return () => controller.abort();
  }, [push, body]);
}
