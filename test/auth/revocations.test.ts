import fc from "fast-check";
import { afterEach, describe, expect, it } from "vitest";
import type { Revocation } from "../../src/auth/auth-options.js";
import { decodeMessage } from "../../src/auth/revocation-codec.js";
import { channel } from "../../src/channels/channel-definition.js";
import { Broadcast } from "../../src/channels/delivery/broadcast.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { type FakeNode, startNode, startNodeOn, turn } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { slowTest } from "../support/rounds.js";

const users = socket({
  auth: { verifier: jsonVerifier },
  connect: ({ token }) => ({ user: token.subject }),
  id: ({ assigns }) => `users_socket:${assigns.user}`,
});
const routes = users.channel(
  "room:*",
  channel<AnyEvents, AssignsOf<typeof users>>().join(() => {}),
);
type Node = Awaited<ReturnType<typeof startNodeOn>>;

const running: { readonly core: FakeNode["core"]; readonly clock: FakeClock }[] = [];
afterEach(async () => {
  // A stop waits for a sign-out from the node's first second.
  for (const { core, clock } of running.splice(0))
    await Promise.all([core.stop(), clock.advance(1_200, turn)]);
});

async function startCluster(names: readonly string[], entriesMax = 1_000) {
  const cluster = new FakeCluster(new FakeClock());
  const start = async (name: string): Promise<Node> => {
    const options = { name, checkOrigin: false, auth: { revocationsMax: entriesMax } } as const;
    const node = await startNodeOn(cluster.createAdapter(), routes, options, cluster.clock);
    running.push(node);
    return node;
  };
  const nodes: Node[] = [];
  for (const name of names) nodes.push(await start(name));
  return { cluster, nodes, start, clock: cluster.clock };
}

const ada = (clock: FakeClock, claims: Claims = {}) =>
  withToken(jsonToken({ sub: "ada", jti: "t1", iat: clock.now() / 1_000 - 5, ...claims }));

