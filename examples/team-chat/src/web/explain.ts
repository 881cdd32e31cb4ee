import { ChannelError } from "simurgh/client";
import { databaseAway } from "../shared.js";

/** Whether the application has refused a push, so that a retry would get the same answer. */
export function isRefusal(cause: unknown): cause is ChannelError {
  if (!(cause instanceof ChannelError) || cause.reason === databaseAway) return false;

  // Only Simurgh's own errors have a code.
  return cause.issues.length > 0 || (cause.status === "error" && cause.code === undefined);
}

/** Whether the push's handler has thrown. */
export function isCrash(cause: unknown): boolean {
  return cause instanceof ChannelError && cause.code === "channel_crashed";
}

/** Says why a push or a request failed, and what the user can do. */
export function explain(cause: unknown): string {
  if (isRefusal(cause)) return cause.issues[0]?.message ?? cause.reason ?? cause.message;
  if (!(cause instanceof ChannelError))
    return cause instanceof Error ? cause.message : String(cause);

  return cause.mayHaveRun
    ? "The server hasn't confirmed this, but it may have worked. It's safe to try again."
    : "The server isn't available. Check your connection, and try again.";
}
