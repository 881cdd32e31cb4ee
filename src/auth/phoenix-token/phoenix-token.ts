import { createHmac, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import { tokenTables } from "../../options/option-tables.js";
import { checkNames } from "../../options/read-options.js";
import type { Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import type { Json } from "../../shared/json.js";
import { toSendable } from "../../shared/sendable.js";
import { invalidOption } from "../token.js";
import { decodeTerm, encodeTuple } from "./term.js";

/** Options of a signer of Phoenix tokens. */
export interface PhoenixTokenOptions {
  /** Phoenix's `secret_key_base`, at least 20 bytes. With a list, the first signs and all verify. */
  readonly secret: string | readonly string[];
  /** The purpose of the tokens, such as "user auth". Tokens with another salt are invalid. */
  readonly salt: string;
  readonly clock: Pick<Clock, "now">;
}

/** Options of one token. */
export interface SignOptions {
  /** Seconds since 1970. Default: now. */
  readonly signedAtSeconds?: number;
  /** `Infinity`: never expires. Default: 86,400, a day. */
  readonly maxAgeSeconds?: number;
}

/** Options of one verification. */
export interface VerifyOptions {
  /** Overrides the maximum age in the token. `Infinity`: never expires. */
  readonly maxAgeSeconds?: number;
}

/** The data of a valid token, or the reason for the refusal. */
export type PhoenixTokenResult =
  | {
      readonly ok: true;
      readonly data: Json;
      readonly signedAtMs: number;
      /** The last millisecond in which the token is valid. `Infinity`: never expires. */
      readonly expiresAtMs: number;
    }
  | { readonly ok: false; readonly reason: PhoenixTokenRefusal };

/** `not_yet_valid`: the clock of the node that signed it is ahead. */
type PhoenixTokenRefusal = "missing" | "invalid" | "expired" | "not_yet_valid";

/** Creates and verifies tokens that are compatible with `Phoenix.Token`. */
export interface PhoenixToken {
  /**
   * Creates a signed token. Its data can be read without the secret.
   *
   * @example
   * ```ts
   * const token = tokens.sign("ada", { maxAgeSeconds: 3_600 });
   * ```
   */
  sign(data: Json, options?: SignOptions): string;

  /**
   * Verifies a signed token. Accepts any value.
   *
   * @example
   * ```ts
   * const checked = tokens.verify(tokens.sign("ada"));
   * console.log(checked.ok ? checked.data : checked.reason);
   * ```
   */
  verify(token: unknown, options?: VerifyOptions): PhoenixTokenResult;
}

const secretBytesMin = 20;
/** A longer token is invalid. */
const tokenBytesMax = 65_536;
const defaultMaxAgeSeconds = 86_400;
/** How far the clock of the node that signed a token may be ahead, as for JSON Web Tokens. */
const clockToleranceMs = 5_000;

/** The first part of each token: "HS256" in base64url. */
const head = "SFMyNTY";

const reading = { error: invalidOption };

/** Derives the keys, which is slow on purpose. Create one object for each salt, not for each token. */
export function createPhoenixToken(options: PhoenixTokenOptions): PhoenixToken {
  checkNames(tokenTables.phoenixToken, options, reading);
  const { clock } = options;
  const keys = deriveKeys(options);

  return {
    sign(data, given = {}) {
      checkNames(tokenTables.sign, given, reading);

      const { signedAtSeconds, maxAgeSeconds = defaultMaxAgeSeconds } = given;
      const signedAtMs = signedAtSeconds === undefined ? clock.now() : Math.trunc(signedAtSeconds * 1000);
      const signed = `${head}.${pack(data, signedAtMs, maxAgeSeconds).toString("base64url")}`;
      const token = `${signed}.${signatureOf(signed, keys[0])}`;
      if (token.length <= tokenBytesMax) return token;
      throw new SimurghError("token_data_invalid", `the token would exceed ${tokenBytesMax} bytes`);
    },
    verify(token, given = {}) {
      checkNames(tokenTables.verify, given, reading);

      const { maxAgeSeconds } = given;
      if (Number.isNaN(maxAgeSeconds)) throw invalidOption("maxAgeSeconds is not a number");
      if (token === undefined || token === null) return refused("missing");
      if (typeof token !== "string" || token.length > tokenBytesMax) return refused("invalid");

      const end = token.lastIndexOf(".");
      const signed = token.slice(0, end);
      const signature = Buffer.from(token.slice(end + 1));
      const isSigned = keys.some((key) => isEqual(Buffer.from(signatureOf(signed, key)), signature));
      if (!isSigned) return refused("invalid");

      const message = Buffer.from(signed.slice(head.length + 1), "base64url");
      return unpack(message, maxAgeSeconds, clock.now());
    },
  };
}

function signatureOf(signed: string, key: Uint8Array): string {
  return createHmac("sha256", key).update(signed).digest("base64url");
}

/** Compares in constant time. */
function isEqual(expected: Uint8Array, given: Uint8Array): boolean {
  return expected.length === given.length && timingSafeEqual(expected, given);
}

function refused(reason: PhoenixTokenRefusal): PhoenixTokenResult {
  return { ok: false, reason };
}

function pack(data: Json, signedAtMs: number, maxAgeSeconds: number): Buffer {
  try {
    if (!Number.isFinite(signedAtMs)) throw new RangeError("signedAtSeconds must be finite");
    return encodeTuple([
      JSON.parse(JSON.stringify(toSendable(data, { root: "data" }))),
      signedAtMs,
      maxAgeSeconds,
    ]);
  } catch (cause) {
    throw new SimurghError("token_data_invalid", "the token's data cannot be serialized as JSON", { cause });
  }
}

function unpack(message: Uint8Array, maxAgeAsked: number | undefined, nowMs: number): PhoenixTokenResult {
  const term = decodeTerm(message);
  const [data, signedAtMs, signedAge, ...extra] = Array.isArray(term) ? term : [];
  const maxAgeSeconds = maxAgeAsked ?? (signedAge === "infinity" ? Number.POSITIVE_INFINITY : signedAge);
  if (
    data === undefined ||
    typeof signedAtMs !== "number" ||
    typeof maxAgeSeconds !== "number" ||
    extra.length > 0
  )
    return refused("invalid");

  const expiresAtMs = signedAtMs + Math.trunc(maxAgeSeconds * 1000);
  if (maxAgeSeconds <= 0) return refused("expired");
  if (signedAtMs > nowMs + clockToleranceMs && expiresAtMs !== Number.POSITIVE_INFINITY)
    return refused("not_yet_valid");
  return expiresAtMs < nowMs ? refused("expired") : { ok: true, data, signedAtMs, expiresAtMs };
}

/** The keys of all secrets. The first one signs. */
function deriveKeys({ secret, salt }: PhoenixTokenOptions): readonly [Uint8Array, ...Uint8Array[]] {
  // Callers without types can leave them out.
  const [first, ...others] = [secret ?? []].flat();
  if (first === undefined || salt === undefined)
    throw invalidOption(`there is no ${first === undefined ? "secret" : "salt"}`);

  const derive = (one: string): Uint8Array => {
    if (Buffer.byteLength(one) >= secretBytesMin) return pbkdf2Sync(one, salt, 1_000, 32, "sha256");
    throw invalidOption(`a secret has fewer than ${secretBytesMin} bytes`);
  };
  return [derive(first), ...others.map(derive)];
}
