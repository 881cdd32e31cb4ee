import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, it } from "vitest";
import type { JwtOptions } from "../../../src/options/jwt-options.js";
import { jwt } from "../../../src/system/jwt.js";
import {
  byKey,
  bySecret,
  ecPair,
  edPair,
  forge,
  goodClaims,
  rsaPair,
  type Signer,
} from "../../support/auth/jwts.js";
import { MemoryLogger } from "../../support/channels/node.js";
import { FakeClock } from "../../support/fake-clock.js";

const secret = "a secret of the verifier and the signer only";
const [rsa, p256, ed] = [rsaPair(), ecPair(), edPair()];
const published = [{ ...rsa.jwk, kid: "r1" }, p256.jwk, ed.jwk];
const unsigned: Signer = () => Buffer.alloc(0);
const good = forge({ alg: "HS256" }, goodClaims, bySecret(secret));
const [head = "", body = "", signature = ""] = good.split(".");

function make(options: JwtOptions, logger = new MemoryLogger()) {
  return jwt({ ...options, clock: new FakeClock(), logger });
}

async function reason(
  text: string,
  options: JwtOptions = { secret, publicKeys: published },
): Promise<string> {
  const logger = new MemoryLogger();
  const checked = await make(options, logger).verify(text);
  // Clients cannot fill the log with invalid tokens.
  expect(logger.lines).toEqual([]);
  return checked.ok ? "passed" : checked.reason;
}

describe("the algorithm of a JWT", () => {
  it("is accepted if it matches the key", async () => expect(await reason(good)).toBe("passed"));

  it.each(["none", "None", "NONE", "nOnE", "", " none", "HS256 ", "hs256", "HS1", "RS1", "ES256K", "dir"])(
    "is refused: %j",
    async (alg) => {
      expect(await reason(forge({ alg }, goodClaims, unsigned))).toBe("invalid");
      expect(await reason(`${forge({ alg }, goodClaims, unsigned)}${signature}`)).toBe("invalid");
    },
  );

  it.each([null, 1, true, ["HS256"], { name: "HS256" }, undefined])("is refused: %j", async (alg) => {
    expect(await reason(forge({ alg }, goodClaims, () => bySecret(secret)(Buffer.from("x"), "HS256")))).toBe(
      "invalid",
    );
  });

  it.each(["toString", "__proto__", "constructor", "hasOwnProperty"])("is refused: %s", async (alg) => {
    expect(await reason(forge({ alg }, goodClaims, unsigned))).toBe("invalid");
  });

  it.each([
    ["PEM text", rsa.pem],
    ["PEM text without its last newline", rsa.pem.trimEnd()],
    ["DER bytes", new Uint8Array(rsa.publicKey.export({ format: "der", type: "spki" }))],
    ["JSON", JSON.stringify(rsa.jwk)],
    ["modulus", Buffer.from(String(rsa.jwk.n), "base64url")],
  ])("cannot turn a public key into a secret: its %s", async (_form, key) => {
    for (const alg of ["HS256", "HS384", "HS512"]) {
      const text = forge({ alg, kid: "r1" }, goodClaims, bySecret(key));
      expect(await reason(text, { publicKeys: [rsa.pem] })).toBe("invalid");
      expect(await reason(text)).toBe("invalid");
    }
  });

  it("cannot turn the secret into a public key", async () => {
    const text = forge({ alg: "RS256" }, goodClaims, (input) => bySecret(secret)(input, "HS256"));
    expect(await reason(text, { secret })).toBe("invalid");
    expect(await reason(text)).toBe("invalid");
  });

  it("must match the type of the key", async () => {
    for (const alg of ["RS256", "PS256", "EdDSA", "ES384", "ES512"])
      expect(
        await reason(
          forge({ alg }, goodClaims, (input) => byKey(p256)(input, "ES256")),
          {
            publicKeys: [p256.pem],
          },
        ),
      ).toBe("invalid");
  });

  it("must match the alg and use of a JWK", async () => {
    const publicKeys = [{ ...rsa.jwk, alg: "PS256" }];
    expect(await reason(forge({ alg: "PS256" }, goodClaims, byKey(rsa)), { publicKeys })).toBe("passed");
    expect(await reason(forge({ alg: "RS256" }, goodClaims, byKey(rsa)), { publicKeys })).toBe("invalid");
    const forEncryption = [{ ...rsa.jwk, use: "enc" }];
    const text = forge({ alg: "RS256" }, goodClaims, byKey(rsa));
    expect(await reason(text, { publicKeys: forEncryption })).toBe("invalid");
  });
});

