import type { RequestListener } from "node:http";
import { describe, expect, it } from "vitest";
import type { ConnectRequest } from "../../src/sockets/connect-request.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { refuse, socket } from "../../src/sockets/socket-definition.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { MemoryLogger } from "../support/channels/node.js";
import { ask } from "../support/http.js";
import { type HandshakeOptions, shakeHands } from "../support/transports/handshake.js";

const start = useEndpoints();

const refusal = { status: 429, headers: { "retry-after": "7" }, body: "later" };

/** Starts an endpoint with a socket that records the arguments of `connect`. */
async function mounted(options: Partial<MountOptions> = {}, path = "/socket") {
  const requests: ConnectRequest[] = [];
  const users = socket({
    connect(request) {
      requests.push(request);
      if (request.params.refuse === "plain") return refuse();
      if (request.params.refuse !== undefined) return refuse(refusal);
      if (request.params.crash !== undefined) throw new Error("connect crashed on purpose");
      return { id: request.params.id };
    },
    // The value violates the types, to test the check of ids.
    id: ({ assigns: { id } }) => (id === "number" ? 7 : id) as string | undefined,
  });
  const { port, endpoint } = await start({ sockets: { [path]: { socket: users, ...options } } });
  const shake = (query = "", settings: HandshakeOptions = {}, at = `${path}/websocket`) =>
    shakeHands(port, `${at}?${query}`, settings);
  const status = async (query: string, headers: Record<string, string> = {}) =>
    (await shake(query, { headers })).status;
  return { port, endpoint, requests, shake, status };
}

describe("the protocol version", () => {
  it("is read from the query, and another one is refused with 403 before connect is called", async () => {
    const { shake, status, requests } = await mounted();
    expect(await shake("vsn=2.1.0")).toMatchObject({ status: 403, body: "" });
    expect(requests).toEqual([]);
    for (const query of ["", "vsn=1.0.0", "vsn=2.0.0%2Bbuild", "vsn=2.0.0+build"])
      expect(await status(query)).toBe(101);
  });
});

describe("the arguments of connect", () => {
  it("contain all parameters of the query and the path, including vsn", async () => {
    const { port, requests } = await mounted({ websocket: { path: "/:kind/ws" } }, "/socket/:room");
    const target = "/socket/a%20b/web/ws?vsn=2.0.0&user[name]=x&tag=1&tag=2&room=query";
    expect((await shakeHands(port, target)).status).toBe(101);
    expect(requests[0]?.params).toEqual({
      vsn: "2.0.0",
      "user[name]": "x",
      tag: "2",
      room: "a b",
      kind: "web",
    });
  });

  it("contain the request without cookies, authorization and token", async () => {
    const { shake, requests, port } = await mounted();
    const headers = {
      "user-agent": "test",
      "x-one": "1",
      "x-two": "2",
      traceparent: "00-1",
      tracestate: "a=b",
      cookie: "secret=1",
      authorization: "secret",
      "sec-websocket-protocol": "phoenix, base64url.bearer.phx.c2VjcmV0",
    };
    await shake("a=1", { headers });
    const [request] = requests;
    expect(request?.transport).toBe("websocket");
    expect({ ...request?.info }).toMatchObject({
      uri: `http://127.0.0.1:${port}/socket/websocket?a=1`,
      headers: { "user-agent": "test", "x-one": "1", "x-two": "2", traceparent: "00-1", tracestate: "a=b" },
      session: undefined,
      peer: { address: "127.0.0.1", port: expect.any(Number) },
    });
    expect(JSON.stringify({ ...request?.info })).not.toMatch(/secret|c2VjcmV0/);
  });

  it("contain the session only for the same origin or with a CSRF token", async () => {
    const session = (source: unknown) => source;
    const { shake, requests, port } = await mounted({ session, checkOrigin: false });
    const cookie = "k=v";
    await shake("", { headers: { cookie } });
    await shake("", { headers: { cookie, origin: `http://127.0.0.1:${port}` } });
    await shake("", { headers: { cookie, origin: "https://evil.com" } });
    await shake("_csrf_token=t", { headers: { cookie, origin: "https://evil.com" } });
    expect(requests.map(({ info }) => info.session)).toEqual([
      { cookie, csrfToken: undefined, sameOrigin: true },
      { cookie, csrfToken: undefined, sameOrigin: true },
      undefined,
      { cookie, csrfToken: "t", sameOrigin: false },
    ]);
  });
});

