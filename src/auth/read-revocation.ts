import { checkOptionsOf } from "../options/read-options.js";
import { readId } from "../shared/json.js";
import { cannotRevoke, type Revocation } from "./auth-options.js";
import { givenNamesOf, REVOCATION_FIELDS } from "./revocation-names.js";
import { type Revocations, revocationEntry, revocationKinds } from "./revocation-table.js";

/** Maximum length of a subject, socket id or token id that can be revoked. */
const NAME_LENGTH_MAX = 512;

/** Far more than the error of a synchronized clock. */
const ISSUER_BEHIND_MS = 200;

export interface ReadRevocation extends Revocations {
  /** Tokens whose issue time is in whole seconds are valid again from this time. */
  readonly validFromMs: number;
  /** Set if it names a user. */
  readonly user?: string | undefined;
}

/** Reads the argument of `revoke`. Throws `revocation_invalid`. */
export function readRevocation(revocation: Revocation, nowMs: number): ReadRevocation {
  checkOptionsOf("revoke()", revocation, REVOCATION_FIELDS, cannotRevoke);

  const { user, socketId, tokenId, issuedBefore } = revocation;
  const names = { user, socket: socketId, token: tokenId };
  const [kind, another] = revocationKinds.filter((one) => names[one] !== undefined);
  if (another !== undefined) throw cannotRevoke("specify a user, a socket or a token, not several");

  // A name that is undefined, or a misspelt getter, must not become everyone.
  const isForEveryone = issuedBefore !== undefined && givenNamesOf(revocation).length === 1;
  if (kind === undefined && !isForEveryone)
    throw cannotRevoke("name what to revoke: user, socketId and tokenId are all undefined");

  // Without `issuedBefore`, it includes the current millisecond.
  const timeS = (issuedBefore === undefined ? Math.floor(nowMs) + 1 : pastMs(issuedBefore, nowMs)) / 1_000;
  const validFromMs = kind === "token" ? 0 : validFromMsOf(timeS);
  if (kind === undefined) return { everyoneBeforeS: timeS, entries: [], validFromMs };

  const name = checkName(names[kind]);
  const entries = [revocationEntry(kind, name, timeS)];
  return { everyoneBeforeS: 0, entries, validFromMs, user: kind === "user" ? name : undefined };
}

/** When an issuer that writes whole seconds has left a revoked time behind, even if its clock is a little slow. */
export function validFromMsOf(revokedBeforeS: number): number {
  return Math.ceil(revokedBeforeS) * 1_000 + ISSUER_BEHIND_MS;
}

function pastMs(date: Date, nowMs: number): number {
  const timeMs = date instanceof Date ? date.getTime() : Number.NaN;
  if (timeMs >= 0 && timeMs <= nowMs) return timeMs;

  throw cannotRevoke("issuedBefore must be a date such as 2026-01-31T12:00:00Z, and not in the future");
}

function checkName(given: unknown): string {
  const name = readId(given) ?? "";
  if (name !== "" && name.length <= NAME_LENGTH_MAX) return name;
  throw cannotRevoke(`a name must be a string of 1 to ${NAME_LENGTH_MAX} characters`);
}
