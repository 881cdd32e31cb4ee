import { constants, createHmac, generateKeyPairSync, type KeyObject, sign } from "node:crypto";

/** A key pair, with the public key as JWK and PEM. */
export interface Pair {
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
  readonly jwk: { readonly kty: string; readonly [member: string]: unknown };
  readonly pem: string;
}

function pairOf({ privateKey, publicKey }: { privateKey: KeyObject; publicKey: KeyObject }): Pair {
  const { kty = "", ...rest } = publicKey.export({ format: "jwk" });
  const pem = publicKey.export({ format: "pem", type: "spki" }).toString();
  return { privateKey, publicKey, jwk: { kty, ...rest }, pem };
}

/** A new RSA key pair. */
export function rsaPair(bits = 2048): Pair {
  return pairOf(generateKeyPairSync("rsa", { modulusLength: bits }));
}

/** A new key pair on an elliptic curve. */
export function ecPair(namedCurve = "P-256"): Pair {
  return pairOf(generateKeyPairSync("ec", { namedCurve }));
}

/** A new Ed25519 key pair. */
export function edPair(): Pair {
  return pairOf(generateKeyPairSync("ed25519"));
}

/** The start time of a {@link FakeClock}, in seconds since 1970. */
export const startS = 1_700_001_000;

/** Claims that are valid at {@link startS}. */
export const goodClaims = { sub: "user-1", iat: startS - 10, exp: startS + 600 };

const encode = (value: unknown): string =>
  Buffer.from(typeof value === "string" ? value : JSON.stringify(value)).toString("base64url");

/** Returns the signature of `input`. */
export type Signer = (input: Buffer, alg: string) => Buffer;

/** Signs with a secret. */
export function bySecret(secret: string | Uint8Array): Signer {
  return (input, alg) =>
    createHmac(`sha${alg.slice(2)}`, secret)
      .update(input)
      .digest();
}

/** Signs with a private key. Uses `node:crypto` directly, not the code under test. */
export function byKey({ privateKey: key }: Pair): Signer {
  return (input, alg) => {
    if (alg.startsWith("Ed")) return sign(null, input, key);
    const padding = alg.startsWith("PS") ? constants.RSA_PKCS1_PSS_PADDING : constants.RSA_PKCS1_PADDING;
    const extra = alg.startsWith("ES") ? ({ dsaEncoding: "ieee-p1363" } as const) : { padding };
    return sign(`sha${alg.slice(2)}`, input, { key, saltLength: constants.RSA_PSS_SALTLEN_DIGEST, ...extra });
  };
}

/** Creates a token with any header and claims. Strings are encoded unchanged. */
export function forge(header: object | string, claims: object | string, signer: Signer): string {
  const input = `${encode(header)}.${encode(claims)}`;
  const alg = typeof header === "object" && "alg" in header ? String(header.alg) : "HS256";
  return `${input}.${signer(Buffer.from(input), alg).toString("base64url")}`;
}
