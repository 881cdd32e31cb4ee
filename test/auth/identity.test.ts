import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { describe, expect, it, onTestFinished } from "vitest";
import { hashOf } from "../../src/auth/claims-hash.js";
import { type AuthenticatedRequest, type ConnectRequest, channel, socket } from "../../src/index.js";
import type { Handshake } from "../../src/sockets/connect-request.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import { startNode } from "../support/channels/node.js";
import { deferred } from "../support/wait.js";

type Node = Awaited<ReturnType<typeof startNode>>;

async function greet(node: Node, handshake: Partial<Handshake> = {}) {
  const client = await node.connect(handshake);
  client.send([null, "1", "phoenix", "heartbeat", { client: "tab" }]);
  const [reply] = await client.received();
  return { client, hello: Object(reply)[4].response };
}

const tokenOf = (node: Node, claims: Claims = {}) =>
  jsonToken({ sub: "ada", iat: node.clock.now() / 1_000, ...claims });

describe("assigns", () => {
  async function identitiesOf(values: unknown[]) {
    const app = socket({
      auth: { verifier: jsonVerifier },
      connect: () => ({ user: { row: values.shift() } }),
    });
    const node = await startNode(app.channel("room", channel().join()), { checkOrigin: false });
    const identities: string[] = [];
    while (values.length > 0)
      identities.push((await greet(node, withToken(tokenOf(node)))).hello.identity[0]);
    return { node, identities };
  }

  class Row {
    org: number;
    constructor(org: number) {
      this.org = org;
    }
  }
  class Model {
    readonly _options = { query: () => {} };
    readonly #data: object;
    constructor(org: number) {
      this.#data = { org };
    }
    toJSON() {
      return this.#data;
    }
  }
  class Secretive {
    readonly id = 1;
    #org = 1;
    org() {
      return this.#org;
    }
  }
  const orgs = new WeakMap<object, number>();
  class Compiled {
    readonly id = 1;
    org() {
      return orgs.get(this);
    }
  }
  function withCycle(org: number) {
    const row = Object.assign(new Row(org), { team: [] as object[] });
    row.team.push(row);
    return row;
  }

  it.each<[string, (org: number) => unknown]>([
    ["an instance", (org) => new Row(org)],
    ["an instance with toJSON", (org) => new Model(org)],
    ["an instance with a cycle", withCycle],
    ["a field that toJSON leaves out", (org) => Object.assign(new Model(1), { org })],
    ["a list that toJSON leaves out", (org) => Object.assign(new Model(1), { orgs: [new Row(org)] })],
    [
      "an instance that toJSON leaves out",
      (org) => Object.assign(new Model(1), { org: Object.assign(new Row(1), { props: { org } }) }),
    ],
    [
      "a field with an underscore",
      (org) => Object.assign(new Model(1), { _org: Object.assign(new Row(1), { props: { org } }) }),
    ],
    ["a regular expression", (org) => new RegExp(`^${org}:`)],
    ["a field that isn't enumerable", (org) => Object.defineProperty({}, "org", { value: org })],
    ["a getter", (org) => Object.defineProperty({}, "org", { get: () => org, enumerable: true })],
    ["a symbol as a key", (org) => ({ [Symbol.for("org")]: org })],
    ["a proxy", (org) => new Proxy({ org }, {})],
    ["a map", (org) => new Map([["org", org]])],
    ["a set", (org) => new Set([org])],
    ["bytes", (org) => Buffer.of(org)],
    ["a bigint", BigInt],
    ["a URL", (org) => new URL(`https://${org}.example`)],
    ["numbers that JSON lacks", (org) => (org === 1 ? Number.NaN : Number.POSITIVE_INFINITY)],
    ["a row beside a date that varies", (org) => ({ org, seenAt: new Date(Math.random() * 1e12) })],
  ])("count by the data of %s", async (_what, valueFor) => {
    const { node, identities } = await identitiesOf([1, 1, 2].map(valueFor));
    const [first, same, other] = identities;
    expect([same === first, other === first, node.logger.lines]).toEqual([true, false, []]);
  });

  it.each<[string, unknown]>([
    ["assigns.user.row.can is a function", { can: () => true }],
    ["assigns.user.row is an instance that hides its data", new Secretive()],
    ["assigns.user.row.compiled is an instance that hides its data", { compiled: new Compiled() }],
    [
      "assigns.user.row.org is an instance that hides its data",
      Object.assign(new Model(1), { org: new Secretive() }),
    ],
    [
      "assigns.user.row[0] is an instance that hides its data",
      [Object.assign(Promise.resolve(), { [Symbol("id")]: 1 })],
    ],
    ["assigns is too large, at assigns.user.row[9997]", Array.from({ length: 20_000 }, () => 0)],
  ])("give each connection its own identity if %s", async (reason, value) => {
    const { node, identities } = await identitiesOf([value, value]);
    expect(new Set(identities).size).toBe(2);
    expect(node.logger.lines[0]).toMatchObject({
      fields: { reason, fix: expect.stringContaining("identity") },
    });
  });

  it("are equal whether an object is shared or copied", async () => {
    const org = { id: 1 };
    const { identities } = await identitiesOf([
      [org, org],
      [org, { ...org }],
    ]);
    expect(identities[0]).toBe(identities[1]);
  });

  it("can't be guessed: nothing in the greeting depends on them without the node's key", async () => {
    const app = socket({ auth: { verifier: jsonVerifier }, connect: () => ({ isBanned: true }) });
    const hellos = [];
    for (const _ of [1, 2]) {
      const node = await startNode(app, { checkOrigin: false });
      Object.assign(node.core.identityKeys, { sign: (text: string) => [hashOf([text, Math.random()])] });
      hellos.push((await greet(node, withToken(tokenOf(node)))).hello);
    }

    const [one, other] = hellos.map((hello) =>
      Object.values(hello)
        .flat()
        .filter((value) => typeof value === "string"),
    );
    expect(one?.filter((value) => other?.includes(value))).toEqual([hashOf("ada")]);
  });
});

