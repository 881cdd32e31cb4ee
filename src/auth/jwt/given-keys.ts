import { createPublicKey, createSecretKey, type KeyObject, X509Certificate } from "node:crypto";
import type { JwtOptions, PublicKey } from "../../options/jwt-options.js";
import { invalidOption } from "../token.js";
import { fitsAlgorithm, isSecretAlgorithm, type JwtAlgorithm, rsaBitsMin } from "./algorithms.js";

/** Checks secrets. Throws `token_config_invalid` for a secret that is too short for an allowed algorithm. */
export function secretKeys(
  secret: JwtOptions["secret"],
  allowed: ReadonlySet<JwtAlgorithm>,
): readonly KeyObject[] {
  if (!secret) return [];
  const keys = [secret].flat().map((one) => createSecretKey(Buffer.from(one)));
  if (keys.length === 0) throw invalidOption("secret must not be an empty list");

  for (const algorithm of [...allowed].filter(isSecretAlgorithm)) {
    // RFC 7518, section 3.2: at least the bytes of the digest.
    const min = Number(algorithm.slice(2)) / 8;
    if (keys.some(({ symmetricKeySize = 0 }) => symmetricKeySize < min))
      throw invalidOption(`${algorithm} requires secrets of at least ${min} bytes`);
  }
  return keys;
}

/** What the header of a token tells about its key. */
export interface KeyHint {
  readonly alg: JwtAlgorithm;
  readonly kid?: string | undefined;
}

/** Keys that may have signed a token with this header. Undefined: the keys are unavailable now. */
export type FindKeys = (hint: KeyHint) => Promise<readonly KeyObject[] | undefined>;

/** Checks public keys. Throws `token_config_invalid` for private, short and unreadable ones. */
export function publicKeys(keys: readonly PublicKey[]): FindKeys {
  if (!Array.isArray(keys) || keys.length === 0) throw invalidOption("publicKeys must be a list of keys");

  const all = keys.map((given, index) => {
    // PEM has none of these members. Such a key matches every token.
    const { kid, alg, use }: { readonly [member: string]: unknown } = typeof given === "string" ? {} : given;
    return { key: readKey(given, index), kid, alg, use };
  });

  // Some programs write `null` for a member without a value.
  const matches = (member: unknown, wanted: string | undefined) =>
    typeof member !== "string" || wanted === undefined || member === wanted;

  return async (hint) => {
    const found = all.filter(
      ({ key, kid, alg, use }) =>
        fitsAlgorithm(key, hint.alg) &&
        matches(alg, hint.alg) &&
        matches(kid, hint.kid) &&
        matches(use, "sig"),
    );
    return found.map(({ key }) => key);
  };
}

function readKey(given: PublicKey, index: number): KeyObject {
  const fault = (what: string): Error => invalidOption(`publicKeys[${index}] ${what}`);
  const key = typeof given === "string" ? plainPem(given) : given;

  // A file can have a certificate or parameters before its private key, so the whole text is searched.
  const isPrivate =
    typeof key === "string" ? `${given}${key}`.includes("PRIVATE KEY") : "d" in key || "k" in key;
  if (isPrivate) throw fault("is a private key or a secret: a verifier needs the public key");

  let publicKey: KeyObject;
  try {
    if (typeof key !== "string") publicKey = createPublicKey({ key: { ...key }, format: "jwk" });
    else publicKey = key.includes("CERTIFICATE") ? new X509Certificate(key).publicKey : createPublicKey(key);
  } catch {
    // OpenSSL's message does not help, and the key must not be logged.
    throw fault("cannot be read: expected PEM or a JSON Web Key");
  }

  if (publicKey.asymmetricKeyType === "rsa-pss")
    throw fault("has the type RSASSA-PSS: pass an RSA key, which also verifies PS256");
  const { modulusLength = rsaBitsMin } = publicKey.asymmetricKeyDetails ?? {};
  if (modulusLength < rsaBitsMin) throw fault(`has fewer than ${rsaBitsMin} bits`);
  return publicKey;
}

/** PEM as environment variables contain it: on one line, with `\n` as text, encoded as Base64, or without its first and last line. */
function plainPem(text: string): string {
  const decoded = Buffer.from(text, "base64").toString("latin1");
  const whole = (decoded.includes("-----BEGIN") ? decoded : text).replaceAll("\\n", "\n");

  const [, label = "PUBLIC KEY", body = whole] = /-----BEGIN ([A-Z ]+)-----([^-]+)/.exec(whole) ?? [];
  const lines = body.replace(/[\s"']/g, "").match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`].join("\n");
}