describe("a revocation", () => {
  const all: readonly (readonly [Revocation | ((now: Date) => Revocation), Claims, boolean])[] = [
    [{ user: "ada" }, {}, true],
    [{ user: "ada" }, { iat: new FakeClock().now() / 1_000 }, true],
    [{ user: "grace" }, {}, false],
    [{ socketId: "users_socket:ada" }, {}, true],
    [{ socketId: "ada" }, {}, false],
    [{ tokenId: "t1" }, {}, true],
    [{ tokenId: "t2" }, {}, false],
    [(now) => ({ issuedBefore: now }), {}, true],
    [(now) => ({ issuedBefore: new Date(now.getTime() - 6_000) }), {}, false],
    [(now) => ({ user: "ada", issuedBefore: new Date(now.getTime() - 6_000) }), {}, false],
    [(now) => ({ user: "ada", issuedBefore: new Date(now.getTime() - 4_000) }), {}, true],
    [{ user: "ada" }, { iat: undefined as never, exp: 9_999_999_999 }, true],
  ];

  it.each(all)(
    "of %j closes connections on other nodes and refuses tokens with the claims %j: %s",
    async (revocation, claims, revoked) => {
      const { nodes, clock } = await startCluster(["a", "b", "c"]);
      const [a, b, c] = nodes;
      const client = await c?.connect(ada(clock, claims));
      a?.core.revoke(typeof revocation === "function" ? revocation(new Date(clock.now())) : revocation);
      await clock.advance(200);
      expect(client?.sink.closing).toEqual(revoked ? { code: 4003, reason: "token revoked" } : undefined);
      for (const node of [a, b, c]) {
        const again = node?.connect(ada(clock, claims));
        if (revoked) await expect(again).rejects.toThrow("refused with 401");
        else await again;
      }
      expect(c?.core.counters.revoked_closes_total).toBe(revoked ? 1 : 0);
    },
  );

  slowTest(
    "closes only the revoked ones of 4,500 connections, also if more tokens are revoked meanwhile",
    async () => {
      const { nodes, clock } = await startCluster(["a"]);
      const [node] = nodes;
      const clients = [];
      for (let i = 0; i < 4_500; i++)
        clients.push(await node?.connect(ada(clock, { sub: `user ${i}`, jti: `t${i}` })));
      node?.core.revoke({ tokenId: "t4400" });
      await clock.advance(0);
      for (const n of [0, 4_499]) node?.core.revoke({ tokenId: `t${n}` });
      await clock.advance(100);
      for (let i = 0; i < 8; i++) await turn();
      const closed = clients.flatMap((client, i) => (client?.sink.closing?.code === 4003 ? [i] : []));
      expect(closed).toEqual([0, 4_400, 4_499]);
    },
  );

  it("does not affect a newer token of the same user", async () => {
    const { nodes, clock } = await startCluster(["a", "b"]);
    nodes[0]?.core.revoke({ user: "ada" });
    await clock.advance(1_000);
    const client = await nodes[1]?.connect(ada(clock, { iat: clock.now() / 1_000 }));
    await clock.advance(1_000);
    expect(client?.session.ended).toBe(false);
  });

  it.each<[string, (issuedBefore: Date) => Revocation]>([
    ["token", () => ({ tokenId: "t1" })],
    ["user", (issuedBefore) => ({ user: "ada", issuedBefore })],
    ["socket", (issuedBefore) => ({ socketId: "users_socket:ada", issuedBefore })],
    ["all tokens", (issuedBefore) => ({ issuedBefore })],
  ])("by %s refuses an older token at a renewal, and the connection stays open", async (_by, revocation) => {
    const { nodes, clock } = await startCluster(["a", "b"]);
    const iat = clock.now() / 1_000 - 120;
    const client = await nodes[1]?.connect(ada(clock, { jti: "t2" }));
    nodes[0]?.core.revoke(revocation(new Date(clock.now() - 60_000)));
    await clock.advance(200);
    client?.send([
      null,
      "r",
      "phoenix",
      "access_token",
      { access_token: jsonToken({ sub: "ada", jti: "t1", iat }) },
    ]);
    expect(await client?.received()).toMatchObject([
      [null, "r", "phoenix", "phx_reply", { status: "error", response: { reason: "token revoked" } }],
    ]);
    expect(client?.sink.closing).toBeUndefined();
  });

  it("affects the current token of a connection, not an earlier one", async () => {
    const { nodes, clock } = await startCluster(["a"]);
    const [node] = nodes;
    const client = await node?.connect(ada(clock));
    const renewed = jsonToken({ sub: "ada", jti: "t2", iat: clock.now() / 1_000 });
    client?.send([null, "r", "phoenix", "access_token", { access_token: renewed }]);
    await client?.received();
    node?.core.revoke({ tokenId: "t1" });
    await clock.advance(200, turn);
    expect(client?.sink.closing).toBeUndefined();
    node?.core.revoke({ tokenId: "t2" });
    await clock.advance(200, turn);
    expect(client?.sink.closing?.code).toBe(4003);
  });

  it("is kept until the tokens have expired", async () => {
    const { nodes, clock } = await startCluster(["a", "b"]);
    for (const node of nodes) node.core.revoke({ user: "ada" });
    await clock.advance(1_200, turn);
    clock.skip(14 * 86_400_000 - 60_000);
    await clock.advance(5_000);
    // The user, and the tokens that name none.
    expect(nodes.map(({ core }) => core.auth.revocations.size)).toEqual([2, 2]);
    clock.skip(60_000);
    await clock.advance(5_001);
    expect(nodes.map(({ core }) => core.auth.revocations.size)).toEqual([0, 0]);
  });

  it("above the limit causes the revocation of the oldest tokens of all users, and is logged", async () => {
    const { nodes, clock } = await startCluster(["a", "b"], 3);
    for (let i = 0; i < 5; i++) {
      nodes[0]?.core.revoke({ user: `user ${i}` });
      await clock.advance(1_000);
    }
    for (const node of nodes) {
      expect(node.core.auth.revocations.size).toBeLessThanOrEqual(3);
      expect(node.logger.at("warn")).toContain(
        "too many revocations: the oldest now revoke all tokens issued before them",
      );
    }
    await expect(nodes[1]?.connect(ada(clock, { iat: clock.now() / 1_000 - 5 }))).rejects.toThrow("401");
    await nodes[1]?.connect(ada(clock, { iat: clock.now() / 1_000 - 2 }));
  });

  it.each([
    [{}],
    [{ user: "" }],
    [{ user: 0.5 }],
    [{ user: "x".repeat(513) }],
    [{ user: "ada", tokenId: "t1" }],
    [{ user: "ada", socketId: "x" }],
    [{ issuedBefore: new Date(8e15) }],
    [{ issuedBefore: new Date(Number.NaN) }],
    [{ issuedBefore: 1_700_000_000 }],
    [{ user: "ada", issuedBefore: "now" }],
  ])("throws for %j", async (revocation) => {
    const { core } = await startNode(routes);
    expect(() => core.revoke(revocation as never)).toThrow(
      expect.objectContaining({ code: "revocation_invalid" }),
    );
  });

  it("throws on a stopped node", async () => {
    const { core } = await startNode(routes);
    await core.stop();
    expect(() => core.revoke({ user: "ada" })).toThrow(expect.objectContaining({ code: "endpoint_state" }));
  });
});

