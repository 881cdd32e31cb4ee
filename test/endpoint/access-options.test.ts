/** An option that would be ignored stops the start, and rights that no revocation could reach are refused. */

import { readUIMessageStream } from "ai";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { withAnswers } from "../../src/ai.js";
import { dns, gossip, kubernetes } from "../../src/discovery.js";
import {
  channel,
  createEndpoint,
  error,
  fileStore,
  lineLogger,
  local,
  memoryStore,
  mesh,
  phoenixToken,
  phoenixTokenVerifier,
  presence,
  socket,
} from "../../src/index.js";
import { jwt } from "../../src/jwt.js";
import { nats, natsStore } from "../../src/nats.js";
import { broadcastOf, installSql, postgres, postgresEngine, postgresStore } from "../../src/postgres.js";
import { createPublisher } from "../../src/publisher.js";
import { redis, redisStore } from "../../src/redis.js";
import { withDocument } from "../../src/yjs.js";
import { jsonVerifier, offeredAs } from "../support/auth/json-tokens.js";
import { bySecret, forge } from "../support/auth/jwts.js";
import { MemoryLogger } from "../support/channels/node.js";
import { ask } from "../support/http.js";
import { shakeHands } from "../support/transports/handshake.js";

const secret = "a-secret-that-has-at-least-32-bytes";
const verifier = jsonVerifier;
const tokens = phoenixToken({ secret, salt: "user" });
const app = socket().channel("room:*", channel().join());

/** Calls a function as plain JavaScript may. */
const call = (target: (...values: never[]) => unknown, ...values: unknown[]) =>
  target(...(values as never[]));

async function start(options: object, ...listenAt: unknown[]) {
  const logger = new MemoryLogger();
  const endpoint = createEndpoint({ sockets: { "/socket": app }, logger, ...options });
  onTestFinished(() => endpoint.stop());

  const at = listenAt.length > 0 ? listenAt : [{ port: 0, host: "127.0.0.1" }];
  const { port } = await Reflect.apply(endpoint.listen, endpoint, at);
  return { endpoint, port, logger };
}

const mount = (settings: object) => start({ sockets: { "/socket": { socket: app, ...settings } } });
const startSocket = (options: unknown) => mount({ socket: call(socket, options) });
const startAuth = (auth: object) => startSocket({ auth: { verifier, ...auth } });

class AuthSettings {
  readonly verifier = verifier;
  readonly permission = "may";
}

class Callbacks {
  conect() {}
}

class WithVerifier {
  readonly verifier = verifier;
}

