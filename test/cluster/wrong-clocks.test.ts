import { afterEach, describe, expect, it } from "vitest";
import type { Revocation } from "../../src/auth/auth-options.js";
import { channel } from "../../src/channels/channel-definition.js";
import { Broadcast } from "../../src/channels/delivery/broadcast.js";
import { ClusterClock } from "../../src/cluster/cluster-clock.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { startNode, startNodeOn, turn } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";

const users = socket({
  auth: { verifier: jsonVerifier },
  connect: ({ token }) => ({ user: token.subject }),
  id: ({ assigns }) => `users_socket:${assigns.user}`,
});
const routes = users.channel(
  "room:*",
  channel<AnyEvents, AssignsOf<typeof users>>().join(() => {}),
);

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

type Node = Awaited<ReturnType<typeof startNodeOn>>;
const running: Node[] = [];
afterEach(async () => {
  for (const { core } of running.splice(0)) await core.stop();
});

const fleet = { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } };

/**
 * Starts a node and two `others`. The clock of the first one is `aheadMs` ahead. `late` starts another such node. In a fleet, the nodes know
 * how much their clocks differ.
 */
async function start(aheadMs: number, more: { readonly fleet?: typeof fleet } = {}, others = ["b", "c"]) {
  const cluster = new FakeCluster(new FakeClock());
  const { clock } = cluster;
  const wrong = { aheadMs };
  const create = async (name: string, ahead: () => number): Promise<Node> => {
    const options = { name, checkOrigin: false, aheadMs: ahead, ...more } as const;
    const node = await startNodeOn(cluster.createAdapter(), routes, options, clock);
    running.push(node);
    return node;
  };
  const skewed = await create("skewed", () => wrong.aheadMs);
  const healthy: Node[] = [];
  for (const name of others) healthy.push(await create(name, () => 0));
  await clock.advance(1_000);
  /** Creates a token with a correct issue time, relative to now. */
  const token = (sub: string, issuedMs: number) => {
    const iat = Math.floor((clock.now() + issuedMs) / 1_000);
    return withToken(jsonToken({ sub, jti: `${sub} ${iat}`, iat }));
  };
  const late = () => create("late", () => wrong.aheadMs);
  return { cluster, clock, wrong, skewed, healthy, late, token };
}

const all = (atMs: number): Revocation => ({ issuedBefore: new Date(atMs) });
const skews = [365 * DAY_MS, DAY_MS, 60_000, -60_000, -HOUR_MS, -DAY_MS, -365 * DAY_MS];

it("is not wrong if the messages of others arrive late and together", () => {
  const clock = new FakeClock();
  const clusterClock = new ClusterClock(clock);
  for (let ms = 0; ms < 20_000; ms += 1_000) clusterClock.report("b", clock.now());
  for (let lateMs = 10_000; lateMs > 0; lateMs -= 1_000) clusterClock.report("b", clock.now() - lateMs);
  expect(clusterClock.aheadMs).toBe(0);
});

describe("a revocation by a node with a wrong clock", () => {
  it.each(skews.flatMap((aheadMs) => [[aheadMs, "a user"] as const, [aheadMs, "all"] as const]))(
    "(%d ms ahead) revokes only older tokens on all nodes: %s",
    async (aheadMs, whom) => {
      const { clock, skewed, healthy, token } = await start(aheadMs);
      // If the clock is a year ahead, every token has expired.
      const nodes = aheadMs > 14 * DAY_MS ? healthy : [skewed, ...healthy];
      const clients = await Promise.all(nodes.map((node) => node.connect(token("ada", -5_000))));
      await clock.advance(2_000);
      const revokedMs = clock.now();
      skewed.core.revoke(whom === "a user" ? { user: "ada" } : all(revokedMs + aheadMs));
      await clock.advance(2_000);
      expect(clients.map(({ sink }) => sink.closing?.code)).toEqual(nodes.map(() => 4003));
      // Later messages between the nodes do not change this.
      for (const waitMs of [0, 20_000, 120_000]) {
        await clock.advance(waitMs);
        for (const node of healthy) {
          const old = token("ada", revokedMs - clock.now() - 5_000 - waitMs);
          await expect(node.connect(old)).rejects.toThrow("refused with 401");
          await node.connect(token("ada", 0));
        }
      }
    },
  );

  it("includes a token that the node has just signed, if it is a little ahead", async () => {
    const { clock, skewed, healthy } = await start(900, { fleet }, ["b"]);
    await clock.advance(5_000);
    const signed = withToken(jsonToken({ sub: "ada", iat: (clock.now() + 900) / 1_000 }));

    skewed.core.revoke({ user: "ada" });
    await clock.advance(2_000);
    for (const node of [skewed, ...healthy]) await expect(node.connect(signed)).rejects.toThrow("401");
  });

  it("is awaited until a node that is a little behind can sign a valid token", async () => {
    const { clock, skewed } = await start(-700, { fleet });
    await clock.advance(5_000);

    const signed = skewed.core
      .revokeAndWait({ user: "ada" })
      .then(() => Math.floor((clock.now() - 700) / 1_000));
    for (let step = 0; step < 30; step++) await clock.advance(100, turn);
    await skewed.connect(withToken(jsonToken({ sub: "ada", iat: await signed })));
    expect(skewed.core.counters.connections).toBe(1);
  });

  it("causes few messages between the nodes", async () => {
    const { cluster, clock, skewed } = await start(DAY_MS);
    for (let i = 0; i < 1_000; i++) skewed.core.revoke({ user: `user ${i}` });
    await clock.advance(70_000);
    const { published } = cluster;
    await clock.advance(60_000);
    // Each node sends a digest every 5 seconds. All entries are exchanged once.
    expect(cluster.published - published).toBeLessThan(3 * 12 + 5 * 6);
  });

  it("cannot revoke tokens that are issued later", async () => {
    const { core, clock, adapter, connect } = await startNode(routes, { checkOrigin: false });
    const nowS = Math.floor(clock.now() / 1_000);
    const entries = [{ key: "user:ada", issuedBeforeS: nowS + 86_400 }];
    const claim = { from: "n2", sentS: nowS, everyoneBeforeS: nowS + 31_536_000, entries };
    adapter.host?.deliver("phx_revocations", Broadcast.of("t", "entries", claim).encode());
    const connectWith = (iat: number) => connect(withToken(jsonToken({ sub: "ada", iat })));
    await expect(connectWith(nowS)).rejects.toThrow("401");
    await clock.advance(1_000);
    await connectWith(nowS + 1);
    await core.stop();
  });
});