describe("a node that missed a revocation", () => {
  it.each([
    ["reports", true, 1_000],
    ["does not report", false, 6_000],
  ])("receives it after a partition that the engine %s", async (_how, reported, withinMs) => {
    const { cluster, nodes, clock } = await startCluster(["a", "b", "c"]);
    const [a, b, c] = nodes;
    const client = await c?.connect(ada(clock));
    const other = await a?.connect(ada(clock, { sub: "grace", jti: "t2" }));
    cluster.cutOff(["c"], reported);
    a?.core.revoke({ user: "ada" });
    c?.core.revoke({ user: "grace" });
    await clock.advance(20_000);
    expect(client?.sink.closing).toBeUndefined();
    expect(other?.sink.closing).toBeUndefined();
    cluster.heal(reported);
    await clock.advance(withinMs, turn);
    expect(client?.sink.closing?.code).toBe(4003);
    expect(other?.sink.closing?.code).toBe(4003);
    const iat = clock.now() / 1_000 - 60;
    await expect(b?.connect(ada(clock, { sub: "grace", iat }))).rejects.toThrow("401");
  });

  it("of all tokens closes its connections after the next digest", async () => {
    const { cluster, nodes, clock } = await startCluster(["a", "b"]);
    const client = await nodes[1]?.connect(ada(clock));
    cluster.cutOff(["b"], false);
    nodes[0]?.core.revoke({ issuedBefore: new Date(clock.now()) });
    await clock.advance(200);
    expect(client?.sink.closing).toBeUndefined();
    cluster.heal(false);
    await clock.advance(6_000);
    expect(client?.sink.closing?.code).toBe(4003);
  });

  it("receives it when it starts later", async () => {
    const { nodes, start, clock } = await startCluster(["a", "b"]);
    for (let i = 0; i < 500; i++) nodes[0]?.core.revoke({ user: `user ${i}` });
    nodes[1]?.core.revoke({ issuedBefore: new Date(clock.now() - 60_000) });
    await clock.advance(20_000);
    const late = await start("late");
    await clock.advance(1_000);
    expect(late.core.auth.revocations.size).toBe(501);
    await expect(late.connect(ada(clock, { iat: clock.now() / 1_000 - 120 }))).rejects.toThrow("401");
  });

  it("receives it even if a third of all messages were lost", {
    timeout: 30_000,
  }, async () => {
    const action = fc.record({ node: fc.nat(2), user: fc.nat(9), waitMs: fc.nat(3_000) });
    await fc.assert(
      fc.asyncProperty(fc.array(action, { maxLength: 12 }), fc.nat(2), async (actions, shift) => {
        const { cluster, nodes, clock } = await startCluster(["a", "b", "c"], 5);
        cluster.loses = (message) => (message * 7 + shift) % 3 === 0;
        for (const { node, user, waitMs } of actions) {
          nodes[node]?.core.revoke({ user: `user ${user}` });
          await clock.advance(waitMs);
        }
        cluster.loses = () => false;
        await clock.advance(11_000);
        const digests = nodes.map(({ core }) => core.auth.revocations.digest);
        expect(digests).toEqual([digests[0], digests[0], digests[0]]);
        await Promise.all(nodes.map(({ core }) => core.stop()));
      }),
      { numRuns: 30 },
    );
  });
});

describe("nodes with the same revocations", () => {
  it("send no messages before the first revocation", async () => {
    const { cluster, clock } = await startCluster(["a", "b", "c"]);
    await clock.advance(1_000);
    const before = cluster.published;
    await clock.advance(60_000);
    expect(cluster.published).toBe(before);
  });

  it("send few messages after 1,000 revocations", async () => {
    const { cluster, nodes, clock } = await startCluster(["a", "b", "c"]);
    for (let i = 0; i < 1_000; i++) nodes[0]?.core.revoke({ user: `user ${i}` });
    await clock.advance(30_000);
    const [published, bytes] = [cluster.published, cluster.publishedBytes];
    await clock.advance(60_000);
    // Each node sends a digest every 5 seconds.
    expect(cluster.published - published).toBeLessThanOrEqual(3 * 13);
    expect(cluster.publishedBytes - bytes).toBeLessThan(3 * 13 * 1_000);
  });
});

describe("an invalid message from another node", () => {
  const valid = { from: "a", sentS: 0, everyoneBeforeS: 0 };
  it.each([
    ["entries", {}],
    ["entries", { ...valid, everyoneBeforeS: -1 }],
    ["entries", { ...valid, entries: [{ key: "user:ada" }] }],
    ["entries", { ...valid, entries: [{ key: "admin:ada", issuedBeforeS: 1 }] }],
    ["entries", { ...valid, entries: [{ key: "user:ada", issuedBeforeS: 1.5 }] }],
    ["entries", { ...valid, entries: { length: 1 } }],
    ["digest", { ...valid, hashes: ["1"] }],
    ["digest", { ...valid, hashes: 1 }],
    ["pull", { ...valid, parts: ["1"] }],
    ["digest", { ...valid, from: 1 }],
    ["pull", { ...valid, to: 1 }],
    ["disconnect", valid],
    ["entries", Uint8Array.of(1)],
  ])("cannot be decoded: %s %j", (event, payload) => {
    expect(decodeMessage(Broadcast.of("t", event, payload))).toBeUndefined();
  });

  it("is logged and ignored", async () => {
    const { core, adapter, logger } = await startNode(routes);
    adapter.host?.deliver("phx_revocations", Broadcast.of("t", "entries", { entries: 7 }).encode());
    expect(logger.at("warn")).toEqual(["revocation message cannot be decoded"]);
    expect(core.auth.revocations.size).toBe(0);
  });

  it("cannot come from a client, because clients cannot join the topic phx_revocations", async () => {
    const anything = socket();
    const open = anything.channel(
      "*",
      channel<AnyEvents>().join(() => {}),
    );
    const node = await startNode(open);
    const client = await node.connect();
    expect(JSON.stringify(await client.join("phx_revocations"))).toContain("unmatched topic");
    await turn();
  });
});
