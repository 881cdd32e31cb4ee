import { createHmac } from "node:crypto";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Json } from "../../../src/shared/json.js";
import { rounds } from "../../support/rounds.js";
import { secret, signedAt, tokenAt, vectors } from "./vectors.js";

const missing = { ok: false, reason: "missing" };
const invalid = { ok: false, reason: "invalid" };
const expired = { ok: false, reason: "expired" };
const ok = (data: unknown) => expect.objectContaining({ ok: true, data });
const { signed, foreign } = vectors;
const user = ["user", 42];
const tokens = tokenAt(1000);
const other = "another secret of enough bytes";

describe("tokens created by Elixir", () => {
  it("are equal to the tokens of this library", () => {
    expect(tokens.sign(1, { signedAtSeconds: 0 })).toBe(signed.plain);
    expect(tokenAt(0).sign("u1")).toBe(
      "SFMyNTY.g2gDbQAAAAJ1MW4GAABo5c-LAWIAAVGA.gVAxp5nsWw1k-hbktgqP3C-En9oRjZ2OeFHi1tohSQc",
    );
    expect(tokens.sign("x", { signedAtSeconds: signedAt + 0.1239 })).toBe(signed.fraction_at);
    expect(tokens.sign("x", { signedAtSeconds: signedAt, maxAgeSeconds: 60 })).toBe(signed.short);
    expect(tokens.sign("x", { signedAtSeconds: signedAt, maxAgeSeconds: 0.5 })).toBe(signed.fraction_age);
    expect(tokens.sign("x", { signedAtSeconds: signedAt, maxAgeSeconds: 0 })).toBe(signed.never);
  });

  it("are valid, and contain their data", () => {
    expect(tokens.verify(signed.tuple)).toEqual({
      ok: true,
      data: user,
      signedAtMs: signedAt * 1000,
      expiresAtMs: (signedAt + 86_400) * 1000,
    });
  });

  it.each(Object.keys(foreign))("are invalid in a format that `Phoenix.Token` does not use: %s", (name) => {
    expect(tokens.verify(foreign[name])).toEqual(invalid);
  });
});

describe("the maximum age of a token", () => {
  const at = (nowMs: number) => tokenAt(nowMs);
  const token = at(0).sign("x", { maxAgeSeconds: 60 });

  it("is exact to the millisecond", () => {
    expect(at(60_000).verify(token)).toEqual(ok("x"));
    expect(at(60_001).verify(token)).toEqual(expired);
  });

  it("is one day by default", () => {
    const day = at(0).sign("x");
    expect(at(86_400_000).verify(day)).toEqual(ok("x"));
    expect(at(86_400_001).verify(day)).toEqual(expired);
  });

  it("can be overridden by verify", () => {
    expect(at(60_001).verify(token, { maxAgeSeconds: 61 })).toEqual(ok("x"));
    expect(at(30_001).verify(token, { maxAgeSeconds: 30 })).toEqual(expired);
    expect(at(100).verify(token, { maxAgeSeconds: 0.1 })).toEqual(ok("x"));
    expect(at(101).verify(token, { maxAgeSeconds: 0.1 })).toEqual(expired);
    expect(at(0).verify(token, { maxAgeSeconds: 0.1009 })).toMatchObject({
      expiresAtMs: signedAt * 1000 + 100,
    });
  });

  it("makes a token expired at once if it is zero or negative", () => {
    for (const maxAgeSeconds of [0, -1, -0.5, Number.NEGATIVE_INFINITY]) {
      expect(at(0).verify(token, { maxAgeSeconds })).toEqual(expired);
      expect(at(-1).verify(token, { maxAgeSeconds })).toEqual(expired);
    }
  });

  it("can be infinite", () => {
    const forever = at(0).sign("x", { maxAgeSeconds: Number.POSITIVE_INFINITY });
    expect(at(1e15).verify(forever)).toEqual(expect.objectContaining({ ok: true, expiresAtMs: Infinity }));
    expect(at(1e15).verify(forever, { maxAgeSeconds: 60 })).toEqual(expired);
    expect(at(1e15).verify(token, { maxAgeSeconds: Infinity })).toEqual(ok("x"));
  });

  it("excludes tokens that were signed more than 5 s in the future, unless it is infinite", () => {
    expect(at(-5_000).verify(token)).toEqual(ok("x"));
    expect(at(-5_001).verify(token)).toEqual({ ok: false, reason: "not_yet_valid" });
    expect(at(-5_001).verify(token, { maxAgeSeconds: Infinity })).toEqual(ok("x"));
  });

  it("must be a number", () => {
    const config = expect.objectContaining({ code: "token_config_invalid" });
    expect(() => at(0).verify(token, { maxAgeSeconds: Number.NaN })).toThrow(config);
    expect(() => at(0).verify(undefined, { maxAgeSeconds: Number.NaN })).toThrow(config);
    const data = expect.objectContaining({ code: "token_data_invalid" });
    expect(() => at(0).sign("x", { maxAgeSeconds: Number.NaN })).toThrow(data);
    expect(() => at(0).sign("x", { signedAtSeconds: Number.NaN })).toThrow(data);
    expect(() => at(0).sign("x", { signedAtSeconds: Infinity })).toThrow(data);
  });

  it("can be infinite, fractional or zero in tokens of Elixir", () => {
    expect(tokenAt(1e15).verify(signed.forever)).toEqual(ok("x"));
    expect(tokenAt(500).verify(signed.fraction_age)).toEqual(ok("x"));
    expect(tokenAt(501).verify(signed.fraction_age)).toEqual(expired);
    expect(tokenAt(0).verify(signed.never)).toEqual(expired);
  });
});

