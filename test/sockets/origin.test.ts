import { describe, expect, it } from "vitest";
import { type OriginRule, originAllowed, parseOrigin } from "../../src/sockets/origin.js";

const request = parseOrigin("http://app.example.com:4000");
const allows = (rule: OriginRule, origin: string | undefined) => originAllowed(origin, rule, request);
const list = (...entries: string[]): OriginRule => entries.map(parseOrigin);

describe("parseOrigin", () => {
  it.each([
    ["https://a.com", "https", "a.com", 443],
    ["http://a.com", "http", "a.com", 80],
    ["https://a.com:8443", "https", "a.com", 8443],
    ["//a.com", undefined, "a.com", undefined],
    ["//a.com:81", undefined, "a.com", 81],
    ["http://[::1]:4000", "http", "[::1]", 4000],
    ["custom+1://a.com", "custom+1", "a.com", undefined],
    ["null", undefined, undefined, undefined],
    ["file://", "file", undefined, undefined],
    ["", undefined, undefined, undefined],
    ["a.com", undefined, undefined, undefined],
  ])("returns the scheme, host and port of %j", (text, scheme, host, port) => {
    expect(parseOrigin(text)).toEqual({ scheme, host, port });
  });
});

describe("the origin check", () => {
  it.each<[string, OriginRule, string, boolean]>([
    ["any origin if it is off", "any", "https://evil.com", true],
    ["an origin without a host if it is off", "any", "null", true],
    ["the configured host", list("//a.com"), "https://a.com", true],
    ["the configured host with any scheme and port", list("//a.com"), "gopher://a.com:1", true],
    ["no other host than the configured one", list("//a.com"), "https://b.com", false],
    ["the configured host in capitals", list("HTTPS://A.com"), "https://a.com", true],
    ["the request's host when none is configured", "host", "https://app.example.com", true],
    ["no other host when none is configured", "host", "https://example.com", false],
    ["the scheme of an entry", list("https://a.com"), "https://a.com", true],
    ["the default port of a scheme", list("https://a.com"), "https://a.com:443", true],
    ["no other scheme", list("https://a.com"), "http://a.com", false],
    ["no other port", list("https://a.com"), "https://a.com:8443", false],
    ["no other scheme on the default port", list("https://a.com"), "http://a.com:443", false],
    ["any scheme and port of a bare host", list("//a.com"), "ws://a.com:1234", true],
    ["the port of an entry", list("//a.com:81"), "http://a.com:81", true],
    ["no other port than the entry's", list("//a.com:81"), "http://a.com", false],
    ["the second entry", list("//a.com", "//b.com"), "http://b.com", true],
    ["a wildcard's own host", list("//*.ex.com"), "https://ex.com", true],
    ["a wildcard's subdomain", list("//*.ex.com"), "https://a.ex.com", true],
    ["a wildcard's subdomain at any depth", list("//*.ex.com"), "https://a.b.c.ex.com", true],
    ["no host that only ends like the wildcard's host", list("//*.ex.com"), "https://x-ex.com", false],
    [
      "no host that continues after the wildcard's host",
      list("//*.ex.com"),
      "https://a.ex.com.evil.com",
      false,
    ],
    ["a page from a file", list("//a.com", "file://"), "file://", true],
    ["a page without an origin", list("null"), "null", true],
    ["no page with a host because of such entries", list("null", "file://"), "https://a.com", false],
    ["no page from a file because of others without an origin", list("null"), "file://", false],
    ["no origin with an empty list", list(), "https://a.com", false],
    ["the request's own origin", "same", "http://app.example.com:4000", true],
    ["no other scheme than the request's", "same", "https://app.example.com:4000", false],
    ["no ws scheme as the request's own", "same", "ws://app.example.com:4000", false],
    ["no other port than the request's", "same", "http://app.example.com", false],
    ["no other host than the request's", "same", "http://example.com:4000", false],
    ["127.0.0.1 if localhost is configured", list("//localhost"), "http://127.0.0.1:1", true],
    ["::1 if 127.0.0.1 is configured", list("//127.0.0.1"), "http://[::1]:1", true],
    ["no host that only starts with 127.0.0.1", list("//localhost"), "http://127.0.0.1.evil.com", false],
    ["no host that only ends with localhost", list("//127.0.0.1"), "http://evil.localhost", false],
  ])("allows %s", (_what, rule, origin, passes) => {
    expect(allows(rule, origin)).toBe(passes);
  });

  it("treats localhost and 127.0.0.1 as the same host, but compares their ports", () => {
    const local = parseOrigin("http://localhost:4000");
    expect(originAllowed("http://127.0.0.1:4000", "same", local)).toBe(true);
    expect(originAllowed("http://127.0.0.1:5000", "same", local)).toBe(false);
  });

  it("allows a request without an origin for all rules", () => {
    expect(allows(list(), undefined)).toBe(true);
    expect(allows(() => false, undefined)).toBe(true);
  });

  it.each(["null", "file://", "", "http://", "//"])("refuses %j, which has no host", (origin) => {
    for (const rule of [list("//a.com"), list("//a.com"), "same"] as const) {
      expect(allows(rule, origin)).toBe(false);
    }
  });

  it("calls the function of the application, even for an origin without a host", () => {
    const seen: unknown[] = [];
    const rule: OriginRule = (origin) => seen.push(origin) === 1;
    expect(allows(rule, "https://a.com:8443")).toBe(true);
    expect(allows(rule, "null")).toBe(false);
    expect(seen).toEqual([
      { scheme: "https", host: "a.com", port: 8443, text: "https://a.com:8443" },
      { scheme: undefined, host: undefined, port: undefined, text: "null" },
    ]);
  });
});