describe("a refused connection", () => {
  it("gets a 403 without a body", async () => {
    const { shake, endpoint } = await mounted();
    expect(await shake("refuse=plain")).toMatchObject({ status: 403, body: "" });
    expect(endpoint.stats().refused_connects_total).toBe(1);
  });

  it("gets the response of the application", async () => {
    const { shake } = await mounted();
    expect(await shake("refuse=later")).toMatchObject(refusal);
  });

  it.each(["", "later=1&"])("fails alone if that response is invalid: ?%s", async (when) => {
    const logger = new MemoryLogger();
    const invalid = refuse({ headers: { "x-reason": "two\nlines" } });
    const users = socket({ connect: ({ params }) => (params.later ? Promise.resolve(invalid) : invalid) });
    const { port } = await start({ sockets: { "/socket": users }, logger });
    const refused = shakeHands(port, `/socket/websocket?${when}`);
    // Node closes the connection, and Bun answers with 500.
    expect(["ECONNRESET", 500]).toContain(
      await refused.then(
        ({ status }) => status,
        ({ code }) => code,
      ),
    );
    expect(logger.at("error")).toHaveLength(1);
  });
});

describe("an invalid upgrade request", () => {
  it.each<[string, HandshakeOptions["headers"]]>([
    ["no upgrade headers", { connection: undefined, upgrade: undefined }],
    ["another protocol", { upgrade: "h2c" }],
    ["no key", { "sec-websocket-key": undefined }],
    ["another version", { "sec-websocket-version": "12" }],
  ])("with %s gets a 400 with an explanation, after connect has accepted it", async (_what, headers) => {
    const { shake, requests, endpoint } = await mounted();
    const answer = await shake("", { headers: headers ?? {} });
    expect(answer.status).toBe(400);
    expect(answer.body).not.toBe("");
    expect(answer.headers["x-simurgh-node"]).toBe(endpoint.name);
    expect(requests).toHaveLength(1);
    expect((await shake("refuse=plain", { headers: headers ?? {} })).status).toBe(403);
    expect(endpoint.stats().connections).toBe(0);
  });

  it("may have a short key, as in examples for curl", async () => {
    const { shake } = await mounted();
    const { status } = await shake("", { headers: { "sec-websocket-key": "SGVsbG8sIHdvcmxkIQ==" } });
    // Bun refuses it.
    expect(status).toBe("bun" in process.versions ? 400 : 101);
  });

  it.each(["POST", "PUT", "DELETE", "OPTIONS"])(
    "with the method %s gets a 400 without a body",
    async (method) => {
      const { shake, port, requests } = await mounted();
      expect(await shake("", { method })).toMatchObject({ status: 400, body: "" });
      expect(await ask(port, "/socket/websocket", { method })).toMatchObject({ status: 400, body: "" });
      expect(requests).toEqual([]);
    },
  );

  it("to an unknown path gets a 404", async () => {
    const { port } = await mounted();
    for (const target of [
      "/socket",
      "/socket/",
      "/socket/websocket/more",
      "/socket/longpoll",
      "/Socket/websocket",
    ]) {
      expect((await shakeHands(port, target)).status).toBe(404);
    }
  });
});

describe("an offer of permessage-deflate", () => {
  const extensionsFor = async (offer: string) => {
    const { shake } = await mounted({ websocket: { compress: true } });
    const { status, headers } = await shake("", { headers: { "sec-websocket-extensions": offer } });
    expect(status).toBe(101);
    return headers["sec-websocket-extensions"];
  };

  it("is accepted with known parameters", async () => {
    for (const more of ["", "; client_max_window_bits", "; new=1, permessage-deflate"]) {
      expect(await extensionsFor(`permessage-deflate${more}`)).toMatch(/^permessage-deflate/);
    }
    // Bun declines it.
    const limited = await extensionsFor("permessage-deflate; server_max_window_bits=10");
    expect(limited ?? "server_max_window_bits=10").toContain("server_max_window_bits=10");
  });

  // Go's gorilla/websocket closes the connection otherwise.
  it("is accepted without context, so that all clients can use it", async () => {
    const offer = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
    expect(
      String(await extensionsFor(offer))
        .split("; ")
        .toSorted(),
    ).toEqual(offer.split("; ").toSorted());
  });

  it("is declined with others, and the client connects without compression", async () => {
    for (const offer of ["; new=1", "; server_max_window_bits=7", "; client_max_window_bits=9=1", ";"]) {
      expect(await extensionsFor(`permessage-deflate${offer}`)).toBeUndefined();
    }
    expect(await extensionsFor("x-webkit-deflate-frame")).toBeUndefined();
  });
});

