/** A sign-out holds at every entrance and on every node, and ends nothing but the tokens that it names. */

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  channel,
  createEndpoint,
  type Endpoint,
  type EndpointOptions,
  fileStore,
  memoryStore,
  type PubSubAdapter,
  phoenixToken,
  phoenixTokenVerifier,
  type Revocation,
  type RoomStore,
  type Store,
  socket,
  type TokenVerifier,
} from "../../src/index.js";
import { createPublisher } from "../../src/publisher.js";
import { SimurghError, StoreUnreachableError } from "../../src/shared/errors.js";
import { silentLogger } from "../../src/system/logger.js";
import { type Claims, jsonToken, jsonVerifier, offeredAs } from "../support/auth/json-tokens.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { askPoll, nextJson, openWire, sendJson } from "../support/clients/wire-client.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { speedUpTime } from "../support/fast-time.js";
import { ask } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { shakeHands } from "../support/transports/handshake.js";
import { deferred, until } from "../support/wait.js";

const KEY = "the key of an operator".replaceAll(" ", "-");
const DAY_S = 86_400;
const nowS = () => Date.now() / 1_000;
const tokenOf = (claims: Claims = {}) => jsonToken({ sub: "ada", iat: nowS() - 5, ...claims });

const game = channel()
  .state(() => ({}))
  .join();

interface NodeOptions extends Partial<EndpointOptions> {
  readonly verifier?: TokenVerifier;
  /** Whether the socket's `user` reads the claim `name`. */
  readonly namesUser?: boolean;
  readonly hasRooms?: boolean;
}

function create({ verifier = jsonVerifier, namesUser = false, hasRooms = false, ...options }: NodeOptions) {
  const named = socket({
    auth: { verifier },
    connect: ({ token }) => ({ name: String(token.claims.name ?? token.subject) }),
    id: ({ assigns }) => `socket:${assigns.name}`,
    ...(namesUser && { user: ({ assigns }: { assigns: { name: string } }) => assigns.name }),
  });

  const endpoint = createEndpoint({
    sockets: {
      "/socket": { socket: hasRooms ? named.channel("game:*", game) : named, longpoll: true },
      "/plain": socket({ auth: { verifier, cookie: "session", param: "token" } }),
    },
    api: {
      keys: [
        { key: KEY, actions: ["revoke", "rooms/export", "rooms/import"] },
        { key: `${KEY}-of-one-game`, actions: ["rooms/export", "rooms/import"], topics: ["game:1"] },
      ],
      async authorize(bearer) {
        const checked = await verifier.verify(bearer);
        return checked.ok ? { token: checked.token, actions: ["nodes"], topics: [] } : undefined;
      },
    },
    secretKeyBase: "a secret that all nodes share",
    logger: false,
    ...options,
  });
  onTestFinished(() => endpoint.stop());
  return endpoint as Endpoint;
}

async function start(options: NodeOptions = {}) {
  const endpoint = create(options);
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });

  const shake = async (target: string, headers: Record<string, string> = {}) => {
    const { status } = await shakeHands(port, target, { headers });
    return status === 101 ? 200 : status;
  };
  const entrances = {
    websocket: (token: string) =>
      shake("/socket/websocket?vsn=2.0.0", { "sec-websocket-protocol": offeredAs(token) }),
    header: (token: string) => shake("/socket/websocket?vsn=2.0.0", { authorization: `Bearer ${token}` }),
    async longPoll(token: string) {
      const headers = { "x-phoenix-authtoken": token };
      const { status, http } = await askPoll(port, "/socket/longpoll?vsn=2.0.0", { headers });
      return status === 410 ? 200 : status === 403 ? 401 : (status ?? http);
    },
    cookieOfAnotherSocket: (token: string) =>
      shake("/plain/websocket?vsn=2.0.0", { cookie: `session=${encodeURIComponent(token)}` }),
    paramOfAnotherSocket: (token: string) =>
      shake(`/plain/websocket?vsn=2.0.0&token=${encodeURIComponent(token)}`),
    api: async (token: string) =>
      (await ask(port, "/api/nodes", { headers: { authorization: `Bearer ${token}` } })).status,
  };

  return {
    endpoint,
    port,
    entrances,
    shake,
    /** The status, if all entrances agree on it. */
    async statusOf(token: string) {
      const statuses: Record<string, number> = {};
      for (const [name, enter] of Object.entries(entrances)) statuses[name] = await enter(token);
      return new Set(Object.values(statuses)).size === 1 ? statuses.api : statuses;
    },
    async connect(token: string) {
      const client = await openWire(port, "/socket/websocket?vsn=2.0.0", {
        protocols: offeredAs(token).split(", "),
      });
      onTestFinished(() => client.close());
      return client;
    },
    ready: async () => (await ask(port, "/ready")).status,
    request: (path: string, body?: string, key = KEY) =>
      ask(port, `/api/${path}`, {
        headers: { authorization: `Bearer ${key}` },
        ...(body !== undefined && { method: "POST", body }),
      }),
  };
}

type Node = Awaited<ReturnType<typeof start>>;

