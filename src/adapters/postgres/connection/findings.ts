/** The engine, the outbox and the pools of the store connect on their own. What one finds out about their database matters to the pools. */

import type { PostgresAccess } from "./access.js";

/**
 * - `full`: a connection has failed or has to wait, so the database or its pooler may allow no further one. A busy pool would keep the
 *   others out for good.
 * - `back`: the engine has had to connect again, and has succeeded. Its heartbeat notices a dead connection long before a pool does.
 */
export type Finding = "full" | "back";

const watchers = new Set<{ readonly url: string; readonly onFinding: (finding: Finding) => void }>();

export function watchFindings(
  { url = "" }: PostgresAccess,
  onFinding: (finding: Finding) => void,
  until: AbortSignal,
): void {
  const watcher = { url, onFinding };

  watchers.add(watcher);
  until.addEventListener("abort", () => watchers.delete(watcher));
}

/** Tells the pools of this process that have the same URL. */
export function reportFinding({ url = "" }: PostgresAccess, finding: Finding): void {
  for (const watcher of watchers) if (watcher.url === url) watcher.onFinding(finding);
}
