import type { RemoteJWKSetOptions } from "jose";
import type { JwtAlgorithm } from "../auth/jwt/algorithms.js";
import { option } from "./option-checks.js";

/** A public key: PEM text (SPKI, or an X.509 certificate), or a JSON Web Key. */
export type PublicKey = string | { readonly kty: string; readonly [member: string]: unknown };

export const jwtDefaults = {
  /** Secrets for HS256, HS384 and HS512, at least as long as the digest. Text is encoded as UTF-8. */
  secret: option<string | Uint8Array | readonly (string | Uint8Array)[]>(),
  /** Public keys for RS, PS, ES and EdDSA. */
  publicKeys: option<readonly PublicKey[]>(),
  /** URL of the issuer's JSON Web Key Set. */
  jwksUrl: option<string | URL>(),
  /** Options of jose's `createRemoteJWKSet`, such as `cacheMaxAge`, `cooldownDuration` and `timeoutDuration`. */
  jwks: option<RemoteJWKSetOptions>(),
  /**
   * Allowed algorithms. Default: HS256 for a secret; all of RS, PS, ES and EdDSA for public keys. A secret is never
   * used as a public key, nor a public key as a secret.
   */
  algorithms: option<readonly JwtAlgorithm[]>(),
  /** Allowed values of `iss`; `false`: any. Required with `jwksUrl`. Default: `false`. */
  issuer: option<string | readonly string[] | false>(),
  /** Allowed values of `aud`; `false`: any. Required with `jwksUrl`. Default: `false`. */
  audience: option<string | readonly string[] | false>(),
  /** Required `typ` of the header, such as `at+jwt`. Default: any. */
  type: option<string>(),
  /** Whether a token must have an `exp`. Default: true. */
  expiryRequired: true,
  /** Seconds by which the issuer's clock may differ. Default: 5. */
  clockToleranceS: option<number>(),
};

/** Which tokens are valid. Needs `secret`, `publicKeys` or `jwksUrl`; a secret can stand beside either of the others. */
export type JwtOptions = Partial<Readonly<typeof jwtDefaults>>;
