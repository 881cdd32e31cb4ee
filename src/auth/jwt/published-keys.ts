import { KeyObject } from "node:crypto";
import {
  type CryptoKey,
  createRemoteJWKSet,
  customFetch,
  errors,
  type FetchImplementation,
  type RemoteJWKSetOptions,
} from "jose";
import { invalidOption } from "../token.js";
import type { FindKeys, KeyHint } from "./given-keys.js";
import type { JwtSurroundings } from "./surroundings.js";

/** Keys that are tried for a token whose header has no `kid`. */
const keysTriedMax = 8;

/** Milliseconds without a request after a failed one. Clients are told to come back after the same time. */
const retryMs = 5_000;

/** The keys that an issuer publishes. jose fetches and caches them. Throws `token_config_invalid`. */
export function publishedKeys(
  url: URL,
  options: RemoteJWKSetOptions,
  { clock, logger }: JwtSurroundings,
): FindKeys {
  let failure: unknown;
  let retryAtMs = Number.NEGATIVE_INFINITY;
  const request = options[customFetch] ?? fetch;

  // After a failure jose fetches again for every token.
  const limitedFetch: FetchImplementation = async (...args) => {
    if (clock.monotonic() < retryAtMs) throw failure;
    const answer = await request(...args);
    if (answer.status === 200) return answer;

    // A redirect is not followed, because it could lead to other keys.
    const to = answer.headers.get("location");
    throw new Error(`expected 200 OK, not ${answer.status}${to === null ? "" : `: jwksUrl must be ${to}`}`);
  };

  let find: ReturnType<typeof createRemoteJWKSet>;
  try {
    find = createRemoteJWKSet(url, { ...options, [customFetch]: limitedFetch });
  } catch (cause) {
    throw invalidOption(`jwks: ${reasonOf(cause)}`);
  }

  return async (hint) => {
    try {
      const keys = await matchingKeys(find, hint);
      // jose declares the same type for all runtimes.
      return keys.map((key) => KeyObject.from(key as Parameters<typeof KeyObject.from>[0]));
    } catch (cause) {
      if (clock.monotonic() >= retryAtMs) {
        failure = cause;
        retryAtMs = clock.monotonic() + retryMs;
        // The query may contain a secret.
        logger.warn("token keys cannot be fetched", {
          url: url.origin + url.pathname,
          error: reasonOf(cause),
          fix: "check jwksUrl, and that this node can reach the issuer",
        });
      }
      return undefined;
    }
  };
}

/** The keys of the set that match a header. Rejects when they cannot be fetched. */
async function matchingKeys(
  find: ReturnType<typeof createRemoteJWKSet>,
  { alg, kid }: KeyHint,
): Promise<CryptoKey[]> {
  try {
    return [await find(kid === undefined ? { alg } : { alg, kid })];
  } catch (cause) {
    // The set has no such key, or the runtime cannot import it.
    if (cause instanceof errors.JWKSNoMatchingKey || cause instanceof DOMException) return [];
    if (!(cause instanceof errors.JWKSMultipleMatchingKeys)) throw cause;

    const keys: CryptoKey[] = [];
    for await (const key of cause) {
      keys.push(key);
      if (keys.length === keysTriedMax) break;
    }
    return keys;
  }
}

/** `fetch` reports every network error as "fetch failed", with the reason as the cause. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof errors.JWKSInvalid)
    return `${error.message}: jwksUrl must be the jwks_uri in the issuer's openid-configuration`;

  const { message, cause } = error;
  if (!(cause instanceof Error)) return message;
  // An error for several addresses has a code and no message.
  return `${message}: ${cause.message || ("code" in cause ? cause.code : cause.name)}`;
}
