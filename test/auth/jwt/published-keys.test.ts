import { customFetch, type RemoteJWKSetOptions } from "jose";
import { describe, expect, it } from "vitest";
import { jwt } from "../../../src/system/jwt.js";
import { byKey, bySecret, ecPair, forge, goodClaims, type Pair, rsaPair } from "../../support/auth/jwts.js";
import { MemoryLogger } from "../../support/channels/node.js";
import { FakeClock } from "../../support/fake-clock.js";

const [first, second, evil, rsa] = [ecPair(), ecPair(), ecPair(), rsaPair()];
const kid = (pair: Pair, name: string) => ({ ...pair.jwk, kid: name });
const signed = (pair: Pair, name?: string, alg = "ES256") =>
  forge({ alg, ...(name === undefined ? {} : { kid: name }) }, goodClaims, byKey(pair));

/** Creates an issuer with a configurable response, and a verifier for its tokens. */
function issuer(jwks: RemoteJWKSetOptions = {}) {
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const state = { requests: 0, answer: async () => Response.json({ keys: [kid(first, "k1")] }) };
  const publish = (...keys: object[]) => {
    state.answer = async () => Response.json({ keys });
  };
  const request = () => {
    state.requests++;
    return state.answer();
  };
  const options = { jwksUrl: "https://id.example/keys?tenant=1", issuer: false, audience: false } as const;
  const verifier = jwt({ ...options, jwks: { ...jwks, [customFetch]: request }, clock, logger });
  const outcome = async (text: string) => {
    const checked = await verifier.verify(text);
    return checked.ok ? "ok" : checked.reason;
  };
  return { state, publish, clock, logger, outcome };
}

describe("the keys of jwksUrl", () => {
  it("are fetched once, when the first token arrives", async () => {
    const { state, outcome } = issuer();
    expect(state.requests).toBe(0);
    const texts = Array.from({ length: 50 }, () => signed(first, "k1"));
    expect(new Set(await Promise.all(texts.map(outcome)))).toEqual(new Set(["ok"]));
    expect(state.requests).toBe(1);
  });

  it("are not fetched for malformed, unsigned or HS256 tokens", async () => {
    const { state, outcome } = issuer();
    for (const text of ["x", "a.b.c", forge({ alg: "none" }, {}, () => Buffer.alloc(0))])
      expect(await outcome(text)).toBe("invalid");
    expect(await outcome(forge({ alg: "HS256" }, goodClaims, bySecret("x".repeat(64))))).toBe("invalid");
    expect(state.requests).toBe(0);
  });

  it("are selected by kid, or by type if the token has no kid", async () => {
    const { publish, outcome } = issuer();
    publish(kid(first, "k1"), kid(second, "k2"), kid(rsa, "r"), { kty: "??" }, {});
    expect(await outcome(signed(second, "k2"))).toBe("ok");
    expect(await outcome(signed(second, "k1"))).toBe("invalid");
    expect(await outcome(signed(second))).toBe("ok");
    expect(await outcome(signed(rsa, undefined, "PS256"))).toBe("ok");
    expect(await outcome(signed(evil))).toBe("invalid");
  });

  it("are all tried for a token without a kid, up to eight keys", async () => {
    const { publish, outcome } = issuer();
    const pairs = Array.from({ length: 9 }, () => ecPair());
    publish(...pairs.map((pair, i) => kid(pair, `k${i}`)));
    const outcomes = await Promise.all(pairs.map((pair) => outcome(signed(pair))));
    expect(outcomes.toSorted()).toEqual(["invalid", ...Array.from({ length: 8 }, () => "ok")]);
  });

  it("are refused, and logged, if they are short RSA keys", async () => {
    const { publish, logger, outcome } = issuer();
    const short = rsaPair(1024);
    publish(kid(short, "r"));
    expect(await outcome(signed(short, "r", "RS256"))).toBe("invalid");
    expect(JSON.stringify(logger.lines)).toContain("2048 bits");
  });

  it("are ignored if they are symmetric", async () => {
    const { publish, outcome } = issuer();
    publish({ kty: "oct", k: Buffer.from("x".repeat(64)).toString("base64url"), kid: "s" });
    const text = forge({ alg: "HS256", kid: "s" }, goodClaims, bySecret("x".repeat(64)));
    expect(await outcome(text)).toBe("invalid");
  });
});

describe("a key rotation", () => {
  it("takes effect with the first token of the new key", async () => {
    const { state, publish, outcome } = issuer({ cooldownDuration: 0 });
    expect(await outcome(signed(first, "k1"))).toBe("ok");
    publish(kid(second, "k2"));
    const texts = Array.from({ length: 5 }, () => signed(second, "k2"));
    expect(new Set(await Promise.all(texts.map(outcome)))).toEqual(new Set(["ok"]));
    expect(await outcome(signed(first, "k1"))).toBe("invalid");
    expect(state.requests).toBeLessThanOrEqual(3);
  });

  it("does not cause a request for each token with an unknown kid", async () => {
    const { state, outcome } = issuer();
    for (let i = 0; i < 100; i++) expect(await outcome(signed(evil, `unknown-${i}`))).toBe("invalid");
    expect(state.requests).toBe(1);
    expect(await outcome(signed(first, "k1"))).toBe("ok");
  });
});

describe("an unavailable issuer", () => {
  it.each<[string, () => Promise<Response>, string]>([
    [
      "refuses connections",
      () => Promise.reject(new TypeError("fetch failed", { cause: new Error("ECONNREFUSED") })),
      "fetch failed: ECONNREFUSED",
    ],
    ["responds with an error", async () => new Response("{}", { status: 500 }), "200 OK"],
    [
      "redirects",
      async () => Response.redirect("https://new.example/"),
      "jwksUrl must be https://new.example/",
    ],
    ["responds with HTML", async () => new Response("<p>"), "as JSON"],
    [
      "responds with its configuration",
      async () => Response.json({ jwks_uri: "https://id.example/keys" }),
      "jwks_uri",
    ],
  ])(
    "that %s makes tokens unavailable, not invalid, and gets one request in 5 s",
    async (_how, answer, reason) => {
      const { state, publish, clock, logger, outcome } = issuer();
      state.answer = answer;
      const texts = Array.from({ length: 20 }, () => signed(first, "k1"));
      expect(new Set(await Promise.all(texts.map(outcome)))).toEqual(new Set(["unavailable"]));
      await clock.advance(4_999);
      expect(await outcome(signed(first, "k1"))).toBe("unavailable");
      expect(state.requests).toBe(1);
      expect(logger.lines).toEqual([
        expect.objectContaining({
          level: "warn",
          message: "token keys cannot be fetched",
          fields: {
            url: "https://id.example/keys",
            error: expect.stringContaining(reason),
            fix: expect.stringContaining("jwksUrl"),
          },
        }),
      ]);
      publish(kid(first, "k1"));
      await clock.advance(1);
      expect(await outcome(signed(first, "k1"))).toBe("ok");
    },
  );

  it("does not affect tokens that were signed with a cached key", async () => {
    const { state, outcome } = issuer({ cooldownDuration: 0 });
    expect(await outcome(signed(first, "k1"))).toBe("ok");
    state.answer = () => Promise.reject(new Error("down"));
    for (let i = 0; i < 5; i++) expect(await outcome(signed(second, "k2"))).toBe("unavailable");
    expect(await outcome(signed(first, "k1"))).toBe("ok");
    expect(state.requests).toBe(2);
  });
});
