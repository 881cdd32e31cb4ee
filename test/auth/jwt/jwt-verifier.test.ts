import { EncryptJWT } from "jose";
import { describe, expect, it } from "vitest";
import type { JwtAlgorithm } from "../../../src/auth/jwt/algorithms.js";
import type { TokenVerifier } from "../../../src/auth/token.js";
import type { JwtOptions } from "../../../src/options/jwt-options.js";
import { jwt } from "../../../src/system/jwt.js";
import {
  byKey,
  bySecret,
  ecPair,
  edPair,
  forge,
  goodClaims,
  type Pair,
  rsaPair,
  startS,
} from "../../support/auth/jwts.js";
import { MemoryLogger } from "../../support/channels/node.js";
import { FakeClock } from "../../support/fake-clock.js";

const secret = "a secret of enough bytes for every algorithm, which is sixty-four of them";
const [rsa, p256, p384, p521, ed] = [rsaPair(), ecPair(), ecPair("P-384"), ecPair("P-521"), edPair()];
const byAlgorithm: readonly (readonly [JwtAlgorithm, Pair])[] = [
  ["RS256", rsa],
  ["RS384", rsa],
  ["RS512", rsa],
  ["PS256", rsa],
  ["PS384", rsa],
  ["PS512", rsa],
  ["ES256", p256],
  ["ES384", p384],
  ["ES512", p521],
  ["EdDSA", ed],
  ["Ed25519", ed],
];

function verifier(options: JwtOptions, logger = new MemoryLogger()): TokenVerifier {
  return jwt({ ...options, clock: new FakeClock(), logger });
}

async function outcome(made: TokenVerifier, text: string): Promise<unknown> {
  const checked = await made.verify(text);
  return checked.ok ? checked.token : checked.reason;
}

const hs256 = (claims: object | string, header: object | string = { alg: "HS256", typ: "JWT" }) =>
  forge(header, claims, bySecret(secret));

const encrypted = () =>
  new EncryptJWT(goodClaims).setProtectedHeader({ alg: "dir", enc: "A256GCM" }).encrypt(new Uint8Array(32));

describe("the log of a refusal", async () => {
  const { pem } = rsa;
  const options = { publicKeys: [pem], issuer: "https://id.example/", audience: "chat" };
  const claims = { ...goodClaims, iss: "https://id.example/", aud: "chat" };
  const signed = (changed: object, pair = rsa) =>
    forge({ alg: "RS256" }, { ...claims, ...changed }, byKey(pair));
  it.each([
    ["an opaque access token", "KBSxkmG-OcpA6-cg", "must send a JSON Web Token"],
    ["the whole header", `Bearer ${signed({})}`, '"Bearer"'],
    ["a token of a shared secret", hs256(claims), "signed with HS256"],
    ["a token of another tenant", signed({}, rsaPair()), "none of the verifier's keys"],
    ["an issuer without its slash", signed({ iss: "https://id.example" }), "slash"],
    ["an access token without audience", signed({ aud: undefined }), "audience option"],
    ["a token without expiry", signed({ exp: undefined }), "expiryRequired"],
    ["times in milliseconds", signed({ iat: startS * 1_000 }), "in seconds"],
    ["a session of Auth.js", await encrypted(), "it is encrypted"],
    ["a token of the Firebase emulator", forge({ alg: "none" }, claims, () => Buffer.alloc(0)), "emulator"],
  ])("says what to change for %s", async (_what, text, fix) => {
    expect(await verifier(options).verify(text)).toMatchObject({ fix: expect.stringContaining(fix) });
  });

  it.each([
    ["with the line end of its file", `${secret}\n`, "HS256", "line break"],
    ["with the quotes of its env file", `"${secret}"`, "HS256", "quote"],
    ["in Base64", Buffer.from(secret).toString("base64"), "HS256", '"base64"'],
    ["for another algorithm", secret, "HS512", "add it to the algorithms option"],
  ])("says what to change for a secret %s", async (_what, given, alg, fix) => {
    const text = hs256(goodClaims, { alg });
    expect(await verifier({ secret: given }).verify(text)).toMatchObject({
      fix: expect.stringContaining(fix),
    });
  });
});

