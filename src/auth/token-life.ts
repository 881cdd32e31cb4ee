/** When a token counts as issued and as expired. Every entrance asks here. */

import { hash } from "../shared/hash.js";
import { isRecord } from "../shared/json.js";
import type { Revocable } from "./revocation-table.js";
import type { TokenRefusal, VerifiedToken } from "./token.js";

/** Tolerated seconds between the issue time of a token and this node's clock. */
const ISSUE_AHEAD_S = 10;
/** No clock is this far ahead. The time is in milliseconds, for example. */
const ISSUE_AHEAD_S_MAX = 100 * 365 * 86_400;

/** The years 2001 to 2286 in milliseconds. Issuers write larger and smaller numbers for "never". */
const MILLISECONDS = { min: 1e12, max: 1e13 };

const FIELDS: readonly string[] = [
  "subject",
  "tokenId",
  "issuedAtS",
  "notBeforeS",
  "expiresAtS",
  "claims",
] satisfies (keyof VerifiedToken)[];

/** Of a JSON Web Token. Whoever has one with an ECDSA signature can compute a second valid signature. */
const SIGNED_PART = /^eyJ[\w-]+\.eyJ[\w-]+(?=\.[\w-]+$)/;

export interface LiveToken extends Revocable {
  readonly expiresAtS: number;
}

export interface Verifying {
  /** The token as the client has sent it. */
  readonly text: string;
  /** When its verification began and ended. */
  readonly sinceMs: number;
  readonly nowMs: number;
}

/** Plain JavaScript can pass something else for a verified token, such as its text or its claims. That would neither expire nor be revoked. */
export function isToken(value: unknown): value is VerifiedToken {
  return isRecord(value) && ["subject", "tokenId", "issuedAtS", "expiresAtS"].some((field) => field in value);
}

export function liveToken(
  token: Omit<VerifiedToken, "claims">,
  verifying: Verifying,
  lifetimeMaxS: number,
): LiveToken | { readonly reason: TokenRefusal; readonly fix: string | undefined } {
  const mistake = mistakeIn(token);
  if (mistake !== undefined) return { reason: "invalid", fix: mistake };

  const nowS = verifying.nowMs / 1_000;
  // A verifier in plain JavaScript can return null for a missing time.
  const statedS = token.issuedAtS ?? undefined;
  if (statedS !== undefined && !(Number.isFinite(statedS) && statedS <= nowS + ISSUE_AHEAD_S_MAX))
    return { reason: "not_yet_valid", fix: "the issue time must be a number of seconds since 1970" };

  if ((token.notBeforeS ?? 0) > nowS + ISSUE_AHEAD_S)
    return {
      reason: "not_yet_valid",
      fix: "its notBeforeS is in the future: check the clocks, and that it is in seconds",
    };

  // Without an issue time, the maximum age begins now.
  const tooOldAtS = (statedS ?? nowS) + lifetimeMaxS;
  const expiresAtS = Math.min(token.expiresAtS ?? Number.POSITIVE_INFINITY, tooOldAtS);
  if (expiresAtS <= nowS) {
    const isTooOld = expiresAtS !== token.expiresAtS;
    const fix = isTooOld
      ? "it was issued too long ago: increase auth.lifetimeMaxS of createEndpoint"
      : undefined;
    return { reason: "expired", fix };
  }

  const { subject, tokenId } = token;
  const issuedAtS = statedS === undefined ? undefined : issueTimeOf(statedS, verifying);
  return {
    subject,
    tokenId,
    issuedAtS,
    expiresAtS,
    fingerprint: fingerprintOf(verifying.text),
  };
}

/** What would keep a token from expiring, or from being revoked by its id. */
function mistakeIn(token: Omit<VerifiedToken, "claims">): string | undefined {
  const unknown = Object.keys(token).find(
    (name) => !FIELDS.includes(name) && Reflect.get(token, name) !== undefined,
  );
  if (unknown !== undefined) return `a token has no field ${unknown}: use ${FIELDS.join(", ")}`;

  const expiry = Number(token.expiresAtS ?? 0);
  const isInSeconds = expiry < MILLISECONDS.min || expiry >= MILLISECONDS.max;
  return isInSeconds ? undefined : "the expiry must be a number of seconds since 1970";
}

/**
 * A token is older than its verification, so a revocation from then on must include it. It may claim otherwise if the issuer's clock is
 * ahead, or if the verifier has looked up a session, which may have been deleted while the answer was on its way.
 */
function issueTimeOf(statedS: number, { sinceMs, nowMs }: Verifying): number {
  const [sinceS, nowS] = [sinceMs / 1_000, nowMs / 1_000];

  const isFromVerifier = statedS > sinceS && statedS <= nowS;
  return isFromVerifier || statedS > Math.floor(nowS) + ISSUE_AHEAD_S ? sinceS : statedS;
}

function fingerprintOf(text: string): string {
  return hash("sha256", SIGNED_PART.exec(text)?.[0] ?? text, "base64url");
}
