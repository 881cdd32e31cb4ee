/** The open chat is in the address, so reloads, links and the Back button work. */
import { useSyncExternalStore } from "react";

function onAddressChange(listener: () => void): () => void {
  addEventListener("hashchange", listener);
  return () => removeEventListener("hashchange", listener);
}

export function useOpenChatId(): string | undefined {
  return useSyncExternalStore(onAddressChange, () => location.hash.slice(1) || undefined);
}

export function openChat(chatId: string | undefined): void {
  location.hash = chatId ?? "";
}