describe("a valid JWT", () => {
  it.each(["HS256", "HS384", "HS512"] as const)("can be signed with a secret: %s", async (alg) => {
    const made = verifier({ secret, algorithms: [alg] });
    expect(await outcome(made, hs256(goodClaims, { alg }))).toEqual({
      subject: "user-1",
      tokenId: undefined,
      issuedAtS: startS - 10,
      notBeforeS: undefined,
      expiresAtS: startS + 605,
      claims: goodClaims,
    });
  });

  it.each(byAlgorithm)("can be signed with a private key: %s", async (alg, pair) => {
    const text = forge({ alg }, goodClaims, byKey(pair));
    for (const key of [pair.pem, pair.jwk]) {
      expect(await outcome(verifier({ publicKeys: [key] }), text)).toMatchObject({ subject: "user-1" });
    }
    const others = byAlgorithm.filter(([name]) => name !== alg).map(([name]) => name);
    expect(await outcome(verifier({ publicKeys: [pair.pem], algorithms: others }), text)).toBe("invalid");
  });

  it("can be one of the examples in RFC 7515", async () => {
    const payload =
      "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
    const key = "AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0iPS4hcgUuTwjAzZr1Z9CAow";
    const a1 = `eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9.${payload}.dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk`;
    const signature =
      "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q";
    const a3 = `eyJhbGciOiJFUzI1NiJ9.${payload}.${signature}`;
    const jwk = {
      kty: "EC",
      crv: "P-256",
      x: "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
      y: "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
    };
    const clock = { now: () => 1_300_819_379_000, monotonic: () => 0 };
    const dependencies = { clock, logger: new MemoryLogger() };
    const options = { secret: Buffer.from(key, "base64url"), publicKeys: [jwk], issuer: "joe" };
    const made = jwt({ ...options, ...dependencies });
    for (const text of [a1, a3]) {
      expect(await outcome(made, text)).toMatchObject({ claims: { "http://example.com/is_root": true } });
    }
    expect(await outcome(verifier(options), a1)).toBe("expired");
  });

  it("can be signed with any of several secrets or keys", async () => {
    const older = "an older secret that is not yet out of use";
    const made = verifier({ secret: [secret, older], publicKeys: [ecPair().jwk, p256.pem, rsa.pem] });
    expect(await outcome(made, forge({ alg: "HS256" }, goodClaims, bySecret(older)))).toMatchObject({});
    expect(await outcome(made, forge({ alg: "ES256" }, goodClaims, byKey(p256)))).toMatchObject({});
    expect(await outcome(made, forge({ alg: "ES256" }, goodClaims, byKey(ecPair())))).toBe("invalid");
  });

  it.each([
    ["with \\n as text", rsa.pem.replaceAll("\n", "\\n")],
    ["on one line in quotes", `"${rsa.pem.replaceAll("\n", " ")}"`],
    ["in Base64", Buffer.from(rsa.pem).toString("base64")],
    ["without its first and last line", rsa.pem.replace(/-----.*-----\n/g, "")],
    ["after a comment", `the key of 2026\n${rsa.pem}`],
  ])("can be verified with a key from an environment variable: PEM %s", async (_form, key) => {
    const text = forge({ alg: "RS256" }, goodClaims, byKey(rsa));
    expect(await outcome(verifier({ publicKeys: [key] }), text)).toMatchObject({ subject: "user-1" });
  });

  it("can be signed with a JWK whose other members are null", async () => {
    const publicKeys = [{ ...rsa.jwk, kid: null, alg: null, use: null }];
    const text = forge({ alg: "RS256", kid: "r1" }, goodClaims, byKey(rsa));
    expect(await outcome(verifier({ publicKeys }), text)).toMatchObject({ subject: "user-1" });
  });

  it("is converted to claims without a prototype", async () => {
    const text = hs256(`{"exp":${goodClaims.exp},"__proto__":{"admin":true},"constructor":1,"toString":2}`);
    const token = await outcome(verifier({ secret }), text);
    const { claims } = token as { claims: Record<string, unknown> };
    expect(Object.getPrototypeOf(claims)).toBeNull();
    expect(Object.keys(claims)).toEqual(["exp", "__proto__", "constructor", "toString"]);
    expect(claims.admin).toBeUndefined();
    expect(({} as { admin?: boolean }).admin).toBeUndefined();
  });
});