describe("the start is refused", () => {
  it.each<[message: string, begin: () => unknown]>([
    // In the wrong place.
    ["auth.verifier is not an option: use socket().auth.verifier", () => start({ auth: { verifier } })],
    [
      "auth.permission is not an option: use socket().auth.permissions",
      () => start({ auth: { permission: "may" } }),
    ],
    ["verifier is not an option: use socket().auth.verifier", () => start({ verifier })],
    ["connect is not an option: use socket().connect", () => start({ connect: () => ({}) })],
    ["checkOrigin is not an option: use sockets[path].checkOrigin", () => start({ checkOrigin: [] })],
    ["authorize is not an option: use api.authorize", () => start({ authorize: () => {} })],
    ["port is not an option: use listen.port", () => start({ port: 4000 })],
    ['sockets["/socket"].auth is not an option: use socket().auth', () => mount({ auth: { verifier } })],
    [
      'sockets["/socket"].connect is not an option: use socket().connect',
      () => mount({ connect: () => ({}) }),
    ],
    ["socket().verifier is not an option: use socket().auth.verifier", () => startSocket({ verifier })],
    [
      "socket().permissions is not an option: use socket().auth.permissions",
      () => startSocket({ auth: { verifier }, permissions: "may" }),
    ],
    [
      'socket().checkOrigin is not an option: use sockets["/socket"].checkOrigin',
      () => startSocket({ checkOrigin: [] }),
    ],
    ["socket().auth.audience is not an option: use jwt().audience", () => startAuth({ audience: "chat" })],
    [
      "socket().auth.lifetimeMaxS is not an option: use auth.lifetimeMaxS of createEndpoint",
      () => startAuth({ lifetimeMaxS: 60 }),
    ],
    [
      "jwt().permissions is not an option: use socket().auth.permissions",
      () => call(jwt, { secret, permissions: "may" }),
    ],
    [
      "phoenixToken().maxAgeSeconds is not an option: use sign().maxAgeSeconds or verify().maxAgeSeconds or phoenixTokenVerifier().maxAgeSeconds",
      () => call(phoenixToken, { secret, salt: "user", maxAgeSeconds: 60 }),
    ],
    [
      "channel() takes no options: check clients in .join(…), and tokens in socket({ auth })",
      () => call(channel, { auth: { verifier } }),
    ],
    [
      "listen takes one argument: use await listen({ port, host })",
      () => start({}, { port: 0, host: "127.0.0.1" }, "127.0.0.1"),
    ],
    [
      "socket takes one argument: use socket({ auth, connect })",
      () => call(socket, {}, { auth: { verifier } }),
    ],
    [
      "createEndpoint takes one argument: put all options into it",
      () => call(createEndpoint, { sockets: {} }, { auth: { verifier } }),
    ],
    [
      'the third argument for the topic "a" must be assigns: check clients in .join(…)',
      () => call(app.channel, "a", channel().join(), () => false),
    ],
    [
      'the third argument for the topic "b" must be assigns: check clients in .join(…)',
      () => call(app.channel, "b", channel().join(), verifier),
    ],
    [
      'connect is not an option of the topic "a": use socket({ connect }), or give this assign another name',
      () => call(app.channel, "a", channel().join(), { connect() {} }),
    ],
    ...[
      { auth: { verifier } },
      { auth: { verifier, permission: "may" } },
      { auth: { permissions() {} } },
      { auth: verifier },
      { verifier },
      { permissions() {} },
      { auth() {} },
      { verifier() {} },
      { permissions: verifier },
    ].map((assigns, topic): [string, () => unknown] => [
      `${Object.keys(assigns)} is not an option of the topic "${topic}": use socket({ auth }), or give this assign another name`,
      () => call(app.channel, String(topic), channel().join(), assigns),
    ]),
    ...["authorize", "join", "enter"].map((name): [string, () => unknown] => [
      `${name} is not an option of the topic "a": use .join(…), or give this assign another name`,
      () => call(app.channel, "a", channel().join(), { [name]: () => false }),
    ]),
    ["socket().verifier is not an option: use socket().auth.verifier", () => startSocket(new WithVerifier())],

    ...[
      ["room:*", "room:staff"],
      ["room:*", "room:staff:*"],
      ["room:*", "room:*"],
      ["staff", "staff"],
      ["*", "staff"],
    ].map(([earlier = "", later = ""]): [string, () => unknown] => [
      `topic "${later}" would never reach its channel, because "${earlier}" matches first: swap them, or remove one`,
      () => socket().channel(earlier, channel().join()).channel(later, channel().join()),
    ]),

    // Misspelt.
    [
      "socket().auth.permission is not an option: use permissions",
      () =>
        startSocket({
          auth: new (class extends WithVerifier {
            permission() {}
          })(),
        }),
    ],
    ["socket().conect is not an option: use connect", () => startSocket(new (class extends Callbacks {})())],
    [
      "retry is not an option: use one of url, key, retries, timeoutMs, fetch",
      () => call(createPublisher, { url: "http://127.0.0.1", key: secret, retry: 1 }),
    ],
    ["socket().auth.permission is not an option: use permissions", () => startAuth({ permission: "may" })],
    [
      "socket().auth.permission is not an option: use permissions",
      () => startSocket({ auth: new AuthSettings() }),
    ],
    ["socket().conect is not an option: use connect", () => startSocket({ conect: () => ({}) })],
    ["drian is not an option: use drain", () => start({ drian: {} })],
    ["drain.noticeMS is not an option: use noticeMs", () => start({ drain: { noticeMS: 1 } })],
    ["history.ttl is not an option: use ttlMs", () => start({ history: { ttl: 1 } })],
    ["rooms.timeout is not an option: use timeoutMs", () => start({ rooms: { timeout: 1 } })],
    ["auth.maxLifetimeS is not an option: use lifetimeMaxS", () => start({ auth: { maxLifetimeS: 1 } })],
    ["fleet.rebalanced is not an option: use rebalance", () => start({ fleet: { rebalanced: true } })],
    ["url.hostname is not an option: use host", () => start({ url: { hostname: "a" } })],
    ["api.key is not an option: use keys", () => start({ api: { key: secret } })],
    [
      "api.limits.readPerS is not an option: use readsPerS",
      () => start({ api: { limits: { readPerS: 1 } } }),
    ],
    [
      "api.keys[0].topic is not an option: use topics",
      () => start({ api: { keys: [{ key: secret, topic: ["a"] }] } }),
    ],
    [
      "listen.dashboardTokens is not an option: use dashboardToken",
      () => start({}, { port: 0, host: "127.0.0.1", dashboardTokens: secret }),
    ],
    ['sockets["/socket"].longPoll is not an option: use longpoll', () => mount({ longPoll: true })],
    [
      'sockets["/socket"].limits.messagesPerSecond is not an option: use messagesPerS',
      () => mount({ limits: { messagesPerSecond: 20 } }),
    ],
    [
      'sockets["/socket"].websocket.timeout is not an option: use timeoutMs',
      () => mount({ websocket: { timeout: 1 } }),
    ],
    [
      'sockets["/socket"].longpoll.xyz is not an option: use one of path, windowMs, pubsubTimeoutMs, tokenMaxAgeS, sessionsMax, binary',
      () => mount({ longpoll: { xyz: 1 } }),
    ],
    ["presence().fetsh is not an option: use fetch", () => call(presence, { fetsh: () => ({}) })],
    [
      'presence().topics["room:*"].maxKeys is not an option: use keysMax',
      () => call(presence, { topics: { "room:*": { maxKeys: 5 } } }),
    ],
    ["jwt().audiense is not an option: use audience", () => call(jwt, { secret, audiense: "chat" })],
    [
      "phoenixTokenVerifier().maxAge is not an option: use maxAgeSeconds",
      () => call(phoenixTokenVerifier, { tokens, maxAge: 60 }),
    ],
    ["sign().maxAge is not an option: use maxAgeSeconds", () => call(tokens.sign, "ada", { maxAge: 60 })],
    [
      "verify().maxAge is not an option: use maxAgeSeconds",
      () => call(tokens.verify, "token", { maxAge: 60 }),
    ],
    ["mesh.peer is not an option: use peers", () => call(mesh, { secret, peer: [] })],
    [
      "mesh.listen.hosts is not an option: use host",
      () => call(mesh, { secret, listen: { hosts: "127.0.0.1" } }),
    ],
    [
      "tls.serverNames is not an option: use serverName",
      () => call(mesh, { secret, tls: { serverNames: "a" } }),
    ],
    ["redis().prefx is not an option: use prefix", () => call(redis, { prefx: "chat" })],
    ["nats().secrets is not an option: use secret", () => call(nats, { secrets: secret })],
    ["postgresEngine().schemas is not an option: use schema", () => call(postgresEngine, { schemas: "a" })],
    ["installSql().schemas is not an option: use schema", () => call(installSql, { schemas: "a" })],
    ["broadcastOf().schemas is not an option: use schema", () => call(broadcastOf, { schemas: "a" })],
    ["fileStore().folders is not an option: use folder", () => call(fileStore, { folders: "a" })],
    ["dns().server is not an option: use servers", () => call(dns, { name: "nodes.example", server: [] })],
    ["gossip().ports is not an option: use port", () => call(gossip, { ports: 1 })],
    [
      "kubernetes().namespaces is not an option: use namespace",
      () => call(kubernetes, { service: "a", port: 1, namespaces: "a" }),
    ],
    ["lineLogger().levels is not an option: use level", () => call(lineLogger, { levels: "warn" })],
    [
      "withDocument().onLoad is not an option: use load",
      () => call(withDocument, channel().join(), { onLoad: () => {} }),
    ],
    [
      "withAnswers().acceptFiles is not an option: use acceptFile",
      () =>
        call(withAnswers, channel().join(), {
          readUIMessageStream,
          answer: () => {},
          acceptFiles: () => false,
        }),
    ],

    // A check without a value, as after a typo or with an unset variable.
    ["socket got undefined: to admit anyone, use socket()", () => startSocket(undefined)],
    ["socket().auth is undefined: to admit anyone, leave it out", () => startSocket({ auth: undefined })],
    [
      "socket().connect is undefined: to admit anyone, leave it out",
      () => startSocket({ auth: { verifier }, connect: undefined }),
    ],
    [
      "socket().auth.permissions is undefined: to permit everything, leave it out",
      () => startAuth({ permissions: undefined }),
    ],
    ...["actions", "topics", "events"].map((name): [string, () => unknown] => [
      `api.keys[0].${name} is undefined: to allow all, leave it out`,
      () => start({ api: { keys: [{ key: secret, [name]: undefined }] } }),
    ]),
    [
      "socket().verifier is not an option: use socket().auth.verifier",
      () => startSocket({ verifier: undefined }),
    ],
    ['sockets["/socket"].auth is not an option: use socket().auth', () => mount({ auth: undefined })],
    [
      "auth.verifier is not an option: use socket().auth.verifier",
      () => start({ auth: { verifier: undefined } }),
    ],
    [
      "the schema of join is not a Standard Schema: use one of zod, valibot or arktype",
      () => call(channel().join.bind(channel()), undefined, () => {}),
    ],
    ["jwt().type is undefined: to allow any, leave it out", () => jwt({ secret, type: undefined })],
    ["jwt().type is null: to allow any, leave it out", () => call(jwt, { secret, type: null })],
    [
      "phoenixTokenVerifier().claims is undefined: to accept any data, leave it out",
      () => call(phoenixTokenVerifier, { tokens, claims: undefined }),
    ],

    // Not options at all.
    ["socket().auth is null: to admit anyone, leave it out", () => startSocket({ auth: null })],
    ["socket().auth is false: to admit anyone, leave it out", () => startSocket({ auth: false })],
    ['socket().auth is "": to admit anyone, leave it out', () => startSocket({ auth: "" })],
    ["socket().connect is null: to admit anyone, leave it out", () => startSocket({ connect: null })],
    [
      "jwt().audience is undefined: set it, or pass false to allow any",
      () => jwt({ secret, audience: undefined }),
    ],
    [
      "jwt().issuer is undefined: set it, or pass false to allow any",
      () => jwt({ secret, issuer: undefined }),
    ],
    ["socket got false: to admit anyone, use socket()", () => startSocket(false)],
    [
      "auth takes an object of options, not a boolean: lifetimeMaxS, revocationsMax",
      () => start({ auth: true }),
    ],
    [
      "auth takes an object of options, not a function: lifetimeMaxS, revocationsMax",
      () => start({ auth: () => {} }),
    ],
    [
      "socket() takes an object of options, not a function: connect, id, user, identity, auth",
      () => startSocket(() => ({})),
    ],
    [
      "socket() takes an object of options, not a promise: connect, id, user, identity, auth",
      () => startSocket(Promise.resolve({ auth: { verifier } })),
    ],
    [
      "socket() takes an object of options, not a string: connect, id, user, identity, auth",
      () => startSocket("/socket"),
    ],
    ["url takes an object of options, not a string: host", () => start({ url: "https://app.example" })],
    ["fileStore() takes an object of options, not a string: folder", () => call(fileStore, "/data")],
  ])("%s", async (message, begin) => {
    const refusal = await (async () => begin())().then(
      () => "started",
      (cause) => cause.message.replace(/^\w+_invalid: /, ""),
    );
    expect(refusal).toBe(message);
  });
});

