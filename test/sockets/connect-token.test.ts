import { describe, expect, it } from "vitest";
import type { SocketAuth } from "../../src/auth/auth-options.js";
import type { TokenRefusal, TokenVerifier, Verification } from "../../src/auth/token.js";
import type { AuthenticatedRequest, Handshake } from "../../src/sockets/connect-request.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { refuse, socket } from "../../src/sockets/socket-definition.js";
import { handshake, startNode, tryConnect } from "../support/channels/node.js";

/** Accepts tokens that begin with "good". Refuses any other token with its text as the reason. */
const byName: TokenVerifier = {
  verify: (token) =>
    token.startsWith("good")
      ? { ok: true, token: { subject: token, issuedAtS: undefined, claims: { sub: token } } }
      : { ok: false, reason: token as TokenRefusal },
};

function tokenProtocol(token: string): string {
  return `base64url.bearer.phx.${Buffer.from(token).toString("base64").replaceAll("=", "")}`;
}

interface Sent {
  readonly protocols?: readonly string[];
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly transport?: Handshake["transport"];
}

async function connect(auth: Omit<SocketAuth, "verifier"> & Partial<SocketAuth>, sent: Sent, mount = {}) {
  const requests: AuthenticatedRequest[] = [];
  const routes = socket({
    auth: { verifier: byName, ...auth },
    connect: (request) => {
      // An optional token can be undefined. Tests check this.
      requests.push(request as AuthenticatedRequest);
      return {};
    },
  });
  const options: Omit<MountOptions, "socket"> = { checkOrigin: false, ...mount };
  const node = await startNode(routes, options);
  const protocols = sent.protocols?.join(", ");
  const decision = await tryConnect(
    node,
    handshake({
      transport: sent.transport ?? "websocket",
      target: `/socket/websocket?vsn=2.0.0${sent.query ?? ""}`,
      headers: {
        host: "app.example",
        ...(protocols === undefined ? {} : { "sec-websocket-protocol": protocols }),
        ...sent.headers,
      },
    }),
  );
  return { node, decision, requests };
}

const badToken = { status: 401, headers: { "www-authenticate": 'Bearer error="invalid_token"' } };

describe("a token", () => {
  it("is read from the subprotocol without further options", async () => {
    const { decision, requests } = await connect({}, { protocols: ["phoenix", tokenProtocol("good-1")] });
    expect(decision).toMatchObject({
      kind: "accepted",
      subprotocol: "phoenix",
      credential: { subject: "good-1" },
    });
    expect(requests[0]?.token.subject).toBe("good-1");
  });

  it("is read from a header only for long poll", async () => {
    const headers = { "x-phoenix-authtoken": "good-2" };
    const { requests } = await connect({}, { transport: "longpoll", headers });
    expect(requests[0]?.token.subject).toBe("good-2");
    expect((await connect({}, { headers })).decision).toMatchObject({ token: "missing" });
  });

  it("is read from a parameter only if `param` is set, and is removed from params and uri", async () => {
    const refused = await connect({}, { query: "&token=good" });
    expect(refused.decision).toMatchObject({ kind: "refused", token: "missing" });
    const { requests } = await connect({ param: "token" }, { query: "&a=1&t%6Fken=go%6Fd&b=2" });
    expect(requests[0]?.token.subject).toBe("good");
    expect({ ...requests[0]?.params }).toEqual({ vsn: "2.0.0", a: "1", b: "2" });
    expect(requests[0]?.info.uri).toBe("http://app.example/socket/websocket?vsn=2.0.0&a=1&b=2");
  });

  it("in a parameter without `param` is named in the log, because most Phoenix applications send it there", async () => {
    const { node } = await connect({}, { query: "&token=good-1" });
    expect(node.logger.lines.at(-1)?.fields.fix).toContain('set param: "token"');
    const absent = await connect({ param: "token" }, { query: "&token=undefined" });
    expect(absent.node.logger.lines.at(-1)?.fields.fix).toContain("set the token in the client");
  });

  it("is read from a cookie only if `cookie` is set", async () => {
    const headers = { cookie: 'a=1; sid="go%6Fd"; other=2' };
    expect((await connect({}, { headers })).decision).toMatchObject({ token: "missing" });
    expect((await connect({ cookie: "sid" }, { headers })).requests[0]?.token.subject).toBe("good");
    expect((await connect({ cookie: "id" }, { headers })).decision).toMatchObject({ token: "missing" });
  });

  it("is joined from the chunks of a cookie, in the order of their numbers", async () => {
    const headers = { cookie: "sid.1=od; sid.0=go; sid.3=ignored" };
    expect((await connect({ cookie: "sid" }, { headers })).requests[0]?.token.subject).toBe("good");
  });

  it("is not verified if another check refuses the handshake", async () => {
    let calls = 0;
    const verifier: TokenVerifier = {
      verify: () => ({ ok: calls++ < 0, reason: "invalid" }) as Verification,
    };
    const protocols = [tokenProtocol("x")];
    const headers = { origin: "https://evil.example" };
    await connect({ verifier }, { protocols, headers }, { checkOrigin: true });
    await connect({ verifier }, { protocols, query: "&vsn=9" });
    expect(calls).toBe(0);
    await connect({ verifier }, { protocols });
    expect(calls).toBe(1);
  });
});