describe("a misconfigured client", () => {
  const watched = async (options: Partial<MountOptions> = {}, more: object = {}) => {
    const logger = new MemoryLogger();
    const sockets = { "/socket": { socket: socket(), ...options } };
    const started = await start({ sockets, logger, ...more });
    // Removes the log line with the address.
    logger.lines.length = 0;
    return { logger, ...started };
  };

  it.each(["/socket", "/socket/", "/socket/websocket/websocket", "/other/websocket"])(
    "with the URL path %s gets a 404 with the correct paths, and causes a log line",
    async (path) => {
      const http: RequestListener = (_request, response) => void response.writeHead(404).end();
      for (const more of [{}, { http }]) {
        const { port, logger } = await watched({}, more);
        const { status, body } = await shakeHands(port, `${path}?vsn=2.0.0`);
        expect(status).toBe(404);
        expect(body).toMatch(/Sockets: \/socket\/websocket\..*phoenix\.js.*"\/socket"/);
        expect(logger.at("warn")).toEqual(["handshake refused"]);
      }
    },
  );

  it("gets the paths of the sockets also for a request without an upgrade", async () => {
    const { port } = await watched({ longpoll: true });
    expect((await ask(port, "/socket")).body).toContain("/socket/websocket, /socket/longpoll");
  });

  it.each<[string, Partial<MountOptions>, string, Record<string, string>, RegExp]>([
    ["an unsupported vsn", {}, "vsn=3.0.0", {}, /vsn/],
    [
      "an unsupported subprotocol",
      { websocket: { subprotocols: ["a"] } },
      "",
      { "sec-websocket-protocol": "b" },
      /subprotocol/,
    ],
    ["an unsupported WebSocket version", {}, "", { "sec-websocket-version": "7" }, /version/i],
  ])("with %s causes one log line with the reason", async (_what, options, query, headers, reason) => {
    const { port, logger } = await watched(options);
    for (let i = 0; i < 3; i++) {
      expect((await shakeHands(port, `/socket/websocket?${query}`, { headers })).status).not.toBe(101);
    }
    expect(logger.lines).toEqual([
      expect.objectContaining({
        level: "warn",
        message: "handshake refused",
        fields: expect.objectContaining({ path: "/socket", reason: expect.stringMatching(reason) }),
      }),
    ]);
  });

  it("behind a proxy that removes the upgrade headers causes a log line with the fix", async () => {
    const { port, logger } = await watched();
    expect((await ask(port, "/socket/websocket?vsn=2.0.0")).status).toBe(400);
    expect(logger.lines[0]?.fields.fix).toMatch(/proxy.*Upgrade/);
  });

  it("that uses long poll while it is off causes one log line", async () => {
    const { port, logger } = await watched();
    for (let i = 0; i < 3; i++)
      expect(await ask(port, "/socket/longpoll?vsn=2.0.0")).toMatchObject({
        status: 404,
        body: expect.stringContaining("longpoll: true"),
      });
    expect(logger.lines).toEqual([
      { level: "warn", message: "long poll is off", fields: { path: "/socket", fix: expect.any(String) } },
    ]);
  });
});

describe("the origin check", () => {
  const shakeFrom = async (origin: string, checkOrigin?: MountOptions["checkOrigin"]) => {
    const { status, requests } = await mounted(checkOrigin === undefined ? {} : { checkOrigin });
    const answer = await status("", { origin });
    // The origin is checked before `connect` is called.
    expect(requests).toHaveLength(answer === 101 ? 1 : 0);
    return answer;
  };

  it("requires the host of the request by default", async () => {
    expect(await shakeFrom("https://127.0.0.1:9")).toBe(101);
    expect(await shakeFrom("https://evil.com")).toBe(403);
    expect(await shakeFrom("null")).toBe(403);
  });

  it("requires the endpoint's public host if it is configured", async () => {
    const { port } = await start({ sockets: { "/socket": socket() }, url: { host: "app.example.com" } });
    const status = async (origin: string) =>
      (await shakeHands(port, "/socket/websocket", { headers: { origin } })).status;
    expect(await status("https://app.example.com:444")).toBe(101);
    expect(await status("http://127.0.0.1")).toBe(403);
  });

  it("is separate for each mount, even with the same socket", async () => {
    const users = socket({});
    const { port } = await start({
      sockets: {
        "/a": { socket: users, checkOrigin: ["//a.com"] },
        "/b": { socket: users, checkOrigin: ["//b.com"] },
      },
    });
    const headers = { origin: "https://a.com" };
    expect((await shakeHands(port, "/a/websocket", { headers })).status).toBe(101);
    expect((await shakeHands(port, "/b/websocket", { headers })).status).toBe(403);
  });

  it("rejects a list entry without a host", async () => {
    await expect(mounted({ checkOrigin: ["example.com"] })).rejects.toMatchObject({
      code: "endpoint_config_invalid",
    });
  });
});