describe("the time claims of a JWT", () => {
  const at = (claims: object, options: Partial<JwtOptions> = {}) =>
    outcome(verifier({ secret, ...options }), hs256({ ...goodClaims, ...claims }));

  it.each([
    ["expired long ago", { exp: startS - 600 }, "expired"],
    ["expired just beyond the tolerance", { exp: startS - 5 }, "expired"],
    ["expired within the tolerance", { exp: startS - 4 }, { expiresAtS: startS + 1 }],
    ["not yet valid", { nbf: startS + 6 }, "not_yet_valid"],
    ["valid within the tolerance", { nbf: startS + 5 }, { notBeforeS: startS }],
    ["issued in the future", { iat: startS + 6 }, "not_yet_valid"],
    ["an exp that is a string", { exp: String(startS + 600) }, "wrong_claim"],
    ["an exp that is null", { exp: null }, "wrong_claim"],
    ["an nbf that is a string", { nbf: "0" }, "wrong_claim"],
    ["an iat that is an array", { iat: [1] }, "wrong_claim"],
  ])("are checked: %s", async (_what, claims, expected) => {
    const result = await at(claims);
    if (typeof expected === "string") expect(result).toBe(expected);
    else expect(result).toMatchObject(expected);
  });

  it("must include exp by default", async () => {
    const { exp, ...endless } = goodClaims;
    const made = verifier({ secret });
    expect(await outcome(made, hs256(endless))).toBe("wrong_claim");
    expect(await outcome(made, hs256(`{"exp":1e999}`))).toBe("wrong_claim");
    const accepted = await outcome(verifier({ secret, expiryRequired: false }), hs256(endless));
    expect(accepted).toMatchObject({ subject: "user-1", expiresAtS: undefined });
    expect(exp).toBe(startS + 600);
  });

  it("have no tolerance with `clockToleranceS: 0`", async () => {
    expect(await at({ exp: startS }, { clockToleranceS: 0 })).toBe("expired");
    expect(await at({ exp: startS + 1 }, { clockToleranceS: 0 })).toMatchObject({ expiresAtS: startS + 1 });
  });
});

describe("the required claims of a JWT", () => {
  const rules = { secret, issuer: ["https://id.example", "https://old.example"], audience: "chat" };
  const base = { ...goodClaims, iss: "https://id.example", aud: "chat" };
  it.each([
    ["all claims are valid", base, { subject: "user-1" }],
    ["one audience of several", { ...base, aud: ["mail", "chat"] }, { subject: "user-1" }],
    ["another trusted issuer", { ...base, iss: "https://old.example" }, { subject: "user-1" }],
    ["an issuer that is not trusted", { ...base, iss: "https://evil.example" }, "wrong_issuer"],
    [
      "an issuer that starts with a trusted one",
      { ...base, iss: "https://id.example.evil.example" },
      "wrong_issuer",
    ],
    ["an issuer in an array", { ...base, iss: ["https://id.example"] }, "wrong_issuer"],
    ["no issuer", { ...base, iss: undefined }, "wrong_issuer"],
    ["another audience", { ...base, aud: "mail" }, "wrong_audience"],
    ["an audience that starts with the required one", { ...base, aud: "chatter" }, "wrong_audience"],
    ["no audience", { ...base, aud: undefined }, "wrong_audience"],
    ["a subject that is a number", { ...base, sub: 5, jti: 7 }, { subject: "5", tokenId: "7" }],
    ["a subject that is a fraction", { ...base, sub: 0.5 }, "wrong_claim"],
    ["a jti that is an object", { ...base, jti: {} }, "wrong_claim"],
  ])("are checked: %s", async (_what, claims, expected) => {
    const result = await outcome(verifier(rules), hs256(claims));
    if (typeof expected === "string") expect(result).toBe(expected);
    else expect(result).toMatchObject(expected);
  });

  it("can include the type of the token", async () => {
    const made = verifier({ secret, type: "at+jwt" });
    expect(await outcome(made, hs256(goodClaims, { alg: "HS256", typ: "at+JWT" }))).toMatchObject({});
    expect(await outcome(made, hs256(goodClaims))).toBe("wrong_claim");
  });
});