describe("an argument that would be ignored is refused", () => {
  const handler = () => {};
  const schema = z.object({});
  const room = channel().state(() => ({}), { idleMs: 60_000 });

  const method = (name: string, of: object = room) => Reflect.get(of, name).bind(of);

  describe.each<[string, (...values: never[]) => unknown, ...unknown[]]>([
    ["join", method("join"), schema, handler],
    ['on("a")', method("on"), "a", schema, handler],
    ["onOther", method("onOther"), handler],
    ['intercept("a")', method("intercept"), "a", handler],
    ["history", method("history"), "a"],
    ['latest("a")', method("latest"), "a", handler],
    ["presence", method("presence"), schema, handler],
    ["info", method("info"), handler],
    ["terminate", method("terminate"), handler],
    ["state", method("state", channel()), handler, {}],
    ['action("a")', method("action"), "a", schema, handler],
    ['internalAction("a")', method("internalAction"), "a", schema, handler],
    ['timer("a")', method("timer"), "a", {}, handler],
    ['task("a")', method("task"), "a", {}, handler],
    ["givenUp", method("givenUp"), handler],
    ["idle", method("idle"), handler],
    ["enter", method("enter"), handler],
    ["leave", method("leave"), {}, handler],
    ["view", method("view"), handler],
    ['channel("a")', app.channel, "a", channel().join(), {}],
    ["jwt", jwt, { secret }],
    ["phoenixTokenVerifier", phoenixTokenVerifier, { tokens }],
    ["phoenixToken", phoenixToken, { secret, salt: "user" }],
    ["memoryStore", memoryStore],
    ["local", local],
    ["presence", presence, {}],
    ["lineLogger", lineLogger, {}],
    ["mesh", mesh, { secret }],
    ["dns", dns, { name: "nodes.example" }],
    ["gossip", gossip, {}],
    ["kubernetes", kubernetes, { service: "a", port: 1, namespace: "a" }],
    ["redis", redis, {}],
    ["nats", nats, {}],
    ["postgresEngine", postgresEngine, {}],
    ["fileStore", fileStore, {}],
    ["redisStore", redisStore, {}],
    ["natsStore", natsStore, {}],
    ["postgresStore", postgresStore, {}],
    ["postgres", postgres, {}],
    ["installSql", installSql, {}],
    ["broadcastOf", broadcastOf, {}],
    ["createPublisher", createPublisher, { url: "http://127.0.0.1", key: secret }],
    ["withDocument", withDocument, channel().join(), {}],
    ["withAnswers", withAnswers, room.join(), { readUIMessageStream, answer: handler }],
  ])("by %s", (name, target, ...values) => {
    it.each([
      ["options", { auth: { verifier } }],
      ["a check", () => false],
    ])("such as %s", (_kind, extra) => {
      call(target, ...values);
      expect(() => call(target, ...values, extra)).toThrow(
        `${name} ${name === "history" ? "takes only" : "has too many arguments"}`,
      );
    });
  });

  it("such as a check before the schema and the handler, as in Express", () => {
    expect(() => call(method("join"), handler, schema, handler)).toThrow("join has too many arguments");
  });

  it("such as a list of events for the history", () => {
    expect(() => call(method("history"), ["a"])).toThrow("history takes only the names of events");
  });

  it("but not the index that map passes", () => {
    expect([{ secret }].map((...values) => call(jwt, ...values))).toHaveLength(1);
  });
});

