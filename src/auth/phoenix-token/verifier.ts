import { refuseExtra, refuseUnset } from "../../options/option-checks.js";
import { tokenTables } from "../../options/option-tables.js";
import { checkNames } from "../../options/read-options.js";
import { isRecord, type Json, readId } from "../../shared/json.js";
import { invalidOption, type TokenVerifier, type Verification, type VerifiedToken } from "../token.js";
import type { PhoenixToken, PhoenixTokenResult, VerifyOptions } from "./phoenix-token.js";

/** Options of {@link phoenixTokenVerifier}. */
export interface PhoenixTokenVerifierOptions extends VerifyOptions {
  readonly tokens: PhoenixToken;
  /**
   * Converts the data to claims. Undefined refuses the token. Default: the members of a map; `sub` for a string or an
   * integer; `data` for all other data.
   */
  readonly claims?: (data: Json) => Readonly<Record<string, unknown>> | undefined;
}

/**
 * Verifies tokens of `Phoenix.Token` for the `auth` of a socket. `sub` and `jti` in the data are subject and token id.
 *
 * @example
 * ```ts
 * socket({ auth: { verifier: phoenixTokenVerifier({ tokens }) } });
 * ```
 */
export function phoenixTokenVerifier(options: PhoenixTokenVerifierOptions): TokenVerifier;
export function phoenixTokenVerifier(options: PhoenixTokenVerifierOptions, extra?: unknown): TokenVerifier {
  refuseExtra("phoenixTokenVerifier", extra, invalidOption);
  checkNames(tokenTables.phoenixTokenVerifier, options, { error: invalidOption });
  refuseUnset(
    "phoenixTokenVerifier()",
    options,
    ["claims"],
    "to accept any data, leave it out",
    invalidOption,
  );

  const { tokens, claims = defaultClaims, maxAgeSeconds } = options;
  if (typeof tokens?.verify !== "function")
    throw invalidOption("tokens must be the result of phoenixToken({ secret, salt })");

  return {
    verify(text) {
      const checked = tokens.verify(text, maxAgeSeconds === undefined ? {} : { maxAgeSeconds });
      if (checked.ok) return toVerification(checked, claims);
      return checked.reason === "invalid" ? { ...checked, fix: WRONG_KEY } : checked;
    },
  };
}

const WRONG_KEY = "phoenixToken needs the secret_key_base and the salt of the program that signs the tokens";

function toVerification(
  { data, signedAtMs, expiresAtMs }: PhoenixTokenResult & { readonly ok: true },
  read: NonNullable<PhoenixTokenVerifierOptions["claims"]>,
): Verification {
  const found = read(data);
  if (found === undefined) return { ok: false, reason: "wrong_claim" };

  // Without a prototype, so that `__proto__` is an ordinary claim.
  const claims: Record<string, unknown> = Object.assign(Object.create(null), found);
  const { sub, jti } = claims;
  const token: VerifiedToken = {
    subject: readId(sub),
    tokenId: readId(jti),
    issuedAtS: signedAtMs / 1000,
    expiresAtS: expiresAtMs === Number.POSITIVE_INFINITY ? undefined : expiresAtMs / 1000,
    claims,
  };
  return { ok: true, token };
}

function defaultClaims(data: Json): Readonly<Record<string, unknown>> {
  const id = readId(data);
  if (id !== undefined) return { sub: id, data };
  return isRecord(data) ? data : { data };
}