describe("a token that is signed right after a sign-out works, and the one before it doesn't", () => {
  const tokens = phoenixToken({ secret: "a secret of at least 20 bytes", salt: "user" });
  const inMs = { verifier: phoenixTokenVerifier({ tokens }), sign: () => tokens.sign("ada") };
  const inSeconds = { verifier: jsonVerifier, sign: () => tokenOf({ iat: Math.floor(nowS()) }) };
  const fromSlowClock = { verifier: jsonVerifier, sign: () => tokenOf({ iat: Math.floor(nowS() - 0.1) }) };
  const ada = { user: "ada" };

  it.each<[string, typeof inMs, (node: Node) => unknown]>([
    ["revoke of a user, with milliseconds", inMs, ({ endpoint }) => endpoint.revoke(ada)],
    [
      "revoke of a socket, with milliseconds",
      inMs,
      ({ endpoint }) => endpoint.revoke({ socketId: "socket:ada" }),
    ],
    ["the HTTP API, with milliseconds", inMs, ({ request }) => request("revoke", JSON.stringify(ada))],
    ["revokeAndWait of a user, with milliseconds", inMs, ({ endpoint }) => endpoint.revokeAndWait(ada)],
    [
      "revokeAndWait of a user, with a slow clock",
      fromSlowClock,
      ({ endpoint }) => endpoint.revokeAndWait(ada),
    ],
    ["revokeAndWait of a user, with seconds", inSeconds, ({ endpoint }) => endpoint.revokeAndWait(ada)],
    [
      "revokeAndWait of a socket, which the API cannot apply, with seconds",
      inSeconds,
      ({ endpoint }) => expect(endpoint.revokeAndWait({ socketId: "socket:ada" })).rejects.toThrow("tokenId"),
    ],
    [
      "revokeAndWait of everyone, with seconds",
      inSeconds,
      ({ endpoint }) => endpoint.revokeAndWait({ issuedBefore: new Date() }),
    ],
    [
      "the HTTP API that waits, with seconds",
      inSeconds,
      ({ request }) => request("revoke?wait=true", JSON.stringify(ada)),
    ],
  ])("%s", async (_how, { verifier, sign }, signOut) => {
    const node = await start({ verifier });
    await until(() => Date.now() % 1_000 > 20 && Date.now() % 1_000 < 900, "the middle of a second");

    const before = sign();
    const done = signOut(node);
    if (done !== undefined) await done;
    const after = sign();

    expect([await node.statusOf(before), await node.statusOf(after)]).toEqual([401, 200]);
  });

  it("on another node, and after a restart", async () => {
    const { store } = await faultyStore();
    const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
    const startNode = (pubsub?: PubSubAdapter) =>
      start({ verifier: inMs.verifier, store, ...(pubsub && { pubsub }) });
    const [first, second] = [
      await startNode(cluster.createAdapter()),
      await startNode(cluster.createAdapter()),
    ];

    const before = inMs.sign();
    first.endpoint.revoke(ada);
    const after = inMs.sign();
    await first.endpoint.stop();

    for (const node of [second, await startNode()])
      expect([await node.statusOf(before), await node.statusOf(after)]).toEqual([401, 200]);
  });
});

describe("every entrance", () => {
  it.each<[string, Claims, ((endpoint: Endpoint) => void)?]>([
    ["the token of a revoked socket", {}, (endpoint) => endpoint.revoke({ socketId: "socket:ada" })],
    ["a token that is older than lifetimeMaxS", { iat: nowS() - 15 * DAY_S, exp: nowS() + DAY_S }],
    ["a token whose issue time is in milliseconds", { iat: Date.now() }],
    ["a token whose issue time is a text", { iat: new Date().toISOString() as never }],
  ])("refuses %s", async (_what, claims, signOut) => {
    const node = await start();
    signOut?.(node.endpoint);

    expect(await node.statusOf(tokenOf(claims))).toBe(401);
    expect(await node.statusOf(tokenOf({ sub: "omar" }))).toBe(200);
  });

  it("refuses a token without a subject, whose user only a socket names", async () => {
    const node = await start({ namesUser: true });
    const [ada = "", omar = ""] = ["ada", "omar"].map((name) => jsonToken({ name, iat: nowS() - 5 }));
    const [ofAda, ofOmar] = [await node.connect(ada), await node.connect(omar)];

    node.endpoint.revoke({ user: "ada" });
    await until(() => ofAda.closing, "the connection is closed");

    expect([ofAda.closing?.code, ofOmar.closing]).toEqual([4003, undefined]);
    expect(await node.entrances.cookieOfAnotherSocket(ada)).toBe(401);
    expect(await node.statusOf(ada)).toBe(401);
    expect(await node.entrances.websocket(jsonToken({ name: "ada", iat: nowS() }))).toBe(200);
  });

  it("refuses the token of a revoked socket on the other nodes, too", async () => {
    const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
    const [first, second] = [
      await start({ pubsub: cluster.createAdapter() }),
      await start({ pubsub: cluster.createAdapter() }),
    ];
    const token = tokenOf();
    const client = await first.connect(token);

    second.endpoint.revoke({ socketId: "socket:ada" });
    await until(() => client.closing, "the connection is closed");
    await until(async () => (await second.entrances.api(token)) === 401, "the other node refuses it");
  });

  it("refuses the token of a revoked socket with another signature", async () => {
    const signed = [{ alg: "ES256" }, { sub: "ada" }]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const node = await start({
      verifier: { verify: () => jsonVerifier.verify(jsonToken({ sub: "ada", iat: issuedAtS })) },
    });
    const issuedAtS = nowS() - 5;

    node.endpoint.revoke({ socketId: "socket:ada" });
    expect([
      await node.entrances.websocket(`${signed}.one`),
      await node.entrances.api(`${signed}.other`),
    ]).toEqual([401, 401]);
  });

  it("refuses a token that a renewal has found revoked", async () => {
    const node = await start();
    const old = tokenOf({ iat: nowS() - 60 });
    const client = await node.connect(tokenOf());
    node.endpoint.revoke({ socketId: "socket:ada", issuedBefore: new Date(Date.now() - 30_000) });

    await sendJson(client, [null, "1", "phoenix", "access_token", { access_token: old }]);
    expect(await nextJson(client)).toMatchObject({ 4: { response: { reason: "token revoked" } } });
    expect(await node.entrances.api(old)).toBe(401);
  });

  it.each(["websocket", "api"] as const)(
    "refuses a session that ends while the %s looks it up",
    async (entrance) => {
      const [asked, answer] = [deferred(), deferred()];
      const verifier: TokenVerifier = {
        async verify() {
          asked.resolve();
          await answer.promise;
          return { ok: true, token: { subject: "ada", issuedAtS: nowS(), claims: {} } };
        },
      };
      const node = await start({ verifier });

      const status = node.entrances[entrance]("session");
      await asked.promise;
      await node.endpoint.revokeAndWait({ user: "ada" });
      await lasting(1_005 - (Date.now() % 1_000));
      answer.resolve();
      expect(await status).toBe(401);
    },
  );
});

