import type { KeyObject } from "node:crypto";
import { decodeProtectedHeader, errors, UnsecuredJWT } from "jose";
import { readId } from "../../shared/json.js";
import type { TokenRefusal, TokenVerifier, Verification } from "../token.js";
import { isJwtAlgorithm, isSecretAlgorithm, isSignedBy } from "./algorithms.js";
import { publishedKeys } from "./published-keys.js";
import type { JwtRules } from "./rules.js";
import type { JwtSurroundings } from "./surroundings.js";

/** Verifies JSON Web Tokens with `jose`. Throws `token_config_invalid` for invalid `jwks`. */
export function createJwtVerifier(rules: JwtRules, around: JwtSurroundings): TokenVerifier {
  const { clock, logger } = around;
  const { algorithms, checks, secrets, jwksUrl, jwks } = rules;
  const findPublic = jwksUrl === undefined ? rules.findPublic : publishedKeys(jwksUrl, jwks, around);

  return {
    async verify(text) {
      const parts = readParts(text);
      if (typeof parts === "string") return refused("invalid", parts);

      const { header, payload, signed, signature } = parts;
      const isSecret = isSecretAlgorithm(header.alg);
      if (!algorithms.has(header.alg)) {
        const hasKey = isSecret ? secrets.length > 0 : findPublic !== undefined;
        const fix = hasKey ? "add it to the algorithms option" : "the verifier has no key for it";
        return refused("invalid", `it is signed with ${header.alg}: ${fix}`);
      }

      try {
        // The algorithm selects the kind of key, so a public key can never be used as a secret.
        const keys = isSecret ? secrets : await findPublic?.(header);
        if (keys === undefined) return refused("unavailable");

        const isSigned = keys.some((key) => isSignedBy(key, header.alg, signed, signature));
        if (isSigned) return readClaims(header, payload, checks, clock.now());
        return refused("invalid", isSecret ? wrongSecret(secrets) : WRONG_KEY);
      } catch (cause) {
        const reason = refusalOf(cause);
        if (reason !== undefined) return refused(reason);
        logger.error("token key cannot be used", { alg: header.alg, error: String(cause) });
        return refused("invalid");
      }
    },
  };
}

const NOT_A_TOKEN =
  'the client must send a JSON Web Token: not an opaque access token, and without "Bearer" in front';
const ENCRYPTED =
  "it is encrypted, like Auth.js sessions: decrypt it in a custom verifier, or send a signed one";
const UNSIGNED = "it has no signature, like the Firebase emulator's tokens: read it in a custom verifier";
const WRONG_KEY = "none of the verifier's keys signed it: check publicKeys or jwksUrl";

function wrongSecret(secrets: readonly KeyObject[]): string {
  const hasStrayCharacter = secrets.some((key) => /^["'\s]|["'\s]$/.test(key.export().toString("latin1")));
  if (hasStrayCharacter)
    return "the secret option starts or ends with a quote, a space or a line break: remove it";
  return 'it was not signed with the configured secret; if the issuer decodes its secret, use Buffer.from(secret, "base64")';
}

const fixes: { readonly [Reason in TokenRefusal]?: string } = {
  wrong_issuer: "the issuer option must equal the iss claim, including any trailing slash",
  wrong_audience: "the aud claim must contain the audience option; set it to false to skip this check",
  wrong_claim:
    "it needs an exp, unless expiryRequired is false; exp, iat and nbf must be numbers, and sub and jti strings",
  not_yet_valid: "iat and nbf must be in seconds; if they are, the issuer's clock is ahead",
};

function refused(reason: TokenRefusal, fix = fixes[reason]): Verification {
  return { ok: false, reason, fix };
}

/** The signature is valid, so jose only has to check the claims. It does so for a token without a signature. */
function readClaims(
  header: object,
  payload: string,
  checks: JwtRules["checks"],
  nowMs: number,
): Verification {
  const head = Buffer.from(JSON.stringify({ ...header, alg: "none" })).toString("base64url");
  const options = { ...checks, currentDate: new Date(nowMs) };
  const { payload: claims } = UnsecuredJWT.decode(`${head}.${payload}.`, options);

  // jose checks only the claims that it was asked to check.
  const { iat, nbf, exp, sub, jti }: Record<string, unknown> = claims;
  if ([sub, jti].some((id) => id !== undefined && readId(id) === undefined)) return refused("wrong_claim");
  if (!isTimeOrAbsent(iat) || !isTimeOrAbsent(nbf) || !isTimeOrAbsent(exp)) return refused("wrong_claim");

  // Otherwise a token from an issuer whose clock is ahead would escape a revocation.
  const toleranceS = checks.clockTolerance;
  if (iat !== undefined && iat > nowMs / 1_000 + toleranceS) return refused("not_yet_valid");
  return {
    ok: true,
    token: {
      subject: readId(sub),
      tokenId: readId(jti),
      issuedAtS: iat,
      // With the tolerance: a token that just passed must not count as early or expired.
      notBeforeS: nbf === undefined ? undefined : nbf - toleranceS,
      expiresAtS: exp === undefined ? undefined : exp + toleranceS,
      claims: Object.assign(Object.create(null), claims),
    },
  };
}

/** JSON's 1e999 is infinite. */
function isTimeOrAbsent(value: unknown): value is number | undefined {
  return value === undefined || Number.isFinite(value);
}

/** The refusal for an error of jose. Undefined for errors that the token did not cause. */
function refusalOf(cause: unknown): TokenRefusal | undefined {
  if (cause instanceof errors.JWTExpired) return "expired";
  if (cause instanceof errors.JWTClaimValidationFailed) {
    if (cause.claim === "iss") return "wrong_issuer";
    if (cause.claim === "aud") return "wrong_audience";
    const early = cause.claim === "nbf" || cause.claim === "iat";
    return early && cause.reason === "check_failed" ? "not_yet_valid" : "wrong_claim";
  }
  return cause instanceof errors.JOSEError ? "invalid" : undefined;
}

const shape = /^([\w-]+\.([\w-]+))\.([\w-]+)$/;

/** Reads a token before its signature is verified. Returns what to change if it has none. `signed` is the text that was signed. */
function readParts(text: string) {
  const [, signed = "", payload = "", signatureText = ""] = shape.exec(text) ?? [];
  const signature = Buffer.from(signatureText, "base64url");
  try {
    const header = decodeProtectedHeader(text);
    const { alg } = header;
    if ("enc" in header) return ENCRYPTED;
    if (alg === "none") return UNSIGNED;

    // Unused bits at the end would give a token several valid texts.
    const isCanonical = signatureText !== "" && signature.toString("base64url") === signatureText;
    return isCanonical && isJwtAlgorithm(alg)
      ? { header: { ...header, alg }, payload, signed, signature }
      : NOT_A_TOKEN;
  } catch {
    return NOT_A_TOKEN;
  }
}