describe("a connection without a token", () => {
  it.each<[string, boolean, (request: ConnectRequest) => unknown, Partial<Handshake>, unknown?]>([
    ["nothing", true, () => {}, {}],
    ["its address", true, ({ info }) => info.peer, {}],
    ["a session that it doesn't have", true, ({ info }) => info.session, {}, null],
    ["a session that it turns out not to have", true, ({ info }) => info.session, {}, Promise.resolve(null)],
    ["a session", false, ({ info }) => info.session, {}, "ada"],
    ["a header", false, ({ info }) => info.headers["x-user"], {}],
    ["a param", false, () => {}, { target: "/socket/websocket?vsn=2.0.0&name=ada" }],
  ])("whose connect reads %s has one identity: %s", async (_what, isOne, read, handshake, session) => {
    const app = socket({
      async connect(request) {
        await read(request);
        return { guest: Math.random() };
      },
      id: ({ assigns }) => `guest:${assigns.guest}`,
    });
    const node = await startNode(app, {
      checkOrigin: false,
      ...(session !== undefined && { session: () => session }),
    });
    const headers = { host: "app.example:4000", origin: "http://app.example:4000" };
    const [first, second] = [
      await greet(node, { headers, ...handshake }),
      await greet(node, { headers, ...handshake }),
    ];

    expect(first.hello.identity[0] === second.hello.identity[0]).toBe(isOne);
  });
});

it("an identity function that throws is reported, and each connection gets its own identity", async () => {
  const errors: unknown[] = [];
  const app = socket({ auth: { verifier: jsonVerifier }, identity: () => JSON.parse("{") });
  const node = await startNode(app, {
    checkOrigin: false,
    onError: (_error, context) => errors.push(context),
  });
  const [first, second] = [
    await greet(node, withToken(tokenOf(node))),
    await greet(node, withToken(tokenOf(node))),
  ];

  expect(first.hello.identity).not.toEqual(second.hello.identity);
  expect(errors).toMatchObject([{ kind: "connect", user: "ada" }, {}]);
});

