import { describe, expect, it } from "vitest";
import {
  type PhoenixTokenVerifierOptions,
  phoenixTokenVerifier,
} from "../../../src/auth/phoenix-token/verifier.js";
import type { Json } from "../../../src/shared/json.js";
import { phoenixToken } from "../../../src/system/phoenix-token.js";

const nowMs = 1_700_000_000_500;
const clock = { now: () => nowMs };
const tokens = phoenixToken({ secret: "a secret of more than twenty bytes", salt: "user auth", clock });

async function outcome(text: string, options: Partial<PhoenixTokenVerifierOptions> = {}): Promise<unknown> {
  const checked = await phoenixTokenVerifier({ tokens, ...options }).verify(text);
  return checked.ok ? checked.token : checked.reason;
}

const signedAt = (seconds: number) => ({ signedAtSeconds: nowMs / 1000 + seconds });

describe("a verifier of Phoenix tokens", () => {
  it("returns the time when a token was signed and when it expires", async () => {
    expect(await outcome(tokens.sign("u1", { maxAgeSeconds: 60 }))).toEqual({
      subject: "u1",
      tokenId: undefined,
      issuedAtS: 1_700_000_000.5,
      expiresAtS: 1_700_000_060.5,
      claims: { sub: "u1", data: "u1" },
    });
    const endless = tokens.sign("u1", { maxAgeSeconds: Number.POSITIVE_INFINITY });
    expect(await outcome(endless)).toMatchObject({ expiresAtS: undefined });
    expect(await outcome(endless, { maxAgeSeconds: 5 })).toMatchObject({ expiresAtS: 1_700_000_005.5 });
  });

  it.each([
    [42, "42", { sub: "42", data: 42 }],
    [1.5, undefined, { data: 1.5 }],
    [null, undefined, { data: null }],
    [["u1"], undefined, { data: ["u1"] }],
    [{ sub: 7, jti: "t", role: "admin" }, "7", { sub: 7, jti: "t", role: "admin" }],
    [{ sub: { a: 1 } }, undefined, { sub: { a: 1 } }],
  ] as [Json, string | undefined, object][])(
    "returns the claims of a token with the data %o",
    async (data, subject, claims) => {
      expect(await outcome(tokens.sign(data))).toMatchObject({ subject, claims });
    },
  );

  it("returns claims without a prototype", async () => {
    const data = JSON.parse('{"__proto__":{"admin":true},"jti":"t"}');
    const { claims, tokenId } = (await outcome(tokens.sign(data))) as {
      claims: Record<string, unknown>;
      tokenId: unknown;
    };
    expect(tokenId).toBe("t");
    expect(Object.getPrototypeOf(claims)).toBeNull();
    expect(claims.admin).toBeUndefined();
  });

  it("calls the option claims, which can convert or refuse the data", async () => {
    const claims = (data: Json) => (Array.isArray(data) ? { sub: data[0] } : undefined);
    expect(await outcome(tokens.sign(["u", 1]), { claims })).toMatchObject({ subject: "u" });
    expect(await outcome(tokens.sign("u"), { claims })).toBe("wrong_claim");
  });

  it("returns the reason for a refusal", async () => {
    expect(await outcome(tokens.sign("u", signedAt(-61)), { maxAgeSeconds: 60 })).toBe("expired");
    expect(await outcome(tokens.sign("u", signedAt(60)))).toBe("not_yet_valid");
    expect(await outcome("nonsense")).toBe("invalid");
    expect(await outcome("x".repeat(70_000))).toBe("invalid");
  });

  it("says what to change if the secret or salt is missing or another one", async () => {
    expect(await phoenixTokenVerifier({ tokens }).verify("nonsense")).toHaveProperty("fix");
    const secret = "a secret of more than twenty bytes";
    expect(() => phoenixToken({ secretKeyBase: secret, salt: "a" } as never)).toThrow("is not an option");
    expect(() => phoenixToken({ salt: "a" } as never)).toThrow("there is no secret");
    expect(() => phoenixToken({ secret } as never)).toThrow("there is no salt");
    expect(() => phoenixTokenVerifier({ tokens: secret } as never)).toThrow("phoenixToken(");
  });
});
