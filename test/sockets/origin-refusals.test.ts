import { describe, expect, it } from "vitest";
import type { CheckOrigin } from "../../src/sockets/check-origin.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { handshake, startNode, tryConnect } from "../support/channels/node.js";

const routes = socket();

async function connectWith(checkOrigin: CheckOrigin, headers: Record<string, string>, host?: string) {
  const node = await startNode(routes, { checkOrigin, ...(host !== undefined && { host }) });
  const all = { host: "10.0.0.5:4000", ...headers };
  const decision = await tryConnect(node, handshake({ headers: all }));
  return { node, status: decision.kind === "refused" ? decision.answer.status : 101 };
}

const origin = "https://chat.example";

it.each(["chat.example", "Chat.Example", "https://chat.example", "chat.example:443"])(
  "the public host can be written as %s",
  async (host) => {
    expect((await connectWith(true, { origin }, host)).status).toBe(101);
    expect((await connectWith(true, { origin: "https://evil.example" }, host)).status).toBe(403);
  },
);

describe("a foreign origin", () => {
  it.each<[string, CheckOrigin, string | undefined, string, RegExp]>([
    ["the request's host", true, undefined, "10.0.0.5:4000", /Host header.*checkOrigin/],
    ["the request's own origin", "same", undefined, "10.0.0.5:4000", /Host header.*checkOrigin/],
    ["the configured host", true, "a.example", "a.example", /url\.host.*checkOrigin/],
    ["the list", ["//a.example", "https://b.example"], undefined, "a.example b.example", /checkOrigin/],
    // Plain JavaScript allows async functions.
    ["an async function", (async () => true) as never, undefined, "true", /checkOrigin.*promise/],
    [
      "a function that rejects",
      (() => Promise.reject(new Error("no"))) as never,
      undefined,
      "true",
      /promise/,
    ],
  ])("is logged with the expected value and a fix: %s", async (_what, rule, host, expected, fix) => {
    const { node, status } = await connectWith(rule, { origin }, host);
    expect(status).toBe(403);
    expect(node.logger.lines).toEqual([
      {
        level: "warn",
        message: "origin refused",
        fields: { path: "/socket", origin, expected, fix: expect.stringMatching(fix) },
      },
    ]);
  });

  it("is logged only once, and shortened if it is long", async () => {
    const { node } = await connectWith(true, { origin: `https://${"a".repeat(10_000)}` });
    for (let i = 0; i < 1_000; i++) await tryConnect(node, handshake({ headers: { host: "b", origin } }));
    expect(node.logger.lines).toHaveLength(1);
    expect(JSON.stringify(node.logger.lines).length).toBeLessThan(500);
    expect(node.logger.lines[0]?.fields.origin).toMatch(/^https:\/\/aaa/);
  });

  it("is read from the Referer header if the request has no Origin header", async () => {
    expect((await connectWith(true, { referer: `${origin}/page?a=b` })).status).toBe(403);
    expect((await connectWith([origin], { referer: `${origin}/page?a=b` })).status).toBe(101);
    expect((await connectWith(true, { referer: "no URL" })).status).toBe(101);
  });

  it("is accepted if Sec-Fetch-Site is same-origin, unless a host or a list is configured", async () => {
    const headers = { origin, "sec-fetch-site": "same-origin" };
    expect((await connectWith(true, headers)).status).toBe(101);
    expect((await connectWith("same", headers)).status).toBe(101);
    expect((await connectWith(true, { ...headers, "sec-fetch-site": "same-site" })).status).toBe(403);
    expect((await connectWith(true, headers, "a.example")).status).toBe(403);
    expect((await connectWith(["//a.example"], headers)).status).toBe(403);
  });
});
