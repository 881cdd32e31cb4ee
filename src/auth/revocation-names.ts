import { namesOf } from "../shared/names-of.js";
import type { Revocation } from "./auth-options.js";

export const REVOCATION_FIELDS = { user: true, socketId: true, tokenId: true, issuedBefore: true } as const;

/** Every name in a revocation, even if it's misspelt, hidden or undefined. Only `issuedBefore` alone means everyone. */
export function givenNamesOf(revocation: Revocation): string[] {
  // A proxy can have names that it doesn't list.
  const known = Object.keys(REVOCATION_FIELDS).filter(
    (name) => name in revocation || Reflect.get(revocation, name) !== undefined,
  );
  return [...new Set([...known, ...Object.keys(revocation), ...namesOf(revocation)])];
}
