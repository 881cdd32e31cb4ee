/** The open chat is in the address, so reloads, links and the Back button work. */
import { useSyncExternalStore } from "react";

function onAddressChange(listener: () => void): () => void {
  function onChange(): void {
    // The user is going elsewhere, so the next chat may take the focus.
    if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
    listener();
  }

  addEventListener("hashchange", onChange);
  return () => removeEventListener("hashchange", onChange);
}

export function useOpenChatId(): string | undefined {
  return useSyncExternalStore(onAddressChange, () => location.hash.slice(1) || undefined);
}

export function openChat(chatId: string | undefined): void {
  location.hash = chatId ?? "";
}
