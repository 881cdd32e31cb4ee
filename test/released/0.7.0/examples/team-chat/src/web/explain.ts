import { ChannelError } from "simurgh/client";

/** Says why a push or a request failed, in words for the user. */
export function explain(cause: unknown): string {
  if (!(cause instanceof ChannelError))
    return cause instanceof Error ? cause.message : String(cause);
  if (cause.issues.length > 0) return "That input isn't valid.";

  // Only Simurgh's own errors have a code.
  const isRefusal = cause.status === "error" && cause.code === undefined;
  return (isRefusal && cause.reason) || "The server isn't available.";
}
