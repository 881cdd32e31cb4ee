import { BlockList } from "node:net";
import { describe, expect, it } from "vitest";
import { addRange, addressKey, clientAddress } from "../../src/limits/client-address.js";

const noProxies = new BlockList();
const key = (text: string): string | undefined => {
  const address = clientAddress(text, undefined, noProxies);
  return address && addressKey(address);
};

describe("an IP address", () => {
  it.each(["1.2.3.4/33", "1.2.3.4/-1", "1.2.3.4/", "::/129", "/8", "1.2.3.4/8/8", "host", "::/0x8"])(
    "is not a valid range: %s",
    (text) => expect(addRange(new BlockList(), text)).toBe(false),
  );

  it("is counted individually for IPv4 and by its /64 network for IPv6", () => {
    expect(key("192.0.2.1")).not.toBe(key("192.0.2.2"));
    expect(key("2001:db8:1:2::1")).toBe(key("2001:db8:1:2:ffff:ffff:ffff:ffff"));
    expect(key("2001:db8:1:2::1")).not.toBe(key("2001:db8:1:3::1"));
    expect(key("::ffff:192.0.2.1")).toBe(key("192.0.2.1"));
    expect(key("fe80::1%eth0")).toBe(key("fe80::1"));
    expect([key("::1"), key("1::"), key("1:2:3:4:5:6:7:8")]).toEqual([
      "0:0:0:0::/64",
      "1:0:0:0::/64",
      "1:2:3:4::/64",
    ]);
  });
});

describe("the client's address behind proxies", () => {
  const trusted = new BlockList();
  for (const range of ["10.0.0.0/8", "fd00::/8"]) addRange(trusted, range);
  const of = (peer: string, forwardedFor?: string): string | undefined => {
    const address = clientAddress(peer, forwardedFor, trusted);
    return address && addressKey(address);
  };

  it.each([
    ["there is no header", "192.0.2.1", undefined, "192.0.2.1"],
    ["an unknown client sends the header", "192.0.2.1", "203.0.113.9", "192.0.2.1"],
    ["a proxy adds the header", "10.1.1.1", "203.0.113.9", "203.0.113.9"],
    ["the client sent the header too", "10.1.1.1", "1.1.1.1, 203.0.113.9", "203.0.113.9"],
    ["there are two proxies", "10.1.1.1", "203.0.113.9, 10.2.2.2", "203.0.113.9"],
    ["the header contains only proxies", "10.1.1.1", "10.3.3.3, 10.2.2.2", "10.3.3.3"],
    ["the header is invalid", "10.1.1.1", "203.0.113.9, unknown", "10.1.1.1"],
    ["the header is empty", "10.1.1.1", "", "10.1.1.1"],
    ["the header contains ports", "10.1.1.1", "203.0.113.9:5678", "203.0.113.9"],
    ["the header contains brackets", "fd00::1", "[2001:db8::9]:5678", "2001:db8::9"],
    ["a bracket is missing", "10.1.1.1", "[2001:db8::9", "10.1.1.1"],
    ["the proxy has an IPv4-mapped address", "::ffff:10.1.1.1", "203.0.113.9", "203.0.113.9"],
    ["the proxy uses a Unix socket", "", "203.0.113.9, 10.2.2.2", "203.0.113.9"],
  ])("is correct if %s", (_what, peer, forwardedFor, client) => {
    expect(of(peer, forwardedFor)).toBe(key(client));
  });

  it("is found quickly in a header of one megabyte", () => {
    expect(of("10.1.1.1", `${"10.9.9.9,".repeat(100_000)}x`)).toBe(key("10.1.1.1"));
  });

  it("is undefined if the peer has no address", () => expect(of("")).toBeUndefined());
});