it.each([undefined, "kiosk"])(
  "the sign-out of one device leaves a token with the subject %s to the others",
  async (sub) => {
    const devices = socket({
      auth: { verifier: jsonVerifier },
      connect: ({ params }) => ({ device: String(params.device) }),
      id: ({ assigns }) => assigns.device,
    });
    const token = { subject: sub, issuedAtS: nowS() - 5, claims: {} };
    const authorize = () => ({ token, anonymous: true, actions: ["nodes" as const], topics: [] });
    const node = await start({ sockets: { "/socket": devices }, api: { authorize } });
    const key = jsonToken({ ...(sub && { sub }), iat: token.issuedAtS });
    const statusOf = (device: string) =>
      node.shake(`/socket/websocket?vsn=2.0.0&device=${device}`, { authorization: `Bearer ${key}` });

    node.endpoint.revoke({ socketId: "lost" });
    expect([await statusOf("lost"), await statusOf("other")]).toEqual([401, 200]);
    // The API cannot tell the devices apart, so only a public key stays valid there.
    expect(await node.entrances.api(key)).toBe(sub === undefined ? 200 : 401);
  },
);

describe("a sign-out that an entrance cannot apply takes effect where it can, and fails", () => {
  const auth = { verifier: jsonVerifier };
  const plain = socket({ auth });
  const id = () => "socket:ada";
  const withId = socket({ auth, id });
  const withGuests = socket({ auth, user: () => null });
  const keys = [{ key: KEY }];
  const authorize = () => ({ token: { issuedAtS: nowS(), claims: {} }, actions: ["nodes"], topics: [] });
  const [user, socketId] = [{ user: "ada" }, { socketId: "socket:ada" }];

  const ways: Record<string, (node: Node, revocation: Revocation) => Promise<unknown>> = {
    revokeAndWait: ({ endpoint }, revocation) => endpoint.revokeAndWait(revocation).catch(({ code }) => code),
    ...Object.fromEntries(
      ["revoke", "revoke?wait=true"].map((path) => [
        `POST /api/${path}`,
        async ({ request }: Node, revocation: Revocation) => {
          const { status, body } = await request(path, JSON.stringify(revocation));
          return status === 409 ? JSON.parse(body).error : undefined;
        },
      ]),
    ),
  };

  it.each<[string, Revocation, object, object, string?]>([
    ["a user, and a socket with tokens of nobody", user, { "/socket": plain }, { keys }, "/socket accepts"],
    ["a user, and an API with tokens of nobody", user, {}, { keys, authorize }, "the HTTP API accepts"],
    [
      "a user, and a socket with only ids",
      { user: "socket:ada" },
      { "/socket": withId },
      { keys },
      "/socket accepts",
    ],
    ["a user, and a socket with guests", user, { "/socket": withGuests }, { keys }],
    ["an id, and a socket without ids", socketId, { "/socket": withId, "/b": plain }, { keys }, "/b has no"],
    ["an id, and the API", socketId, { "/socket": withId }, { keys, authorize }, "the HTTP API has no"],
    [
      "an id, and a socket with other ids",
      socketId,
      { "/socket": withId, "/b": socket({ auth, id: () => "b:ada" }) },
      { keys },
      "/b has another id function than /socket",
    ],
    [
      "an id, and sockets with the same ids",
      socketId,
      { "/socket": withId, "/b": withId, "/c": socket(), "/d": socket({ auth, id }) },
      { keys },
    ],
  ])("%s", async (_what, revocation, sockets, api, cause) => {
    const [logger, reported] = [new MemoryLogger(), [] as unknown[]];
    const onError = (error: unknown) => reported.push(String(error));
    const options = { sockets: { "/socket": socket({ auth }), ...sockets }, api, logger, onError };
    const node = await start(options as NodeOptions);

    const ofNobody = jsonToken({ user_id: 42 });
    await ("authorize" in api ? node.entrances.api(ofNobody) : node.entrances.websocket(ofNobody));
    const before = tokenOf({ sub: revocation.user ?? "ada" });

    node.endpoint.revoke(revocation);
    expect(await node.entrances.websocket(before)).toBe(401);
    expect(reported).toEqual(cause ? [expect.stringContaining(cause)] : []);
    expect(logger.at("error").includes("a revocation misses tokens")).toBe(cause !== undefined);

    const results = await Promise.all(Object.values(ways).map((revoke) => revoke(node, revocation)));
    expect(results).toEqual(results.map(() => cause && "revocation_incomplete"));
  });

  async function startCluster(sockets: EndpointOptions["sockets"]) {
    const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
    const reported: unknown[] = [];
    const onError = (error: unknown) => reported.push(error);
    const startNode = (options: NodeOptions) =>
      start({ sockets: { "/socket": plain }, api: { keys }, pubsub: cluster.createAdapter(), ...options });

    return {
      cluster,
      node: await startNode({ onError }),
      caller: await startNode({ sockets }),
      startNode,
      reported,
    };
  }

  describe.each(["revokeAndWait", "POST /api/revoke?wait=true"])("%s", (way) => {
    it.each<[string, Revocation, EndpointOptions["sockets"]]>([
      ["a worker", user, {}],
      ["a worker", socketId, {}],
      ["a node that hasn't seen such a token", user, { "/socket": plain }],
      ["a node with other sockets", socketId, { "/socket": withId }],
    ])("on %s, for %j", async (_where, revocation, sockets) => {
      const { node, caller, startNode } = await startCluster(sockets);
      await node.entrances.websocket(jsonToken({ user_id: 42 }));
      const callers = [caller, await startNode({ sockets })];

      const results = await Promise.all(callers.map((one) => ways[way]?.(one, revocation)));
      expect(results).toEqual(["revocation_incomplete", "revocation_incomplete"]);
    });
  });

  it("for many first calls of a worker, which leave the tokens of nobody alone", async () => {
    const { node, caller } = await startCluster({});
    const ofNobody = jsonToken({ user_id: 42, iat: nowS() - 5 });
    await node.entrances.websocket(ofNobody);

    const calls = Array.from({ length: 100 }, (_, n) => caller.endpoint.revokeAndWait({ user: `user ${n}` }));
    const results = await Promise.allSettled(calls);
    expect(results.filter(({ status }) => status === "fulfilled")).toEqual([]);
    expect(await node.entrances.websocket(ofNobody)).toBe(200);
  });

  it.each<[string, Revocation, EndpointOptions["sockets"]]>([
    ["a worker", socketId, {}],
    ["a worker", user, {}],
    ["a new node", socketId, { "/socket": withId }],
    ["a new node", user, { "/socket": plain }],
  ])("for %s that stops at once, for %j", async (_where, revocation, sockets) => {
    const { node, startNode } = await startCluster({});
    const ofNobody = jsonToken({ user_id: 42, iat: nowS() - 5 });
    await node.entrances.websocket(ofNobody);

    const { endpoint } = await startNode({ sockets });
    const [result] = await Promise.allSettled([endpoint.revokeAndWait(revocation), endpoint.stop()]);
    expect(result).toMatchObject({ reason: { code: "revocation_incomplete" } });
    expect(await node.entrances.websocket(ofNobody)).toBe(200);
  });

  describe.each<Revocation>([user, socketId, { tokenId: "lost" }, { issuedBefore: new Date() }])(
    "for %j, if connect checks the clients and no socket has auth",
    (revocation) => {
      const sockets = { "/socket": socket({ connect: () => ({}), id }) };

      it("on a single node", async () => {
        const { endpoint } = await start({ sockets, api: { keys } });
        await expect(endpoint.revokeAndWait(revocation)).rejects.toThrow(/revocation_incomplete.*disconnect/);
      });

      it("unless another node has one", async () => {
        const { caller } = await startCluster(sockets);
        const outcome = await caller.endpoint.revokeAndWait(revocation).catch(String);
        expect(outcome).toEqual(
          "socketId" in revocation ? expect.stringContaining("no socket ids") : undefined,
        );
      });
    },
  );

  it("for a socket id on a worker that reaches no node", async () => {
    const { endpoint } = await start({ sockets: {}, api: { keys } });
    await expect(endpoint.revokeAndWait(socketId)).rejects.toThrow("no node has told this process");
  });

  it("also while the node with that entrance is lost, but not once it has left", async () => {
    speedUpTime(20);
    const { cluster, node, caller } = await startCluster({ "/socket": withId });
    const fails = () => expect(caller.endpoint.revokeAndWait(socketId)).rejects.toThrow("has no socket ids");
    await fails();

    cluster.cutOff([node.endpoint.name]);
    await lasting(10_000 / 20);
    await fails();

    cluster.heal();
    await node.endpoint.stop();
    await caller.endpoint.revokeAndWait(socketId);
  });

  it("or holds, if a worker stops right after revoke", async () => {
    const { node, caller } = await startCluster({});
    caller.endpoint.revoke(user);
    await caller.endpoint.stop();
    expect(await node.entrances.websocket(jsonToken({ user_id: 42, iat: nowS() - 5 }))).toBe(401);
  });

  it.each(["websocket", "api"] as const)(
    "or holds at the %s, if no token of nobody has come yet",
    async (entrance) => {
      const { store } = await faultyStore();
      const reported: unknown[] = [];
      const startNode = () =>
        start({ sockets: { "/socket": plain }, store, onError: (error) => reported.push(error) });
      const before = jsonToken({ user_id: 42, iat: nowS() - 5 });
      await (await startNode()).endpoint.revokeAndWait(user);

      const node = await startNode();
      const after = jsonToken({ user_id: 42, iat: nowS() });
      expect([await node.entrances[entrance](before), await node.entrances[entrance](after)]).toEqual([
        401, 200,
      ]);
      expect(reported).toMatchObject([{ code: "revocation_incomplete" }]);

      // From now on, sign-outs fail, and leave such tokens alone.
      await expect(node.endpoint.revokeAndWait({ user: "omar" })).rejects.toThrow("revocation_incomplete");
      expect(await node.entrances[entrance](after)).toBe(200);
    },
  );

  it("but not because of an expired token", async () => {
    const node = await start({ sockets: { "/socket": plain } });
    const expired = jsonToken({ iat: 1_000 });
    expect([await node.entrances.websocket(expired), await node.entrances.api(expired)]).toEqual([401, 401]);
    await node.endpoint.revokeAndWait(user);
  });
});