describe("an invalid token", () => {
  const token = tokens.sign({ id: 42 });

  it("is reported as missing if it is undefined or null", () => {
    expect(tokens.verify(undefined)).toEqual(missing);
    expect(tokens.verify(null)).toEqual(missing);
  });

  it.each<[string, unknown]>([
    ["an empty string", ""],
    ["a word", "garbage"],
    ["dots", "..."],
    ["a number", 42],
    ["an object", { toString: () => token }],
    ["a list", [token]],
    ["only a header", `${token.split(".")[0]}.`],
    ["an unknown header", token.replace(/^[^.]+/, "bm9uZQ")],
    ["a header that is a property of objects", token.replace(/^[^.]+/, "constructor")],
    ["an additional part", `${token}.`],
    ["a leading dot", `.${token}`],
    ["a trailing space", `${token} `],
    ["a trailing newline", `${token}\n`],
    ["padding", `${token}=`],
    [
      "the standard Base64 alphabet",
      token
        .replaceAll("-", "+")
        .replaceAll("_", "/")
        .replace(/^([^.]+)\..*/, "$1.++//"),
    ],
    ["a character outside the alphabet", token.replace(/.$/, "é")],
    ["a null character", token.replace(/.$/, "\0")],
    ["a megabyte", "a".repeat(1_000_000)],
    ["a megabyte of dots", ".".repeat(1_000_000)],
    ["a megabyte after a token", token + "A".repeat(1_000_000)],
  ])("is refused: %s", (_what, value) => {
    expect(tokens.verify(value)).toEqual(invalid);
  });

  it("is refused with any character changed, removed or added", () => {
    for (let index = 0; index < token.length; index += 1) {
      const changed = token[index] === "A" ? "B" : "A";
      expect(tokens.verify(token.slice(0, index) + changed + token.slice(index + 1))).toEqual(invalid);
      expect(tokens.verify(token.slice(0, index) + token.slice(index + 1))).toEqual(invalid);
      expect(tokens.verify(`${token.slice(0, index)}A${token.slice(index)}`)).toEqual(invalid);
      expect(tokens.verify(token.slice(0, index))).toEqual(invalid);
    }
  });

  it("is refused in any other encoding of the same bytes", () => {
    const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    const last = alphabet.indexOf(token.at(-1) ?? "");
    for (let index = 0; index < 64; index += 1) {
      if (index !== last) expect(tokens.verify(token.slice(0, -1) + alphabet[index])).toEqual(invalid);
    }
  });

  it("is refused for another salt and for another secret", () => {
    for (const options of [{ salt: "other" }, { secret: other }]) {
      expect(tokenAt(1000, options).verify(token)).toEqual(invalid);
    }
  });

  it("causes no exception, with any value", () => {
    const part = fc.oneof(fc.string({ unit: "binary", maxLength: 60 }), fc.base64String({ maxLength: 60 }));
    const head = fc.constantFrom("SFMyNTY", "SFMzODQ", "SFM1MTI", "");
    const any = fc
      .tuple(head, fc.array(part, { maxLength: 5 }))
      .map(([first, rest]) => [first, ...rest].join("."));
    fc.assert(
      fc.property(fc.oneof(any, fc.anything()), (value) => {
        expect(tokens.verify(value)).toEqual(value === null || value === undefined ? missing : invalid);
      }),
      { numRuns: rounds(3_000) },
    );
  });
});

