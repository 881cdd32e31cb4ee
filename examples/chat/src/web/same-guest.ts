import type { ChannelError } from "simurgh/client";

/**
 * The client rejects waiting pushes when the name in the join or the user in the token changes. Here, it's still the same guest at the
 * same tab, with a new name or after the token has expired. An application with accounts must not send such a push again.
 */
export function isSameGuest({ reason }: ChannelError): boolean {
  return reason === "params changed" || reason === "another user has signed in";
}