it("a long-poll client learns of a revocation between two polls, and its place is free at once", async () => {
  const sockets = {
    "/socket": { socket: socket({ auth: { verifier: jsonVerifier } }), longpoll: { sessionsMax: 1 } },
  };
  const { endpoint, port, entrances } = await start({ sockets });
  const path = "/socket/longpoll?vsn=2.0.0";
  const { token = "" } = await askPoll(port, path, { headers: { "x-phoenix-authtoken": tokenOf() } });

  endpoint.revoke({ user: "ada" });
  await until(() => endpoint.stats().connections === 0, "the session has ended");

  expect(await askPoll(port, `${path}&token=${encodeURIComponent(token)}`)).toMatchObject({
    status: 500,
    code: 4003,
  });
  expect(await entrances.longPoll(tokenOf({ sub: "omar" }))).toBe(200);
});

it("a token whose user only another socket knows is refused before any sign-out", async () => {
  const node = await start({ namesUser: true });
  const token = jsonToken({ name: "ada", iat: nowS() - 5 });

  expect(await node.statusOf(token)).toEqual({
    ...{ websocket: 200, header: 200, longPoll: 200 },
    ...{ cookieOfAnotherSocket: 401, paramOfAnotherSocket: 401, api: 401 },
  });
});

describe("a user whom the socket's user function names, and whose token has another subject", () => {
  const tokenOfAda = (claims: Claims = {}) => tokenOf({ sub: "7", name: "ada", ...claims });

  it.each(["ada", "7"])("is signed out as %s", async (user) => {
    const reported: unknown[] = [];
    const node = await start({ namesUser: true, onError: (error) => reported.push(String(error)) });
    const [open, unused] = [tokenOfAda(), tokenOfAda({ n: 2 })];
    const [ofAda, ofOmar] = [
      await node.connect(open),
      await node.connect(tokenOf({ sub: "8", name: "omar" })),
    ];

    await Promise.allSettled([node.endpoint.revokeAndWait({ user })]);
    await until(() => ofAda.closing, "the connection is closed");

    expect([ofAda.closing?.code, ofOmar.closing]).toEqual([4003, undefined]);
    expect([await node.statusOf(open), await node.statusOf(unused)]).toEqual([401, 401]);
    expect(await node.statusOf(tokenOfAda({ iat: nowS() }))).toBe(200);

    // Only the socket knows that name, so it has to meet a token before the other entrances refuse it.
    const report = expect.stringMatching(/revocation_incomplete.*\/socket.*sub/);
    expect(reported).toEqual(user === "ada" ? [report] : []);
  });

  describe.each(["its own node", "another node"])("with a connection on %s", (place) => {
    const ways: Record<string, (node: Node, user: string) => Promise<unknown>> = {
      revokeAndWait: ({ endpoint }, user) => endpoint.revokeAndWait({ user }),
      "revokeAndWait with a time": ({ endpoint }, user) =>
        endpoint.revokeAndWait({ user, issuedBefore: new Date(Date.now() - 2_000) }),
      publisher: ({ port }, user) =>
        createPublisher({ url: `http://127.0.0.1:${port}/api`, key: KEY }).revoke({ user }, { wait: true }),
    };

    it.each(Object.entries(ways))(
      "%s fails for that name, and works for the subject",
      async (_way, revoke) => {
        const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
        const own = await start({ namesUser: true, name: "a@test", pubsub: cluster.createAdapter() });
        const other = await start({ namesUser: true, name: "b@test", pubsub: cluster.createAdapter() });
        // A new node first listens to the others, which would hide a wait that is too short.
        await own.endpoint.revokeAndWait({ user: "nobody" });
        await (place === "its own node" ? own : other).connect(tokenOfAda());

        await expect(revoke(own, "ada")).rejects.toThrow(/revocation_incomplete.*revoke their sub/);
        await revoke(own, "7");

        expect(await own.statusOf(tokenOfAda({ n: 2 }))).toBe(401);
      },
    );
  });

  it("also fails a retry, when that client has gone", async () => {
    const node = await start({ namesUser: true });
    await node.connect(tokenOfAda());

    for (const _attempt of ["first", "second"])
      await expect(node.endpoint.revokeAndWait({ user: "ada" })).rejects.toThrow("revocation_incomplete");
  });

  it("doesn't crowd other users out", async () => {
    const node = await start({ namesUser: true, auth: { revocationsMax: 10 } });
    for (let n = 0; n < 6; n++) {
      node.endpoint.revoke({ user: `name ${n}` });
      expect(await node.entrances.websocket(tokenOf({ sub: String(n), name: `name ${n}` }))).toBe(401);
    }

    expect(await node.statusOf(tokenOf({ iat: nowS() - 60 }))).toBe(200);
  });

  it("can't renew with a token from before the sign-out", async () => {
    const node = await start({ namesUser: true });
    const client = await node.connect(tokenOfAda());
    node.endpoint.revoke({ user: "ada", issuedBefore: new Date(Date.now() - 30_000) });

    const old = tokenOfAda({ iat: nowS() - 60 });
    await sendJson(client, [null, "1", "phoenix", "access_token", { access_token: old }]);
    expect(await nextJson(client)).toMatchObject({ 4: { response: { reason: "token revoked" } } });
  });

  it("isn't signed out by the name of a socket id", async () => {
    const node = await start();
    await node.endpoint.revokeAndWait({ user: "socket:ada" });
    expect(await node.statusOf(tokenOfAda())).toBe(200);
  });
});