it.each([
  ["room:staff", "room:*"],
  ["room:", "room:*"],
  ["room:staff:*", "room:*"],
  ["room:*", "room"],
  ["room:*", "*"],
])("the pattern %s may come before %s", (earlier, later) => {
  expect(socket().channel(earlier, channel().join()).channel(later, channel().join()).routes).toHaveLength(2);
});

it("an assign may have the name of an option if it can't be that option", async () => {
  const assigns = { auth: { permissions: ["read"] }, verifier: "ada", permissions: ["read"], connect: true };
  const { port } = await mount({ socket: call(app.channel, "a", channel().join(), assigns) });
  expect((await shakeHands(port, "/socket/websocket?vsn=2.0.0")).status).toBe(101);
});

describe("the rights of authorize", () => {
  const rights = { actions: ["nodes"], topics: [] };
  const token = { subject: "ada", issuedAtS: Date.now() / 1_000, claims: {} };
  const jwtOf = (claims: object) => forge({ alg: "HS256" }, claims, bySecret(secret));
  const namingUsers = { sockets: { "/socket": socket({ auth: { verifier }, user: () => "ada" }) } };

  async function statusOf(returned: unknown, bearer = "opaque", options: object = {}) {
    const { port, logger } = await start({ api: { authorize: async () => returned }, ...options });
    const { status } = await ask(port, "/api/nodes", { headers: { authorization: `Bearer ${bearer}` } });
    return { status, log: JSON.stringify(logger.lines) };
  }

  it.each<[string, unknown, string?, object?]>([
    ["without a token", rights],
    ["without a token, for a Phoenix token", rights, tokens.sign("ada")],
    ["with null", { ...rights, token: null }],
    ["with the bearer as the token", { ...rights, token: "opaque" }],
    ["with the whole verification as the token", { ...rights, token: { ok: true, token } }],
    ["with a user instead of a token", { ...rights, user: "ada" }],
    ["with anonymous: false", { ...rights, anonymous: false }],
    [
      "with a token whose user only a socket knows",
      { ...rights, token: { ...token, subject: undefined } },
      "opaque",
      namingUsers,
    ],
    ["for a JSON Web Token whose user only a socket knows", rights, jwtOf({ name: "ada" }), namingUsers],
  ])("are refused %s", async (_what, returned, bearer, options) => {
    const { status, log } = await statusOf(returned, bearer, options);
    expect(status).toBe(401);
    expect(log).toContain("anonymous: true");
  });

  it.each<[string, number, unknown, string?]>([
    ["error(…)", 401, error()],
    ["a misspelt field", 500, { ...rights, token, event: [] }],
    ["events that are undefined", 500, { ...rights, token, events: undefined }],
    ["events that are null", 500, { ...rights, token, events: null }],
    ["limitHistory that is undefined", 500, { ...rights, token, limitHistory: undefined }],
    ["a JSON Web Token that is too old", 401, rights, jwtOf({ sub: "ada", iat: 1_000 })],
    [
      "the same, with anonymous: true",
      401,
      { ...rights, anonymous: true },
      jwtOf({ sub: "ada", iat: 1_000 }),
    ],
    ["a token", 200, { ...rights, token }],
    ["a JSON Web Token", 200, rights, jwtOf({ sub: "ada" })],
    ["anonymous: true", 200, { ...rights, anonymous: true }],
    [
      "anonymous: true, for an old public key",
      200,
      { ...rights, anonymous: true },
      jwtOf({ role: "anon", iat: 1_000 }),
    ],
  ])("with %s get %i", async (_what, status, returned, bearer) => {
    expect((await statusOf(returned, bearer)).status).toBe(status);
  });
});

