/**
 * The engine, the outbox and the pools of the store connect on their own. If the database refuses one of them for lack of connections, the
 * pools of this process must give up their spare ones. Otherwise a busy pool would keep the others out for good.
 */

import type { PostgresAccess } from "./access.js";

const watchers = new Set<{ readonly url: string; readonly onShortage: () => void }>();

export function watchShortages(
  { url = "" }: PostgresAccess,
  onShortage: () => void,
  until: AbortSignal,
): void {
  const watcher = { url, onShortage };

  watchers.add(watcher);
  until.addEventListener("abort", () => watchers.delete(watcher));
}

export function reportShortage({ url = "" }: PostgresAccess): void {
  for (const watcher of watchers) if (watcher.url === url) watcher.onShortage();
}