it("the tokens of a revoked socket never crowd other users out, and the log says if they can't be passed on", async () => {
  const logger = new MemoryLogger();
  const node = await start({ auth: { revocationsMax: 10 }, logger });
  node.endpoint.revoke({ socketId: "socket:phone" });

  for (let n = 20; n > 0; n--)
    expect(await node.entrances.websocket(tokenOf({ name: "phone", iat: nowS() - n }))).toBe(401);
  expect(await node.statusOf(tokenOf({ name: "laptop", iat: nowS() - 60 }))).toBe(200);
  expect(logger.at("error")).toContain("no space to tell other entrances of a revoked token");
});

it.each(["websocket", "api"] as const)("the log says if an issuer's clock is ahead: %s", async (entrance) => {
  const logger = new MemoryLogger();
  const node = await start({ logger });
  const warnings = () => logger.at("warn").filter((line) => line.includes("issuer is ahead"));

  await node.entrances[entrance](tokenOf({ iat: Math.ceil(nowS()) }));
  expect(warnings()).toEqual([]);

  await node.entrances[entrance](tokenOf({ iat: nowS() + 9 }));
  expect(warnings()).toHaveLength(1);
});

describe.each(["is revoked", "expires", "stays valid"])("a request whose token %s", (change) => {
  async function setUp(limitHistory?: () => Promise<undefined>) {
    speedUpTime(10);
    const [authorized, chat] = [deferred(), channel<AnyEvents>().history("said").join()];
    const node = await start({
      sockets: { "/socket": socket({ auth: { verifier: jsonVerifier } }).channel("chat", chat) },
      api: {
        async authorize(bearer) {
          const checked = await jsonVerifier.verify(bearer);
          authorized.resolve();
          const rights = { actions: ["broadcast", "history"], topics: ["chat"] } as const;
          return checked.ok
            ? { ...rights, token: checked.token, ...(limitHistory && { limitHistory }) }
            : undefined;
        },
      },
    });

    const headers = {
      authorization: `Bearer ${tokenOf({ exp: nowS() + 600 })}`,
      "content-type": "application/json",
    };
    async function changeToken() {
      await authorized.promise;
      await turn();
      if (change === "is revoked") await node.endpoint.revokeAndWait({ user: "ada" });
      if (change === "expires") vi.setSystemTime(Date.now() + 601_000);
    }
    return { ...node, headers, changeToken };
  }

  it("while its body is on the way", async () => {
    const { port, headers, changeToken } = await setUp();
    const upload = request({ host: "127.0.0.1", port, method: "POST", path: "/api/broadcast", headers });
    const answered = once(upload, "response");

    upload.write('{"messages":[{"topic":"chat",');
    await changeToken();
    upload.end('"event":"said","payload":{}}]}');

    const [response] = await answered;
    expect(response.resume().statusCode).toBe(change === "stays valid" ? 202 : 401);
  });

  it("before it reads", async () => {
    const limited = deferred();
    const { port, headers, changeToken } = await setUp(() => limited.promise.then(() => undefined));
    const answered = ask(port, "/api/history/chat", { headers });

    await changeToken();
    limited.resolve();

    expect((await answered).status).toBe(change === "stays valid" ? 200 : 401);
  });
});

