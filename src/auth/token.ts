import { SimurghError } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";

/** The content of a verified token. Times are in seconds since 1970 and may have fractions, as in JWT. */
export interface VerifiedToken {
  /** The user or system that the token identifies; the claim `sub`. */
  readonly subject?: string | undefined;
  /** The identifier that the token can be revoked by; the claim `jti`. */
  readonly tokenId?: string | undefined;
  /**
   * When the token was issued. A revocation of the user refuses the tokens issued until then, and all tokens without this field,
   * also new ones. If `verify` looks up a session, use the current time: the session is valid now.
   */
  readonly issuedAtS: number | undefined;
  /** When the token becomes valid. Undefined: at once. */
  readonly notBeforeS?: number | undefined;
  /** When the token expires. Undefined: never. */
  readonly expiresAtS?: number | undefined;
  /** All claims, including those above. The object has no prototype. */
  readonly claims: Readonly<Record<string, unknown>>;
}

/** Why a token is refused. Only `unavailable` and `not_yet_valid` are temporary. */
export type TokenRefusal =
  /** No token was sent, but one is required. */
  | "missing"
  /** The client sent more than one token. */
  | "ambiguous"
  /** The token exceeds the size limit. It was not parsed. */
  | "too_large"
  /** The token is malformed, its signature is wrong, or its algorithm or key is not accepted. */
  | "invalid"
  | "not_yet_valid"
  | "expired"
  /** The issuer is not accepted. */
  | "wrong_issuer"
  /** The token is for another audience. */
  | "wrong_audience"
  /** A required claim is missing or has a wrong type or value. */
  | "wrong_claim"
  | "revoked"
  /** The token cannot be checked now, because the keys are not available. The client should retry. */
  | "unavailable";

/** The result of a check. */
export type Verification =
  | { readonly ok: true; readonly token: VerifiedToken }
  | {
      readonly ok: false;
      readonly reason: TokenRefusal;
      /** What to change, for the log. MUST NOT contain a part of the token. */
      readonly fix?: string | undefined;
    };

/**
 * Checks tokens of one kind.
 *
 * `verify` MUST NOT throw or reject for any input. It MUST use the clock that it was created with, and MUST NOT
 * store or log any part of a token. A verified token MAY expire later: the caller must check `expiresAtS`.
 */
export interface TokenVerifier {
  /** Called with the log of the endpoint when that starts. The start fails if this rejects. */
  start?(logger?: Logger): Promise<void>;
  verify(token: string): Verification | Promise<Verification>;
}

/** The error for an option of a verifier or a signer. */
export function invalidOption(message: string): SimurghError {
  return new SimurghError("token_config_invalid", message);
}
