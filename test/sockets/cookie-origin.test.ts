import { describe, expect, it } from "vitest";
import type { TokenVerifier } from "../../src/auth/token.js";
import type { CheckOrigin } from "../../src/sockets/check-origin.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { handshake, startNode, tryConnect } from "../support/channels/node.js";

const verifier: TokenVerifier = {
  verify: (subject) => ({ ok: true, token: { subject, issuedAtS: undefined, claims: {} } }),
};
const users = socket({ auth: { verifier, cookie: "session", required: false } });

interface Setup {
  readonly headers?: Record<string, string>;
  readonly checkOrigin?: CheckOrigin;
  readonly secure?: boolean;
}

/** A page opens a socket, and the browser adds Ada's cookie. */
async function open(
  origin: string,
  host: string,
  { headers, checkOrigin = true, secure = false }: Setup = {},
) {
  const node = await startNode(users, { checkOrigin });
  const request = handshake({ headers: { origin, host, cookie: "session=ada", ...headers } });

  const decision = await tryConnect(node, { ...request, secure });
  if (decision.kind === "refused") throw new Error(`refused with ${decision.answer.status}`);
  return { user: decision.credential?.subject, lines: node.logger.lines };
}

const tlsProxy = { headers: { "x-forwarded-proto": "https" } };

describe("a session cookie", () => {
  it.each<[string, string, string, Setup?]>([
    ["a proxy ends TLS", "https://app.example", "app.example", tlsProxy],
    ["a proxy ends TLS without saying so", "https://app.example", "app.example"],
    ["Host has the default port", "https://app.example", "App.Example:443"],
    ["a proxy has another public port", "https://app.example:8443", "app.example:8443"],
    ["the address is IPv6", "http://[2001:db8::1]:4000", "[2001:db8::1]:4000"],
    ["development has two ports", "http://localhost:5173", "localhost:4000"],
    ["a proxy of development changes Host", "http://localhost:5173", "127.0.0.1:4000"],
    [
      "the page is listed",
      "https://app.example:8443",
      "app.example",
      { checkOrigin: ["https://app.example:8443"] },
    ],
    [
      "the socket has a port of its own",
      "https://app.example",
      "app.example:4000",
      { checkOrigin: ["https://app.example"] },
    ],
    [
      "the browser reports the same origin",
      "https://app.example:8443",
      "app.example",
      { headers: { "sec-fetch-site": "same-origin" } },
    ],
  ])("is used if %s", async (_setup, origin, host, setup) => {
    expect(await open(origin, host, setup)).toEqual({ user: "ada", lines: [] });
  });

  it.each<[string, string, Setup?]>([
    ["http://app.example:3000", "app.example"],
    ["https://app.example:8443", "app.example"],
    ["https://app.example", "app.example:4000"],
    ["http://app.example:443", "app.example"],
    ["http://app.example", "app.example", tlsProxy],
    ["http://app.example", "app.example", { headers: { "x-forwarded-proto": "https, http" } }],
    ["http://app.example", "app.example", { secure: true }],
    ["http://app.example:3000", "app.example", { checkOrigin: ["//app.example"] }],
    ["http://app.example:3000", "app.example", { checkOrigin: false }],
  ])("is ignored, with a fix in the log, from %s for the host %s %j", async (origin, host, setup) => {
    const fields = { path: "/socket", origin, host, fix: expect.stringMatching(/checkOrigin.*Host header/) };

    expect(await open(origin, host, setup)).toEqual({
      user: undefined,
      lines: [{ level: "warn", message: "cookies of another origin ignored", fields }],
    });
  });

  it("is ignored from another host, even if that may connect", async () => {
    const { user } = await open("https://partner.example", "app.example", {
      checkOrigin: ["https://partner.example"],
    });

    expect(user).toBeUndefined();
  });
});
