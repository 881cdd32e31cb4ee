/** Lets revocations apply if `authorize` doesn't return the verified token. */

import type { VerifiedToken } from "../auth/token.js";
import { readId, readRecord } from "../shared/json.js";

const JWT = /^[\w-]+\.([\w-]+)\.[\w-]+$/;

/** Reads the claims of a JSON Web Token that `authorize` has accepted, and so has verified. Undefined for other tokens. */
export function guessToken(text: string): Omit<VerifiedToken, "claims"> | undefined {
  const payload = JWT.exec(text)?.[1];
  if (payload === undefined) return undefined;

  // Other tokens have three segments too, such as those of Phoenix.
  const claims = readRecord(Buffer.from(payload, "base64url").toString());
  if (Object.keys(claims).length === 0) return undefined;

  const { sub, jti, iat } = claims;
  return { subject: readId(sub), tokenId: readId(jti), issuedAtS: typeof iat === "number" ? iat : undefined };
}