describe("a page without a token", () => {
  it.each(["", "undefined", "null"])("may send the parameter %j", async (text) => {
    const query = `&token=${text}`;
    expect((await connect({ param: "token" }, { query })).decision).toMatchObject({ token: "missing" });
    const optional = await connect({ param: "token", required: false }, { query });
    expect(optional.decision).toMatchObject({ kind: "accepted" });
    const both = await connect({ param: "token" }, { query, protocols: [tokenProtocol("good")] });
    expect(both.requests[0]?.token.subject).toBe("good");
  });
});

describe("a token in a cookie", () => {
  const cookie = "sid=good";
  it.each([
    ["a page of another host", { origin: "https://evil.example" }, "missing"],
    ["a page without an origin", { origin: "null" }, "missing"],
    ["an image on another site", { "sec-fetch-site": "cross-site" }, "missing"],
    ["a page of a sibling domain", { "sec-fetch-site": "same-site" }, "missing"],
    ["a page of the own host", { origin: "http://app.example" }, "good"],
    ["a GET of the own page", { "sec-fetch-site": "same-origin" }, "good"],
    ["a client that is not a browser", {}, "good"],
  ])("is accepted unless the request comes from another origin: %s", async (_who, headers, wanted) => {
    const { decision } = await connect({ cookie: "sid" }, { headers: { cookie, ...headers } });
    expect(decision).toMatchObject(
      wanted === "good" ? { credential: { subject: "good" } } : { token: wanted },
    );
  });
});

describe("a token in two places", () => {
  const everywhere = { param: "token", cookie: "sid" };
  it.each([
    ["two subprotocols", { protocols: ["phoenix", tokenProtocol("good"), tokenProtocol("good")] }],
    ["subprotocol and parameter", { protocols: [tokenProtocol("good")], query: "&token=good" }],
    ["subprotocol and cookie", { protocols: [tokenProtocol("good")], headers: { cookie: "sid=good" } }],
    ["parameter and cookie", { query: "&token=good", headers: { cookie: "sid=good" } }],
    ["two parameters", { query: "&token=good&token=good" }],
    ["a cookie and its chunks", { headers: { cookie: "sid=good; sid.0=good" } }],
    ["two chunks of one number", { headers: { cookie: "sid.0=go; sid.1=od; sid.1=od2" } }],
    ["two cookies of one name", { headers: { cookie: "sid=good; sid=good2" } }],
  ] as [string, Sent][])("is refused with 400: %s", async (_where, sent) => {
    const { decision, node, requests } = await connect(everywhere, sent);
    expect(decision).toMatchObject({
      token: "ambiguous",
      answer: { status: 400, headers: { "www-authenticate": 'Bearer error="invalid_request"' } },
    });
    expect(requests).toEqual([]);
    expect(node.core.counters.refused_tokens_total).toBe(1);
    expect(node.logger.lines.at(-1)?.fields.fix).toContain("cookie");
  });

  it("is not blamed on cookies if the socket uses none", async () => {
    const { node } = await connect({ param: "token" }, { query: "&token=good&token=good" });
    expect(node.logger.lines.at(-1)?.fields).toEqual({ path: "/socket", reason: "token ambiguous" });
  });
});

