import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { createChat } from "../../examples/chat/src/chat.js";
import { people } from "../../examples/chat/src/people.js";
import chat from "../../examples/chat/src/server.js";
import { createSignIn } from "../../examples/chat/src/sign-in.js";
import { type NodeContext, phoenixToken } from "../../src/index.js";
import { silentLogger } from "../../src/system/logger.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { disconnect, outcome, phoenixVariants } from "../support/clients/phoenix-clients.js";
import { type AskOptions, ask } from "../support/http.js";
import { root } from "../support/package/installed-package.js";
import { shakeHands } from "../support/transports/handshake.js";

const secret = "a secret of the chat's own tests";
const json = { "content-type": "application/json" };

// The page is a result of the build, which a new clone does not have.
beforeAll(() => {
  if (existsSync(`${root}examples/chat/dist/web/index.html`)) return;
  execFileSync(process.execPath, [`${root}examples/chat/build.mjs`]);
});

describe("guests of the chat example", () => {
  const start = useEndpoints();
  const ends: (() => Promise<void>)[] = [];
  let port = 0;

  beforeEach(async () => {
    const signIn = createSignIn({ name: "n1@here", secretKeyBase: secret, local: false });
    const channel = createChat({ name: "n1@here", supervised: false, logger: silentLogger });
    const http = signIn.serve((_request, response) => response.writeHead(404).end("elsewhere"));
    const routes = signIn.visitors.channel("room:*", channel);
    ({ port } = await start({
      sockets: { "/socket": { socket: routes, longpoll: true } },
      presence: people,
      http,
    }));
  });

  afterEach(async () => {
    await Promise.all(ends.splice(0).map((end) => end()));
  });

  async function signIn(body: unknown, options: AskOptions = {}) {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const answer = await ask(port, "/session", { method: "POST", headers: json, body: text, ...options });
    return { status: answer.status, headers: answer.headers, body: JSON.parse(answer.body) };
  }

  async function nameOf(token: string, transport: "websocket" | "longpoll" = "websocket") {
    const variant = phoenixVariants.find((one) => one.transport === transport);
    const client = variant?.connect(port, { authToken: token });
    if (client === undefined) throw new Error(`no official client for ${transport}`);
    ends.push(() => disconnect(client));
    const [, response] = await outcome(client.channel("room:lobby").join());
    return (response as { name?: string }).name;
  }

  test("get a token with the name that they send", async () => {
    const { status, headers, body } = await signIn({ name: "  Hudhud " });
    expect(status).toBe(200);
    expect(headers["cache-control"]).toBe("no-store");
    expect(body).toEqual({ name: "Hudhud", expiresInS: 3_600, token: expect.stringMatching(/^SFMyNTY\./) });
    expect(await nameOf(body.token)).toBe("Hudhud");
    expect(await nameOf(body.token, "longpoll")).toBe("Hudhud");
  });

  test("get a token with a generated name if they send none", async () => {
    const { body } = await signIn({});
    expect(body.name).toMatch(/^guest-[0-9a-f]{4}$/);
    expect(await nameOf(body.token)).toBe(body.name);
    expect(await nameOf("")).toMatch(/^guest-/);
  });

  test("keep their subject when they renew a valid token", async () => {
    const tokens = phoenixToken({ secret, salt: "chat guest" });
    const subject = (token: string) => {
      const checked = tokens.verify(token);
      return checked.ok ? (checked.data as { sub: string }).sub : undefined;
    };
    const first = (await signIn({ name: "Hudhud" })).body.token;
    const renewed = (await signIn({ name: "Simurgh", token: first })).body.token;
    expect(subject(renewed)).toBe(subject(first));
    const other = (await signIn({ name: "Hudhud", token: "SFMyNTY.forged.token" })).body.token;
    expect(subject(other)).not.toBe(subject(first));
    const old = tokens.sign({ sub: subject(first) ?? "", name: "Hudhud" }, { signedAtSeconds: 1_000 });
    expect(subject((await signIn({ token: old })).body.token)).not.toBe(subject(first));
  });

  test("can renew the token of their connection, but not with the token of another guest", async () => {
    const { token } = (await signIn({ name: "Hudhud" })).body;
    const [variant] = phoenixVariants;
    const client = variant?.connect(port, { authToken: token });
    if (client === undefined) throw new Error("no official client");
    ends.push(() => disconnect(client));
    const channel = client.channel("room:lobby");
    await outcome(channel.join());
    const renew = async (next: string) => outcome(channel.push("access_token", { access_token: next }));
    const renewed = (await signIn({ name: "Hudhud", token })).body.token;
    expect(await renew(renewed)).toEqual(["ok", { expires_at: expect.any(Number) }]);
    const other = (await signIn({ name: "Hudhud" })).body.token;
    expect(await renew(other)).toMatchObject(["error", { reason: "token other subject" }]);
  });

  test("cannot connect with an invalid or expired token", async () => {
    const statusOf = async (token: string) => {
      const encoded = Buffer.from(token).toString("base64").replaceAll("=", "");
      const headers = { "sec-websocket-protocol": `phoenix, base64url.bearer.phx.${encoded}` };
      return (await shakeHands(port, "/socket/websocket?vsn=2.0.0", { headers })).status;
    };
    const tokens = phoenixToken({ secret, salt: "chat guest" });
    expect(await statusOf(tokens.sign({ sub: "1", name: "Hudhud" }))).toBe(101);
    expect(await statusOf(tokens.sign({ sub: "1" }))).toBe(401);
    expect(await statusOf(tokens.sign({ sub: "1", name: "x".repeat(41) }))).toBe(401);
    expect(await statusOf(tokens.sign({ sub: "1", name: "Hudhud" }, { signedAtSeconds: 1_000 }))).toBe(401);
    expect(await statusOf(phoenixToken({ secret, salt: "other" }).sign({ sub: "1", name: "Hudhud" }))).toBe(
      401,
    );
    expect(await statusOf("forged")).toBe(401);
  });

  test.each([
    ["a name that is too long", { name: "x".repeat(41) }, {}],
    ["a name that is not a string", { name: 5 }, {}],
    ["a body that is not an object", "[]", {}],
    ["a body that is not JSON", "{", {}],
    [
      "a content type that other sites could send",
      { name: "x" },
      { headers: { "content-type": "text/plain" } },
    ],
    ["a body that is too large", { name: "x", token: "x".repeat(9_000) }, {}],
  ])("get a 400 for %s", async (_what, body, options) => {
    expect(await signIn(body, options)).toMatchObject({ status: 400, body: { error: expect.any(String) } });
  });

  test("sign in with POST /session; the next listener handles all other requests", async () => {
    expect((await ask(port, "/session")).status).toBe(404);
    expect((await ask(port, "/session?x=1", { method: "POST", headers: json, body: "{}" })).body).toBe(
      "elsewhere",
    );
  });
});

