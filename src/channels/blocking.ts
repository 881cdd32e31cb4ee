import type { Route, SessionHost } from "./host.js";

/** The time without an `await` from which a callback delays all clients of the node noticeably. */
const BLOCKING_MS = 25;

/** Counts a callback that has just returned, if it has blocked the node. Logs it if that adds up. */
export function checkBlocking(mount: SessionHost, route: Route, event: string, startedMs: number): void {
  const nowMs = mount.clock.monotonic();
  const tookMs = nowMs - startedMs;
  if (tookMs < BLOCKING_MS) return;

  const blocked = route.metrics.blockedBy(event);
  const isWorthLogging = blocked.add(tookMs, nowMs);
  if (!isWorthLogging) return;

  mount.logger.warn("handler blocks the node", {
    // The logger limits the rate of lines by their `reason`, so this field keeps one handler from hiding another.
    reason: `${blocked.event} of ${route.pattern} runs too long without an await`,
    route: route.pattern,
    event: blocked.event,
    longestMs: Math.round(blocked.longestMs),
    fix: "move its work to a worker thread: see docs/busy-handlers.md",
  });
}