describe("the response to a handshake", () => {
  it.each([
    "expired",
    "not_yet_valid",
    "invalid",
    "wrong_issuer",
    "wrong_audience",
    "wrong_claim",
    "revoked",
  ])("is the same 401 for each refused token: %s", async (reason) => {
    const { decision, node } = await connect({}, { protocols: [tokenProtocol(reason)] });
    expect(decision).toEqual({ kind: "refused", answer: badToken, token: reason });
    expect(node.logger.lines).toEqual([
      {
        level: "debug",
        message: "token refused",
        fields: { path: "/socket", reason, transport: "websocket" },
      },
      {
        level: "warn",
        message: "handshake refused",
        fields: expect.objectContaining({ path: "/socket", reason: `token ${reason}` }),
      },
    ]);
  });

  it("is 503 with Retry-After if the token could not be verified", async () => {
    const { decision } = await connect({}, { protocols: [tokenProtocol("unavailable")] });
    expect(decision).toMatchObject({ answer: { status: 503, headers: { "retry-after": "5" } } });
  });

  it("is 401 if the token is longer than tokenBytesMax", async () => {
    const sent = { protocols: [tokenProtocol("good".padEnd(9_000, "x"))] };
    expect((await connect({}, sent)).decision).toEqual({
      kind: "refused",
      answer: badToken,
      token: "too_large",
    });
    expect((await connect({ tokenBytesMax: 9_000 }, sent)).decision).toMatchObject({ kind: "accepted" });
    const { node } = await connect({}, sent);
    expect(node.logger.lines.at(-1)?.fields.fix).toContain("tokenBytesMax");
  });

  it("is 401 if the token cannot be decoded", async () => {
    const { decision } = await connect({}, { protocols: ["phoenix", "base64url.bearer.phx.%%%"] });
    expect(decision).toMatchObject({ token: "invalid", answer: badToken });
  });

  it("is a refusal for an expired token, even if tokens are optional", async () => {
    const auth = { required: false };
    expect((await connect(auth, { protocols: [tokenProtocol("expired")] })).decision).toMatchObject({
      token: "expired",
    });
    const none = await connect(auth, {});
    expect(none.decision).toMatchObject({ kind: "accepted", credential: { subject: undefined } });
    expect(none.requests[0]?.token).toBeUndefined();
  });

  it("is 401 without an error code if the token is missing", async () => {
    const { decision } = await connect({}, {});
    expect(decision).toMatchObject({ answer: { status: 401, headers: { "www-authenticate": "Bearer" } } });
  });

  it("is 503 if the verifier throws or rejects, and the token is not logged", async () => {
    const throwing: TokenVerifier = {
      verify: () => {
        throw new Error("no keys");
      },
    };
    const rejecting: TokenVerifier = { verify: () => Promise.reject(new Error("no keys")) };
    for (const verifier of [throwing, rejecting]) {
      const { decision, node } = await connect({ verifier }, { protocols: [tokenProtocol("secret")] });
      expect(decision).toMatchObject({ token: "unavailable", answer: { status: 503 } });
      expect(node.logger.at("error")).toEqual(["token check crashed"]);
      expect(JSON.stringify(node.logger.lines)).not.toContain("secret");
    }
  });
});

describe("a socket with auth", () => {
  it("refuses a valid token if connect refuses the client", async () => {
    const routes = socket({ auth: { verifier: byName }, connect: () => refuse() });
    const node = await startNode(routes);
    const headers = { host: "app.example", "sec-websocket-protocol": tokenProtocol("good") };
    expect(await tryConnect(node, handshake({ headers }))).toEqual({
      kind: "refused",
      answer: { status: 403 },
      reason: "",
    });
    expect(node.core.counters.refused_tokens_total).toBe(0);
  });

  it.each([
    [{ param: "" }, "must not be empty"],
    [{ cookie: "" }, "must not be empty"],
    [{ tokenBytesMax: 0 }, "socket().auth.tokenBytesMax"],
  ])("cannot be mounted with invalid options: %o", async (auth, message) => {
    await expect(connect(auth, {})).rejects.toThrow(message);
  });
});