describe("a sign-out at a node of a fleet with a wrong clock", () => {
  it.each<[aheadMs: number, others?: string[]]>([[3_000], [9_000, ["b"]], [60_000], [-3_000], [-20_000]])(
    "(%d ms ahead) revokes the old token, and no new one a second later",
    async (aheadMs, others?: string[]) => {
      const { clock, skewed, healthy, token } = await start(aheadMs, { fleet }, others);
      await clock.advance(2_000);
      const nodes = [skewed, ...healthy];
      const old = token("ada", 0);
      const clients = await Promise.all(nodes.map((node) => node.connect(old)));
      await clock.advance(2_000);
      skewed.core.revoke({ user: "ada" });
      await clock.advance(1_000);
      expect(clients.map(({ sink }) => sink.closing?.code)).toEqual(nodes.map(() => 4003));
      const renewed = token("ada", 0);
      for (const waitMs of [0, 20_000]) {
        await clock.advance(waitMs);
        for (const node of nodes) {
          await expect(node.connect(old)).rejects.toThrow("refused with 401");
          await node.connect(renewed);
        }
      }
    },
  );

  it("is logged by this node", async () => {
    const { clock, skewed, healthy } = await start(3_000, { fleet });
    await clock.advance(2_000);
    const warnings = [skewed, ...healthy].map(({ logger }) => logger.at("warn"));
    expect(warnings).toEqual([["clock of this node differs from the others"], [], []]);
  });
});

describe("a node with a wrong clock", () => {
  it("causes a warning with its name on the other nodes", async () => {
    const { healthy } = await start(DAY_MS);
    const lines = healthy[0]?.logger.lines.filter(({ message }) => message.startsWith("clock of another"));
    expect(lines).toMatchObject([{ level: "warn", fields: { node: "skewed", aheadS: 86_400 } }]);
  });

  it("receives the revocations from before its start", async () => {
    const { clock, healthy, late, token } = await start(-HOUR_MS);
    const [node] = healthy;
    const old = token("ada", -2 * HOUR_MS);
    node?.core.revoke({ user: "ada" });
    await clock.advance(60_000);
    const started = await late();
    await clock.advance(5_000);
    await expect(started.connect(old)).rejects.toThrow("401");
  });

  it("accepts new tokens again after its clock is corrected", async () => {
    const { clock, wrong, skewed, token } = await start(365 * DAY_MS);
    skewed.core.revoke(all(clock.now() + 365 * DAY_MS));
    await clock.advance(1_000);
    await expect(skewed.connect(token("ada", 0))).rejects.toThrow("401");
    wrong.aheadMs = 0;
    await clock.advance(10_000);
    await expect(skewed.connect(token("grace", -60_000))).rejects.toThrow("401");
    await skewed.connect(token("ada", 0));
  });
});

describe("a token revoked by its id", () => {
  it("stays revoked after a revocation of all tokens, even with a future issue time", async () => {
    const { clock, healthy, token } = await start(0);
    const [node] = healthy;
    const ahead = token("ada", 8_000);
    node?.core.revoke({ tokenId: `ada ${Math.floor((clock.now() + 8_000) / 1_000)}` });
    await clock.advance(3_000);
    node?.core.revoke(all(clock.now()));
    await clock.advance(1_000);
    for (const one of healthy) await expect(one.connect(ahead)).rejects.toThrow("401");
  });
});