describe("a signed message that is not a token", () => {
  it.each(["", "8361", "836101", "8364"])("is refused: %s", (hex) => {
    const text = `SFMyNTY.${Buffer.from(hex, "hex").toString("base64url")}`;
    const key = Buffer.from("2accee82cd986fd3c15e55abf3db03db01e891a4bb9469389a7584fdda020199", "hex");
    const token = `${text}.${createHmac("sha256", key).update(text).digest("base64url")}`;
    expect(tokens.verify(token)).toEqual(invalid);
  });
});

describe("when secrets are rotated, a token", () => {
  const old = tokenAt(0, { secret: other });
  const both = tokenAt(0, { secret: [secret, other] });
  const fresh = tokenAt(0, { secret: [secret] });

  it("with the old secret is valid while the list contains that secret", () => {
    expect(both.verify(old.sign("x"))).toEqual(ok("x"));
    expect(fresh.verify(old.sign("x"))).toEqual(invalid);
  });

  it("is signed with the first secret", () => {
    expect(fresh.verify(both.sign("x"))).toEqual(ok("x"));
    expect(old.verify(both.sign("x"))).toEqual(invalid);
  });
});

describe("invalid settings", () => {
  const config = expect.objectContaining({ code: "token_config_invalid" });

  it.each([
    ["no secret", { secret: [] }],
    ["a short secret", { secret: "nineteen characters" }],
    ["a short secret in a list", { secret: [secret, "short"] }],
  ])("are refused: %s", (_what, options) => {
    expect(() => tokenAt(0, options)).toThrow(config);
  });

  it("cause an error that does not contain the secret", () => {
    const fails = () => tokenAt(0, { secret: "hunter2" });
    expect(fails).toThrow("fewer than 20 bytes");
    expect(fails).not.toThrow("hunter2");
  });
});

describe("the data of a token", () => {
  const data = expect.objectContaining({ code: "token_data_invalid" });

  it("is limited in size", () => {
    expect(tokens.verify(tokens.sign("a".repeat(49_000)))).toEqual(ok("a".repeat(49_000)));
    expect(() => tokens.sign("a".repeat(50_000))).toThrow(data);
    expect(tokens.verify("a".repeat(65_537))).toEqual(invalid);
  });

  it.each([
    ["undefined", undefined],
    ["a function", () => 1],
    ["a bigint", 1n],
  ])("cannot be %s", (_what, value) => {
    expect(() => tokens.sign(value as never)).toThrow(data);
  });
});

describe("any data in a token", () => {
  it("is equal after sign and verify", () => {
    fc.assert(
      fc.property(fc.jsonValue({ noUnicodeString: false }), (json) => {
        const data = JSON.parse(JSON.stringify(json)) as Json;
        expect(tokens.verify(tokens.sign(data))).toEqual(ok(data));
      }),
      { numRuns: rounds(500) },
    );
  });
});