describe("an own verifier's token is refused if a check would miss it, and the log says why", () => {
  const nowMs = Date.now();

  it.each<[object, string | undefined]>([
    [{ expiresAtS: nowMs - 10_000 }, "the expiry must be a number of seconds"],
    [{ expiresAtS: new Date(nowMs - 10_000) }, "the expiry must be a number of seconds"],
    [{ expiresAt: nowMs / 1_000 - 10 }, "a token has no field expiresAt"],
    [{ exp: nowMs / 1_000 - 10 }, "a token has no field exp"],
    [{ tokenID: "lost" }, "a token has no field tokenID"],
    [{ jti: "lost" }, "a token has no field jti"],
    [{ notBeforeS: nowMs / 1_000 + 3_600 }, "notBeforeS is in the future"],
    [{ notBeforeS: nowMs / 1_000 }, undefined],
    // These mean never.
    [{ expiresAtS: 253_402_300_799 }, undefined],
    [{ expiresAtS: Number.MAX_SAFE_INTEGER }, undefined],
    [{ expiresAtS: null, jti: undefined }, undefined],
  ])("%j", async (fields, fix) => {
    const token = { subject: "ada", issuedAtS: nowMs / 1_000, claims: {}, ...fields };
    const { port, logger } = await start({
      sockets: { "/socket": call(socket, { auth: { verifier: { verify: () => ({ ok: true, token }) } } }) },
      api: { authorize: () => ({ token, actions: ["nodes"], topics: [] }) },
    });
    const headers = { authorization: "Bearer opaque" };

    const statuses = [
      (await shakeHands(port, "/socket/websocket?vsn=2.0.0", { headers })).status,
      (await ask(port, "/api/nodes", { headers })).status,
    ];
    expect(statuses).toEqual(fix ? [401, 401] : [101, 200]);
    if (fix) expect(logger.lines.filter((line) => JSON.stringify(line).includes(fix))).toHaveLength(2);
  });
});

it.each([
  { ok: true },
  { ok: true, subject: "ada" },
  { ok: true, token: { sub: "ada", exp: 1 } },
  { ok: true, token: { subject: "ada", expiresAtS: "tomorrow" } },
])("a verifier that returns %j refuses the client", async (result) => {
  const { port } = await startAuth({ verifier: { verify: () => result } });
  const headers = { "sec-websocket-protocol": offeredAs("token") };
  expect((await shakeHands(port, "/socket/websocket?vsn=2.0.0", { headers })).status).toBe(401);
});
