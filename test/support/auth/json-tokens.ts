import type { TokenVerifier } from "../../../src/auth/token.js";
import type { Handshake } from "../../../src/sockets/connect-request.js";

/** Claims of a token, by their names in JWT. */
export interface Claims {
  readonly sub?: string;
  readonly jti?: string;
  readonly iat?: number;
  readonly exp?: number;
  readonly [claim: string]: unknown;
}

/** Returns a token that is the JSON of its claims, without a signature. */
export const jsonToken = (claims: Claims): string => JSON.stringify(claims);

/** Gives such a token the shape of a JSON Web Token. */
export const asJwt = (json: string): string => `header.${Buffer.from(json).toString("base64url")}.signature`;

/** Accepts all tokens that are JSON, including expired ones. Checks no signatures. */
export const jsonVerifier: TokenVerifier = {
  verify(text) {
    try {
      const [, encoded] = /^header\.(.*)\.signature$/.exec(text) ?? [];
      const claims: Claims = JSON.parse(encoded ? Buffer.from(encoded, "base64url").toString() : text);
      const { sub: subject, jti: tokenId, iat: issuedAtS, exp: expiresAtS } = claims;
      return { ok: true, token: { subject, tokenId, issuedAtS, expiresAtS, claims } };
    } catch {
      return { ok: false, reason: "invalid" };
    }
  },
};

/** The `sec-websocket-protocol` header of a client with a token. */
export function offeredAs(token: string): string {
  return `phoenix, base64url.bearer.phx.${Buffer.from(token).toString("base64").replaceAll("=", "")}`;
}

/** The headers of a handshake with a token. */
export function withToken(token: string): Partial<Handshake> {
  return { headers: { host: "app.example:4000", "sec-websocket-protocol": offeredAs(token) } };
}