it("a socket that refuses a shared token doesn't accept it again", async () => {
  const devices = socket({
    auth: { verifier: jsonVerifier },
    connect: ({ params }) => ({ device: String(params.device) }),
    id: ({ assigns }) => assigns.device,
  });
  const node = await start({ sockets: { "/a": devices, "/b": devices } });
  const authorization = `Bearer ${tokenOf()}`;
  node.endpoint.revoke({ socketId: "lost" });

  const statuses = [];
  for (const at of ["a lost", "b other", "b lost", "b other", "a other"]) {
    const [path, device] = at.split(" ");
    statuses.push(await node.shake(`/${path}/websocket?vsn=2.0.0&device=${device}`, { authorization }));
  }
  expect(statuses).toEqual([401, 401, 401, 401, 200]);
});

it("the tokens of a revoked socket reach other nodes in few messages", async () => {
  const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
  const node = await start({ pubsub: cluster.createAdapter() });
  const clients = [];
  for (let n = 0; n < 50; n++) clients.push(await node.connect(tokenOf({ n })));

  const { published } = cluster;
  node.endpoint.revoke({ socketId: "socket:ada" });
  for (const client of clients) await until(() => client.closing, "the connection is closed");
  await lasting(50);
  expect(cluster.published - published).toBeLessThan(25);
});

it.each(["omar", undefined])(
  "a time with a getter for the user %s doesn't sign everyone out",
  async (name) => {
    const node = await start();
    const revocation = Object.create(Object.defineProperty({}, "user", { get: () => name }));
    revocation.issuedBefore = new Date();

    const publisher = createPublisher({ url: `http://127.0.0.1:${node.port}/api`, key: KEY });
    const results = await Promise.allSettled([
      publisher.revoke(revocation),
      (async () => node.endpoint.revoke(revocation))(),
    ]);
    expect(results.map(({ status }) => status === "fulfilled")).toEqual([
      name !== undefined,
      name !== undefined,
    ]);
    expect(await node.statusOf(tokenOf())).toBe(200);
  },
);

class Misspelt {
  readonly issuedBefore = new Date();
  get userId() {
    return "omar";
  }
}