describe("the chat on this machine only", () => {
  test("accepts connections from its own page and from programs, but not from other sites", async () => {
    const node = { name: "n1@here", secretKeyBase: secret, local: true, supervised: false };
    const endpoint = chat({ ...node, logger: silentLogger } as NodeContext);
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const connect = async (headers: Record<string, string>) => {
      const { status } = await shakeHands(port, "/socket/websocket?vsn=2.0.0", { headers });
      const poll = await ask(port, "/socket/longpoll?vsn=2.0.0", { headers });
      return [status, JSON.parse(poll.body).status];
    };
    const rebound = { host: `evil.example:${port}`, "sec-fetch-site": "same-origin" };
    expect(await connect({})).toEqual([101, 410]);
    expect(await connect({ origin: `http://127.0.0.1:${port}` })).toEqual([101, 410]);
    expect(await connect({ origin: "http://localhost:1" })).toEqual([403, 403]);
    expect(await connect(rebound)).toEqual([403, 403]);
    expect(await connect({ ...rebound, origin: `http://${rebound.host}` })).toEqual([403, 403]);
    expect((await ask(port, "/", { headers: rebound })).status).toBe(403);
    expect((await ask(port, "/", { headers: { host: `localhost:${port}` } })).status).toBe(200);
    await endpoint.stop();
  });
});
