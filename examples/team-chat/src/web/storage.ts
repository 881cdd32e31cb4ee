/** Texts that outlast the page, and that all tabs share. They're in `localStorage`. */
import { createContext, use, useMemo, useSyncExternalStore } from "react";

/** What the browser has refused to store. It lasts as long as the page. */
const unsaved = new Map<string, string>();
const ownWrites = new EventTarget();

/** Returns false if the storage is full, or if the user has blocked it. */
function tryStorage(action: (storage: Storage) => void): boolean {
  try {
    action(localStorage);
    return true;
  } catch (cause) {
    if (cause instanceof DOMException) return false;
    throw cause;
  }
}

function askBeforeLeaving(event: BeforeUnloadEvent): void {
  event.preventDefault();
}

/** An empty text removes the key. */
export function store(key: string, text: string): void {
  const isSaved = tryStorage((storage) =>
    text === "" ? storage.removeItem(key) : storage.setItem(key, text),
  );
  if (isSaved || text === "") unsaved.delete(key);
  else unsaved.set(key, text);

  if (unsaved.size > 0) addEventListener("beforeunload", askBeforeLeaving);
  else removeEventListener("beforeunload", askBeforeLeaving);
  ownWrites.dispatchEvent(new Event("write"));
}

function entriesOf(prefix: string): [string, string][] {
  const saved: [string, string][] = [];
  tryStorage((storage) => saved.push(...Object.entries<string>(storage)));

  return [...new Map([...saved, ...unsaved])]
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, text]) => [key.slice(prefix.length), text]);
}

function subscribe(listener: () => void): () => void {
  const stop = new AbortController();
  ownWrites.addEventListener("write", listener, { signal: stop.signal });
  // The browser reports only the writes of other tabs.
  addEventListener("storage", listener, { signal: stop.signal });
  return () => stop.abort();
}

/** The texts whose keys begin with `prefix`, by the rest of their keys. */
export function useStored(prefix: string): ReadonlyMap<string, string> {
  // React compares snapshots by identity, which works for strings.
  const json = useSyncExternalStore(subscribe, () => JSON.stringify(entriesOf(prefix)));
  return useMemo(() => new Map<string, string>(JSON.parse(json)), [json]);
}

/** Whether closing the page would lose a text whose key begins with `prefix`. */
export function useHasUnsaved(prefix: string): boolean {
  const hasUnsaved = () => [...unsaved.keys()].some((key) => key.startsWith(prefix));
  return useSyncExternalStore(subscribe, hasUnsaved);
}

export const AccountId = createContext("");

/** Every key begins with its account, so nobody else in this browser sees or sends the text. */
export function usePrefix(): string {
  return `team-chat/${use(AccountId)}/`;
}