it.each([
  { userId: undefined, issuedBefore: new Date() },
  { userId: "omar", isPrototypeOf: 1, issuedBefore: new Date() },
  new Misspelt(),
  Object.defineProperty({ issuedBefore: new Date() }, "user", { value: undefined }),
  Object.defineProperty({ issuedBefore: new Date() }, "userId", { value: "omar" }),
  Object.assign(Object.create({ __proto__: null, userId: "omar" }), { issuedBefore: new Date() }),
  new Proxy({ issuedBefore: new Date() }, { has: (target, name) => name === "user" || name in target }),
])("a time with a name that JSON or a check would skip doesn't sign everyone out: %o", async (revocation) => {
  const node = await start();
  const publisher = createPublisher({ url: `http://127.0.0.1:${node.port}/api`, key: KEY });

  expect(() => node.endpoint.revoke(revocation)).toThrow("revocation_invalid");
  await expect(publisher.revoke(revocation)).rejects.toMatchObject({ code: "revocation_invalid" });
  expect(await node.statusOf(tokenOf({ iat: nowS() - 3_600 }))).toBe(200);
});

it.each([
  [{ userId: "omar" }, "revoke().userId is not an option: use user"],
  [{ user: undefined }, "name what to revoke"],
  [{ user: () => "omar" }, "a name must be a string"],
])("a time with %j doesn't sign everyone out", async (name, message) => {
  const node = await start();
  const revocation = { ...name, issuedBefore: new Date() } as Revocation;

  expect(() => node.endpoint.revoke(revocation)).toThrow(message);
  const publisher = createPublisher({ url: `http://127.0.0.1:${node.port}/api`, key: KEY });
  await expect(publisher.revoke(revocation)).rejects.toMatchObject({ code: "revocation_invalid" });
  expect(await node.statusOf(tokenOf())).toBe(200);
});

type Fault = "none" | "unreachable" | "silent" | "refuses to open" | "refuses to read";

/** A store that outlives its nodes. Each node can have its own fault. */
async function faultyStore() {
  const records = await memoryStore().rooms({ clock: new FakeClock(), logger: silentLogger, logMs: 1_000 });

  function withFault(control: { fault: Fault }): Store {
    async function request<Result>(send: () => Promise<Result>): Promise<Result> {
      if (control.fault === "silent") await new Promise(() => {});
      if (control.fault === "unreachable") throw new StoreUnreachableError("away", undefined);
      if (control.fault === "refuses to read") throw new SimurghError("store_refused", "permission denied");
      return send();
    }

    const connection: RoomStore = {
      identity: "own",
      read: (key) => request(() => records.read(key)),
      tags: (keys) => request(() => records.tags(keys)),
      log: (key, after) => request(() => records.log(key, after)),
      due: (from, to, limit) => request(() => records.due(from, to, limit)),
      write: (write) => request(() => records.write(write)),
      remove: (key, tag) => request(() => records.remove(key, tag)),
      close: async () => {},
    };
    return {
      name: "own",
      async rooms() {
        if (control.fault === "refuses to open") throw new Error("permission denied");
        return control.fault === "refuses to read" ? connection : request(async () => connection);
      },
    };
  }
  return { store: withFault({ fault: "none" }), withFault };
}

