import { constants, createHmac, type KeyObject, timingSafeEqual, verify } from "node:crypto";

/** The supported algorithms, each with the kind of its keys. `none` is not one. */
const keyKinds = {
  HS256: "secret",
  HS384: "secret",
  HS512: "secret",
  RS256: "rsa",
  RS384: "rsa",
  RS512: "rsa",
  PS256: "rsa",
  PS384: "rsa",
  PS512: "rsa",
  ES256: "prime256v1",
  ES384: "secp384r1",
  ES512: "secp521r1",
  EdDSA: "ed25519",
  Ed25519: "ed25519",
} as const;

/** A supported algorithm. Those with `HS` use a shared secret, the others a public key. */
export type JwtAlgorithm = keyof typeof keyKinds;

// The table has no other keys.
export const jwtAlgorithms = Object.keys(keyKinds) as JwtAlgorithm[];

export function isJwtAlgorithm(name: unknown): name is JwtAlgorithm {
  return jwtAlgorithms.some((one) => one === name);
}

export function isSecretAlgorithm(name: JwtAlgorithm): boolean {
  return keyKinds[name] === "secret";
}

export function fitsAlgorithm(key: KeyObject, name: JwtAlgorithm): boolean {
  return keyKinds[name] === (key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType);
}

export const rsaBitsMin = 2048;

/**
 * Whether `key` signed `text`. `node:crypto` verifies at once. Web Crypto, which jose uses, gives every signature to another thread, and
 * that takes longer than the work itself. Throws for an RSA key that is too short.
 */
export function isSignedBy(key: KeyObject, alg: JwtAlgorithm, text: string, signature: Buffer): boolean {
  const digest = `sha${alg.slice(2)}`;
  if (isSecretAlgorithm(alg)) {
    const expected = createHmac(digest, key).update(text).digest();
    return expected.length === signature.length && timingSafeEqual(expected, signature);
  }

  const { modulusLength = rsaBitsMin } = key.asymmetricKeyDetails ?? {};
  if (modulusLength < rsaBitsMin) throw new TypeError(`an RSA key must be at least ${rsaBitsMin} bits`);

  const data = Buffer.from(text);
  if (alg.startsWith("Ed")) return verify(null, data, key, signature);
  if (alg.startsWith("ES")) return verify(digest, data, { key, dsaEncoding: "ieee-p1363" }, signature);
  const padding = alg.startsWith("PS") ? constants.RSA_PKCS1_PSS_PADDING : constants.RSA_PKCS1_PADDING;
  return verify(digest, data, { key, padding, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }, signature);
}
