/**
 * Patterns that an application makes for one user, such as `user:${name}`. A `*` in the name of that user is an ordinary character:
 * otherwise a user named `a*` would get the topics of `ada`.
 */

import { matches, patternFault } from "../channels/routes.js";

/** Whether a pattern that was made for `user` matches a topic or an event. */
export function matchesForUser(pattern: string, name: string, user: string | undefined): boolean {
  const endsWithUser = user !== undefined && user !== "" && pattern.endsWith(user);
  return endsWithUser ? name === pattern : matches(pattern, name);
}

/** Returns the error in a pattern that was made for `user`, if any. */
export function userPatternFault(pattern: string, user: string | undefined): string | undefined {
  return patternFault(user?.includes("*") ? pattern.replaceAll(user, "_") : pattern);
}
