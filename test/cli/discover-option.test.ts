import { InvalidArgumentError } from "commander";
import { describe, expect, test } from "vitest";
import { readDiscover } from "../../src/cli/discover-option.js";

describe("--discover", () => {
  test.each([
    ["gossip", "gossip"],
    ["gossip:45900", "gossip"],
    ["dns:nodes.example.org:7000", "dns"],
    ["dns:_mesh._tcp.example.org", "dns"],
    ["dns:nodes.example.org:7000@10.0.0.53,[::1]:5353", "dns"],
    ["kubernetes:chat:mesh", "kubernetes"],
    ["kubernetes:chat:7000@birds", "kubernetes"],
  ])("accepts %s", (text, kind) => {
    expect(readDiscover(text).kind).toBe(kind);
  });

  test.each([
    ["carrier-pigeon", "begin with one of gossip, dns, kubernetes"],
    ["gossip:0", "port"],
    ["dns", "not a domain name"],
    ["dns:nodes.example.org:", "port"],
    ["dns:nodes.example.org:7000@", "IP address"],
    ["kubernetes", "service must be a Kubernetes name"],
    ["kubernetes:chat", "port must be"],
    ["kubernetes:chat:0", "port must be"],
    ["kubernetes:chat:7000@", "namespace"],
  ])("rejects %s", (text, reason) => {
    expect(() => readDiscover(text)).toThrow(InvalidArgumentError);
    expect(() => readDiscover(text)).toThrow(reason);
  });
});