describe("a stored revocation", () => {
  async function setUp() {
    speedUpTime(10);
    const { store, withFault } = await faultyStore();
    const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
    const [ada, omar] = [tokenOf(), tokenOf({ sub: "omar" })];

    const statuses = async (node: Node) => [
      await node.entrances.websocket(ada),
      await node.entrances.api(ada),
      await node.entrances.websocket(omar),
      await node.ready(),
    ];
    async function revokeElsewhere() {
      const { endpoint } = await start({ store });
      await endpoint.revokeAndWait({ user: "ada" });
      await endpoint.stop();
    }
    return { store, withFault, cluster, statuses, revokeElsewhere };
  }
  const [waits, knows] = [
    [503, 503, 503, 503],
    [401, 401, 200, 200],
  ];
  const untilStatuses = (read: () => Promise<unknown>, wanted: number[]) =>
    until(async () => String(await read()) === String(wanted), `the statuses are ${wanted}`, 60_000);

  it.each(["unreachable", "silent"] as const)(
    "keeps a node from being ready while its store is %s",
    async (fault) => {
      const { withFault, cluster, statuses, revokeElsewhere } = await setUp();
      await revokeElsewhere();

      const control = { fault: fault as Fault };
      const startNode = () => start({ store: withFault(control), pubsub: cluster.createAdapter() });
      const nodes = await Promise.all([startNode(), startNode()]);
      for (const node of nodes) expect(await statuses(node)).toEqual(waits);

      control.fault = "none";
      for (const node of nodes) await untilStatuses(() => statuses(node), knows);
    },
  );

  it.each([true, false])("comes only from a peer that has read the store: %s", async (hasRead) => {
    const { store, withFault, cluster, statuses, revokeElsewhere } = await setUp();
    await revokeElsewhere();
    await start({ pubsub: cluster.createAdapter() });
    const away = () => start({ store: withFault({ fault: "unreachable" }), pubsub: cluster.createAdapter() });

    const node = await away();
    expect(await statuses(node)).toEqual(waits);

    const peer = await (hasRead ? start({ store, pubsub: cluster.createAdapter() }) : away());
    if (!hasRead) return expect(await statuses(node)).toEqual(waits);
    await untilStatuses(() => statuses(node), knows);

    // The copy is as good as the original.
    await peer.endpoint.stop();
    const next = await away();
    await untilStatuses(() => statuses(next), knows);
  });

  it.each(["refuses to open", "refuses to read"] as const)(
    "stops the start if the store %s",
    async (fault) => {
      const { withFault } = await faultyStore();
      const endpoint = create({ store: withFault({ fault }) });

      await expect(endpoint.listen({ port: 0, host: "127.0.0.1" })).rejects.toMatchObject({
        code: "store_unusable",
        message: expect.stringMatching(/revocations.*permission denied/),
      });
    },
  );

  it.each([false, true])(
    "is confirmed by a store that can lose it only with acceptDataLoss: %s",
    async (acceptDataLoss) => {
      const { store } = await faultyStore();
      const rooms: Store["rooms"] = async (host) => ({
        ...(await store.rooms(host)),
        dataLossRisk: "it doesn't sync",
      });
      const node = await start({ store: { ...store, rooms }, rooms: { acceptDataLoss } });

      const outcome = await node.endpoint.revokeAndWait({ user: "ada" }).then(() => "confirmed", String);
      expect(outcome).toMatch(
        acceptDataLoss ? "confirmed" : /store_unusable.*it doesn't sync.*acceptDataLoss/,
      );
      expect(await node.statusOf(tokenOf({ iat: Math.floor(nowS()) }))).toBe(200);
      expect((await node.request("revoke?wait=true", '{"user":"omar"}')).status).toBe(
        acceptDataLoss ? 200 : 409,
      );
      for (const one of [node, await start({ store })]) expect(await one.statusOf(tokenOf())).toBe(401);
    },
  );

  it.each(["has lost its broker", "has lost another node", "is alone on the mesh", "is healthy"])(
    "reaches a running node that %s",
    async (how) => {
      const { withFault, cluster, statuses, revokeElsewhere } = await setUp();
      const control = { fault: "none" as Fault };
      const pubsub = {
        ...cluster.createAdapter(),
        ...(how === "is alone on the mesh" && { engine: "mesh" }),
      };
      const node = await start({ store: withFault(control), pubsub, readyNeedsEngine: false });

      if (how === "has lost its broker") pubsub.healthy = false;
      if (how === "has lost another node") {
        await start({ name: "other", pubsub: cluster.createAdapter() });
        cluster.cutOff(["other"]);
      }

      control.fault = "unreachable";
      await lasting(2_000);
      expect(await statuses(node)).toEqual([200, 200, 200, 200]);
      control.fault = "none";
      await lasting(2_000);

      await revokeElsewhere();
      await untilStatuses(() => statuses(node), knows);
    },
  );
});

describe("a revocation survives", () => {
  function newStore(): Store {
    const folder = mkdtempSync(join(tmpdir(), "simurgh-sign-outs-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    return fileStore({ folder });
  }

  async function exportOf({ endpoint }: Node, pattern?: string): Promise<string> {
    let text = "";
    for await (const line of endpoint.storedRooms.export(pattern)) text += line;
    return text;
  }

  it("a restore, which revokes all earlier tokens", async () => {
    const store = newStore();
    await (await start({ store })).endpoint.stop();
    const before = tokenOf({ iat: Math.floor(nowS()) });

    await store.markRestored?.();
    const after = tokenOf({ iat: Math.floor(nowS()) });
    const node = await start({ store });
    expect([await node.statusOf(before), await node.statusOf(after)]).toEqual([401, 200]);
  });

  const transfers: Record<string, (from: Node, to: Node) => Promise<unknown>> = {
    code: async (from, to) => to.endpoint.storedRooms.import(await exportOf(from)),
    "the HTTP API": async (from, to) =>
      to.request("rooms/import", JSON.parse((await from.request("rooms/export")).body).lines),
  };

  it.each([
    ["code", "files"],
    ["code", "memory"],
    ["the HTTP API", "files"],
  ])("an export and import by %s, in %s", async (how, kind) => {
    const [source, target] = kind === "files" ? [newStore(), newStore()] : [memoryStore(), memoryStore()];
    const [from, to] = [
      await start({ store: source, hasRooms: true }),
      await start({ store: target, hasRooms: true }),
    ];
    const issuedBefore = new Date(Date.now() - 60_000);
    for (const revocation of [{ user: "ada" }, { tokenId: "lost" }, { issuedBefore }])
      from.endpoint.revoke(revocation);
    to.endpoint.revoke({ user: "kim" });

    await transfers[how]?.(from, to);
    const revoked = [
      {},
      { sub: "omar", jti: "lost" },
      { sub: "omar", iat: nowS() - 120 },
      { sub: "kim" },
    ].map(tokenOf);

    for (const node of kind === "files" ? [to, await start({ store: target })] : [to]) {
      for (const token of revoked) expect(await node.statusOf(token), token).toBe(401);
      expect(await node.statusOf(tokenOf({ sub: "omar" }))).toBe(200);
    }
  });

  it("but is not for whoever has only some of the rooms", async () => {
    const [from, to] = [await start({ hasRooms: true }), await start({ hasRooms: true })];
    from.endpoint.revoke({ user: "ada" });
    const all = await exportOf(from);

    expect(all).toContain("user:ada");
    expect(await exportOf(from, "game:*")).not.toContain("revocations");
    expect((await to.request("rooms/import?pattern=game:1", all, `${KEY}-of-one-game`)).status).toBe(200);
    expect(await to.endpoint.storedRooms.import(all, { pattern: "game:*" })).not.toHaveProperty(
      "revocations",
    );
    expect(await to.statusOf(tokenOf())).toBe(200);

    expect(await to.endpoint.storedRooms.import(all)).toMatchObject({ imported: 0, revocations: 1 });
  });
});
