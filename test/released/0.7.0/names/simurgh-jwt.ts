import type * as released from "simurgh/jwt";
import type { Accepts, Has } from "../type-checks.js";

export { type JwtAlgorithm, type JwtOptions, type JwtSurroundings, type PublicKey, type SystemJwtOptions, jwt } from "simurgh/jwt";

export type Members = [
  Accepts<released.JwtAlgorithm, "ES256" | "ES384" | "ES512" | "Ed25519" | "EdDSA" | "HS256" | "HS384" | "HS512" | "PS256" | "PS384" | "PS512" | "RS256" | "RS384" | "RS512">,
  Has<released.JwtOptions, "algorithms" | "audience" | "clockToleranceS" | "expiryRequired" | "issuer" | "jwks" | "jwksUrl" | "publicKeys" | "secret" | "type">,
  Has<released.JwtSurroundings, "clock" | "logger">,
  Has<released.PublicKey, "kty">,
  Has<released.SystemJwtOptions, "algorithms" | "audience" | "clock" | "clockToleranceS" | "expiryRequired" | "issuer" | "jwks" | "jwksUrl" | "logger" | "publicKeys" | "secret" | "type">,
];