describe("a rerun of connect", () => {
  async function open(connect: (request: AuthenticatedRequest) => object | Promise<object>, limits = {}) {
    const errors: unknown[] = [];
    const app = socket({ auth: { verifier: jsonVerifier }, connect }).channel("room", channel().join());
    const node = await startNode(app, {
      checkOrigin: false,
      guards: { limits },
      onError: (error) => errors.push(error),
    });
    const { headers } = withToken(tokenOf(node));
    const handshake = {
      headers: { ...headers, "x-tenant": "acme", "x-plan": "free" },
      target: "/socket/websocket?vsn=2.0.0&lang=de",
    };
    const { client } = await greet(node, handshake);

    async function renew(claims: Claims, awaits_replies = true) {
      client.send([
        null,
        "r",
        "phoenix",
        "access_token",
        { access_token: tokenOf(node, claims), awaits_replies },
      ]);
      return outcome();
    }
    async function outcome() {
      const [reply] = await client.received();
      return reply && (Object(reply)[4].code ?? "ok");
    }
    return { node, client, errors, renew, outcome };
  }

  const db = { query() {} };

  it.each<[string, string, (request: AuthenticatedRequest) => object]>([
    ["params", "ok", ({ params, transport }) => ({ ...params, transport })],
    [
      "headers",
      "ok",
      ({ info }) => ({ tenant: info.headers["x-tenant"], missing: info.headers["x-missing"] }),
    ],
    ["all headers", "ok", ({ info }) => ({ ...structuredClone(info.headers) })],
    ["the address and the URI", "ok", ({ info }) => ({ peer: info.peer, uri: info.uri })],
    ["a shared object with functions", "ok", () => ({ db })],
    [
      "whether it has an unread header",
      "token_other_claims",
      ({ token, info }) => ({
        tenant: info.headers["x-tenant"],
        hasPlan: Boolean(token.claims.n) && Object.hasOwn(info.headers, "x-plan"),
      }),
    ],
    ["a new function", "token_other_claims", () => ({ can: () => true })],
    [
      "a date from a claim",
      "token_other_claims",
      ({ token }) => ({ endsAt: new Date(Number(token.claims.n ?? 0)) }),
    ],
    [
      "a header that the first run hasn't",
      "token_other_claims",
      ({ token, info }) => ({ plan: token.claims.n && info.headers["x-plan"] }),
    ],
  ])("that reads %s answers %s", async (_what, expected, connect) => {
    const { renew, errors } = await open(connect);
    expect([await renew({ n: 1 }), errors]).toEqual([expected, []]);
  });

  it("is traced, and its error is reported", async () => {
    const { node, renew, errors } = await open(({ token }) => (token.claims.n ? JSON.parse("{") : {}));
    const traces: unknown[] = [];
    const trace = (message: unknown) => traces.push(message);
    subscribe("tracing:simurgh:connect:start", trace);
    onTestFinished(() => void unsubscribe("tracing:simurgh:connect:start", trace));

    expect(await renew({ n: 1 })).toBe("token_other_claims");
    expect([traces, errors]).toMatchObject([[{ path: "/socket" }], [expect.any(SyntaxError)]]);
    expect(node.logger.lines).toContainEqual(expect.objectContaining({ message: "connect crashed" }));
  });

  it("takes a handshake's permit, and returns it after connectTimeoutMs", async () => {
    const { node, renew, outcome } = await open(
      ({ token }) => (token.claims.n ? new Promise<object>(() => {}) : {}),
      { handshakesMax: 1 },
    );
    expect(await renew({ n: 1 })).toBeUndefined();

    let isConnected = false;
    node.clock.advance(9_000);
    const next = node.connect(withToken(tokenOf(node))).then(() => {
      isConnected = true;
    });
    expect([await outcome(), isConnected]).toEqual([undefined, false]);

    node.clock.advance(1_000);
    expect(await outcome()).toBe("token_other_claims");
    await next;
  });

  it("doesn't accept a token that is revoked meanwhile", async () => {
    const slow = deferred();
    const { node, renew, outcome } = await open(({ token }) =>
      token.claims.n ? slow.promise.then(() => ({})) : {},
    );
    await renew({ n: 1, jti: "new" });
    node.core.revoke({ tokenId: "new" });
    slow.resolve();
    expect(await outcome()).toBe("token_revoked");
  });

  it("with other assigns closes a client that ignores them", async () => {
    const { node, client, renew } = await open(({ token }) => ({ role: token.claims.role }));
    expect(await renew({ role: "guest" })).toBe("token_other_claims");

    node.clock.advance(6_000);
    await renew({ role: "guest", n: 1 });
    expect(client.sink.closing).toBeUndefined();

    node.clock.advance(1_000);
    await client.received();
    expect(client.sink.closing).toMatchObject({ code: 4002 });
  });
});