describe("a JWT with a manipulated header", () => {
  const evil = rsaPair();
  it.each([
    ["jwk", { jwk: evil.jwk }],
    ["x5c", { x5c: ["MIIB"] }],
    ["a kid with a path", { kid: "../../../../dev/null" }],
    ["a kid with SQL", { kid: "' OR 1=1 --" }],
    ["a kid that is an array", { kid: ["r1"] }],
    ["a kid that is null", { kid: null }],
  ])("is refused: %s", async (_what, header) => {
    expect(await reason(forge({ alg: "RS256", ...header }, goodClaims, byKey(evil)))).toBe("invalid");
  });

  it.each(["jku", "x5u"])("is refused without a request to its address: %s", async (field) => {
    let requests = 0;
    const server = createServer((_request, response) => {
      requests += 1;
      response.end(JSON.stringify({ keys: [evil.jwk] }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo; // It listens on a port.
    const header = { alg: "RS256", [field]: `http://127.0.0.1:${port}/keys` };
    expect(await reason(forge(header, goodClaims, byKey(evil)))).toBe("invalid");
    server.close();
    expect(requests).toBe(0);
  });

  it("is refused if its kid is not that of the signing key", async () => {
    expect(await reason(forge({ alg: "RS256", kid: "r1" }, goodClaims, byKey(evil)))).toBe("invalid");
    expect(await reason(forge({ alg: "RS256", kid: "r2" }, goodClaims, byKey(rsa)))).toBe("invalid");
    // A JWK without a kid is tried for every kid.
    expect(await reason(forge({ alg: "ES256", kid: "r1" }, goodClaims, byKey(p256)))).toBe("passed");
    expect(await reason(forge({ alg: "ES256", kid: "r1" }, goodClaims, byKey(ecPair())))).toBe("invalid");
  });

  it("is refused if it has a crit header", async () => {
    const signed = (header: object) => forge({ alg: "HS256", ...header }, goodClaims, bySecret(secret));
    expect(await reason(signed({ crit: ["exp"], exp: 1 }))).toBe("invalid");
    expect(await reason(signed({ crit: ["b64"], b64: false }))).toBe("invalid");
    expect(await reason(signed({ crit: [] }))).toBe("invalid");
  });
});

describe("a manipulated JWT", () => {
  const flip = (text: string, at: number) =>
    `${text.slice(0, at)}${text[at] === "A" ? "B" : "A"}${text.slice(at + 1)}`;

  it("is refused with any changed character", async () => {
    const made = make({ secret });
    for (let at = 0; at < good.length; at++)
      expect((await made.verify(flip(good, at))).ok, `character ${at}`).toBe(false);
    // Two bits of the last character are unused, so three other characters decode to the same bytes.
    const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    const bytes = Buffer.from(signature, "base64url");
    const variants = [...alphabet].map((last) => `${signature.slice(0, -1)}${last}`);
    const same = variants.filter((one) => one !== signature && Buffer.from(one, "base64url").equals(bytes));
    expect(same).toHaveLength(3);
    for (const one of same) expect(await reason(`${head}.${body}.${one}`)).toBe("invalid");
  });

  it("is refused with any truncation", async () => {
    const made = make({ secret });
    for (let at = 0; at < good.length; at++)
      expect((await made.verify(good.slice(0, at))).ok, `${at}`).toBe(false);
  });

  it.each([
    ["an empty string", ""],
    ["only dots", ".."],
    ["too few parts", `${head}.${body}`],
    ["too many parts", `${good}.${signature}`],
    ["no signature", `${head}.${body}.`],
    ["no header", `.${body}.${signature}`],
    ["padding", `${good}=`],
    ["spaces around it", ` ${good} `],
    ["a line break", `${good}\n`],
    ["a Bearer prefix", `Bearer ${good}`],
    ["other claims", `${head}.${Buffer.from('{"exp":9e9}').toString("base64url")}.${signature}`],
    ["the standard Base64 alphabet", good.replaceAll("-", "+").replaceAll("_", "/").concat("==")],
    ["the JSON serialization", JSON.stringify({ payload: body, protected: head, signature })],
    ["NUL bytes", `${good}\0`],
    ["an unpaired surrogate", `${good}\ud800`],
  ])("is refused: %s", async (_what, text) => expect(await reason(text)).toBe("invalid"));

  it.each([
    ["an array", "[1]"],
    ["a string", '"x"'],
    ["invalid JSON", "{exp:1}"],
    ["empty", ""],
    ["null", "null"],
    ["a replacement character", "\ufffd"],
    ["a deeply nested array", `${"[".repeat(2_000)}${"]".repeat(2_000)}`],
  ])("is refused with a valid signature if its claims are %s", async (_what, claims) => {
    expect(await reason(forge({ alg: "HS256" }, claims, bySecret(secret)))).toBe("invalid");
  });

  it("is refused if it is signed with another secret or key", async () => {
    expect(await reason(forge({ alg: "HS256" }, goodClaims, bySecret(`${secret} `)))).toBe("invalid");
    expect(await reason(forge({ alg: "EdDSA" }, goodClaims, byKey(edPair())))).toBe("invalid");
    // Some libraries accepted an ECDSA signature of zeros.
    expect(await reason(forge({ alg: "ES256" }, goodClaims, () => Buffer.alloc(64)))).toBe("invalid");
    const der = forge({ alg: "ES256" }, goodClaims, () => Buffer.from("3006020100020100", "hex"));
    expect(await reason(der)).toBe("invalid");
  });
});

describe("invalid JWT options", () => {
  const pss = generateKeyPairSync("rsa-pss", { modulusLength: 2048 });
  const pssPem = pss.publicKey.export({ format: "pem", type: "spki" }).toString();
  const privatePem = rsa.privateKey.export({ format: "pem", type: "pkcs8" }).toString();
  const jwksUrl = "https://id.example/keys";
  const named = { issuer: "i", audience: "a" };
  it.each([
    ["no key", {}, "no key"],
    ["a short secret", { secret: "x".repeat(31) }, "32 bytes"],
    ["a secret shorter than its digest", { secret: "x".repeat(63), algorithms: ["HS512"] }, "64 bytes"],
    ["one short secret of several", { secret: [secret, "short"] }, "32 bytes"],
    ["no secrets", { secret: [] }, "secret must not be an empty list"],
    ["no public keys", { publicKeys: [] }, "publicKeys must be a list"],
    ["no algorithms", { secret, algorithms: [] }, "algorithms must not be empty"],
    ["the algorithm none", { secret, algorithms: ["none"] }, '"none" is not a supported algorithm'],
    ["an algorithm without a key", { secret, algorithms: ["RS256"] }, "no key for RS256"],
    ["HS without a secret", { publicKeys: [rsa.pem], algorithms: ["HS256"] }, "no key for HS256"],
    ["a private key", { publicKeys: [privatePem] }, "is a private key"],
    ["a private key after others", { publicKeys: [rsa.pem + privatePem] }, "is a private key"],
    ["a private JWK", { publicKeys: [{ ...rsa.jwk, d: "x" }] }, "is a private key"],
    ["a symmetric JWK", { publicKeys: [{ kty: "oct", k: "AAAA" }] }, "or a secret"],
    ["text that is not a key", { publicKeys: ["hello"] }, "cannot be read"],
    ["an object that is not a key", { publicKeys: [{ kty: "EC" }] }, "cannot be read"],
    ["a short RSA key", { publicKeys: [rsaPair(1024).pem] }, "2048 bits"],
    ["a key of the type RSASSA-PSS", { publicKeys: [pssPem] }, "pass an RSA key"],
    ["a published key set without an issuer and an audience", { jwksUrl }, "issuer and audience"],
    ["a published key set without an audience", { jwksUrl, issuer: "i" }, "issuer and audience"],
    ["an invalid URL", { jwksUrl: "keys", ...named }, "not a URL"],
    ["a password in a URL", { jwksUrl: "https://u:p@id.example/keys", ...named }, "credentials"],
    ["a URL without TLS", { jwksUrl: "http://id.example/keys", ...named }, "not https:"],
    ["two sources of public keys", { jwksUrl, publicKeys: [rsa.pem], ...named }, "not both"],
    ["an empty issuer", { secret, issuer: "" }, "issuer must be"],
    ["an empty list of audiences", { secret, audience: [] }, "audience must be"],
    ["a tolerance that is not a number", { secret, clockToleranceS: Number.NaN }, "clockToleranceS"],
    ["an infinite tolerance", { secret, clockToleranceS: Number.POSITIVE_INFINITY }, "clockToleranceS"],
  ] as unknown as [string, JwtOptions, string][])("are refused: %s", (_what, options, message) => {
    expect(() => make(options)).toThrow(message);
    expect(() => make(options)).toThrow(expect.objectContaining({ code: "token_config_invalid" }));
  });

  it("of jose are refused when the endpoint starts", async () => {
    const made = make({ jwksUrl, ...named, jwks: { timeoutDuration: -1 } });
    await expect(made.start?.()).rejects.toThrow(/^token_config_invalid: jwks: .*timeoutDuration/);
  });

  it("cause an error that does not contain the key", () => {
    expect(() => make({ publicKeys: [privatePem] })).toThrow(
      expect.not.objectContaining({ message: expect.stringContaining("MII") }),
    );
  });
});
