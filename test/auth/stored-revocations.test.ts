import { describe, expect, it, onTestFinished } from "vitest";
import type { Revocation } from "../../src/auth/auth-options.js";
import { readRevocation } from "../../src/auth/read-revocation.js";
import { channel, memoryStore, type RoomStore, type Store, socket } from "../../src/index.js";
import { StoreUnreachableError } from "../../src/shared/errors.js";
import { silentLogger } from "../../src/system/logger.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import { handshake, startNodeOn, tryConnect, turn } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";

const LIFETIME_S = 30;

/** Part of the stored format: the bucket of `user:ada`. */
const KEY_OF_ADA = "phx_cluster:revocations:9";

const withoutRooms = socket({ auth: { verifier: jsonVerifier }, id: () => "all" });
const withRooms = withoutRooms.channel(
  "room",
  channel()
    .state(() => ({}))
    .join(() => {}),
);

type Fault = "none" | "unreachable" | "silent" | "unusable" | "reads fail" | "writes fail";

/** A cluster on an application's own store, which outlives the nodes. */
async function setUp() {
  const clock = new FakeClock();
  const records = await memoryStore().rooms({ clock, logger: silentLogger, logMs: 1_000 });
  const control = { fault: "none" as Fault, requests: 0, open: 0, reads: 0, readMs: 0 };

  function request<Result>(kind: "reads" | "writes", send: () => Promise<Result>): Promise<Result> {
    control.requests++;
    if (control.fault === "silent") return new Promise(() => {});

    const fails = control.fault === "unreachable" || control.fault === `${kind} fail`;
    return fails ? Promise.reject(new Error("away")) : send();
  }

  const connection: RoomStore = {
    identity: "own",
    now: () => request("reads", async () => clock.now()),
    async read(key) {
      control.reads++;
      if (control.readMs > 0) await new Promise<void>((resolve) => clock.after(control.readMs, resolve));
      return request("reads", () => records.read(key));
    },
    tags: (keys) => request("reads", () => records.tags(keys)),
    log: (key, after) => request("reads", () => records.log(key, after)),
    due: (from, until, limit) => request("reads", () => records.due(from, until, limit)),
    write: (write) => request("writes", () => records.write(write)),
    remove: (key, tag) => request("writes", () => records.remove(key, tag)),
    close: async () => void control.open--,
  };
  const store: Store = {
    name: "own",
    async rooms() {
      if (control.fault === "silent") await new Promise(() => {});
      if (control.fault === "unreachable") throw new StoreUnreachableError("own: away", undefined);
      if (control.fault === "unusable") throw new Error("only history");
      control.open++;
      return connection;
    },
  };

  /** Lets the requests of each step finish. */
  async function pass(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 100) {
      await turn();
      await clock.advance(Math.min(leftMs, 100));
    }
    await turn();
  }

  let count = 0;
  /** Without `cluster`, the node is alone, as after a stop of all others. */
  async function start(app = withoutRooms, { cluster = new FakeCluster(clock), aheadMs = 0 } = {}) {
    const options = {
      name: `n${++count}`,
      store,
      auth: { lifetimeMaxS: LIFETIME_S },
      aheadMs: () => aheadMs,
    };
    const node = await startNodeOn(cluster.createAdapter(), app, { ...options, checkOrigin: false }, clock);
    onTestFinished(async () => {
      const stopped = node.core.stop();
      await pass(5_000);
      await stopped;
    });

    const tokenOf = (claims: Claims) =>
      withToken(jsonToken({ sub: "ada", jti: "t1", iat: clock.now() / 1_000 - 20, ...claims }));
    return {
      ...node,
      /** `revokeAndWait` without its wait for the next second. */
      revokeAndStore: (revocation: Revocation) =>
        node.core.auth.share(readRevocation(revocation, clock.now() + aheadMs)),
      connectAs: (claims: Claims = {}) => node.connect(tokenOf(claims)),
      async statusOf(claims: Claims = {}) {
        const decision = await tryConnect(node, handshake(tokenOf(claims)));
        return decision.kind === "accepted" ? 101 : decision.answer.status;
      },
    };
  }

  const stored = async (key = KEY_OF_ADA) => JSON.parse((await records.read(key)).record ?? "null");
  return { clock, pass, control, records, start, stored };
}

describe("a stored revocation", () => {
  it.each<readonly [string, (now: Date) => Revocation]>([
    ["a user", () => ({ user: "ada" })],
    ["a token", () => ({ tokenId: "t1" })],
    ["a socket", () => ({ socketId: "all" })],
    ["all tokens", (now) => ({ issuedBefore: now })],
  ])("of %s holds on a node that starts alone", async (_what, revocation) => {
    const { clock, pass, start } = await setUp();
    await (await start()).revokeAndStore(revocation(new Date(clock.now())));

    await pass(2_000);
    const next = await start();
    expect(await next.statusOf()).toBe(401);
    expect(await next.statusOf({ jti: "t2", iat: clock.now() / 1_000 })).toBe(101);
  });

  it("has this format", async () => {
    const { clock, start, stored } = await setUp();
    await (await start()).revokeAndStore({ user: "ada" });

    const entries = [{ key: "user:ada", issuedBeforeS: Math.floor(clock.now() / 1_000) + 1, earlyMs: 999 }];
    expect(await stored()).toEqual({
      value: { everyoneBeforeS: 0, entries },
      tag: expect.any(String),
      version: 1,
    });
  });

  it("is not lost to the writes of other nodes", async () => {
    const { start } = await setUp();
    const nodes = [await start(), await start(), await start(withRooms)];
    const users = Array.from({ length: 600 }, (_, n) => `user ${n}`);
    await Promise.all(users.map((user, n) => nodes[n % 3]?.revokeAndStore({ user })));

    const next = await start();
    expect(new Set(await Promise.all(users.map((sub) => next.statusOf({ sub }))))).toEqual(new Set([401]));
  });

  it("is removed when its tokens have expired", async () => {
    const { pass, start, stored } = await setUp();
    await (await start()).revokeAndStore({ user: "ada" });

    await pass((LIFETIME_S - 1) * 1_000);
    expect((await stored()).value.entries).toHaveLength(1);
    await pass(10_000);
    expect((await stored()).value.entries).toEqual([]);
  });

  it.each([600_000, -600_000])("is not changed by a node whose clock is %i ms ahead", async (aheadMs) => {
    const { pass, start, stored } = await setUp();
    await (await start()).revokeAndStore({ user: "ada" });
    const before = await stored();

    await start(withoutRooms, { aheadMs });
    await pass(10_000);
    expect(await stored()).toEqual(before);
  });

  it("from a clock that was a day ahead does not revoke the tokens of that day", async () => {
    const { clock, pass, start } = await setUp();
    const ahead = await start(withoutRooms, { aheadMs: 86_400_000 });
    await ahead.revokeAndStore({ issuedBefore: new Date(clock.now() + 86_400_000) });
    await ahead.core.stop();

    expect(await (await start()).statusOf()).toBe(401);
    await pass(5_000);
    const iat = clock.now() / 1_000;
    await pass(5_000);
    expect(await (await start()).statusOf({ iat })).toBe(101);
  });

  it("costs one request every five seconds while nothing changes, and none for a token", async () => {
    const { pass, control, start } = await setUp();
    const node = await start();
    await node.revokeAndStore({ user: "ada" });
    const { requests } = control;

    await pass(8_000);
    expect([await node.statusOf(), await node.statusOf({ sub: "omar" })]).toEqual([401, 101]);
    expect(control.requests).toBe(requests + 1);
  });

  it("shares the connection of the rooms, and is released at the stop", async () => {
    const { control, start } = await setUp();
    const nodes = [await start(), await start(withRooms)];
    expect(control.open).toBe(2);

    await Promise.all(nodes.map(({ core }) => core.stop()));
    expect(control.open).toBe(0);
  });

  it("is stored by a stop that follows at once", async () => {
    const { pass, start } = await setUp();
    const { core } = await start(withRooms);
    await pass(1_000);
    core.revoke({ user: "ada" });
    await core.stop();

    expect(await (await start()).statusOf()).toBe(401);
  });

  it("in a damaged record is replaced by one of all earlier tokens", async () => {
    const { clock, pass, records, start, stored } = await setUp();
    const write = { room: KEY_OF_ADA, expectedTag: undefined, tag: "a", version: 1, dueAtMs: undefined };
    await records.write({ ...write, record: '{"value":', entry: "{}" });

    const node = await start(withRooms);
    expect(node.logger.at("error")).toEqual([
      "damaged record of revocations removed, so all earlier tokens are revoked",
    ]);
    await pass(1_000);
    for (const one of [node, await start()])
      expect([await one.statusOf({ sub: "omar" }), await one.statusOf({ iat: clock.now() / 1_000 })]).toEqual(
        [401, 101],
      );

    await node.revokeAndStore({ user: "ada" });
    expect((await stored()).value.entries).toHaveLength(1);
  });
});

describe("in a cluster with stored revocations", () => {
  async function setUpCluster() {
    const setup = await setUp();
    const cluster = new FakeCluster(setup.clock);
    const join = () => setup.start(withoutRooms, { cluster });
    const [first, second] = [await join(), await join(), await join()];

    await Promise.all(Array.from({ length: 1_000 }, (_, n) => first.revokeAndStore({ user: `user ${n}` })));
    await setup.pass(2_000);
    setup.control.reads = 0;
    return { ...setup, cluster, join, first, second };
  }

  it("no node reads a record for another revocation, or when revocations expire", async () => {
    const { pass, control, stored, first, second } = await setUpCluster();
    const { version } = await stored();

    for (const node of [first, second, first]) {
      await node.revokeAndStore({ user: "ada" });
      await pass(2_000);
    }
    expect(await stored()).toMatchObject({
      version: version + 3,
      tag: expect.stringMatching(/^[a-z0-9-]{1,64}$/),
    });
    expect(control.reads).toBe(0);

    await pass((LIFETIME_S + 5) * 1_000);
    expect((await stored()).value.entries).toEqual([]);
    expect(control.reads).toBe(0);
  });

  it.each(["this release", "0.6"])(
    "a write keeps what a node of %s has stored unnoticed",
    async (release) => {
      const { clock, records, start, stored, first } = await setUpCluster();

      if (release === "0.6") {
        const { value, tag: expectedTag, version } = await stored();
        value.entries.push({ key: "user:ada", issuedBeforeS: Math.floor(clock.now() / 1_000) });
        const head = { tag: "0123456789abcdef-1", version: version + 1 };
        const record = JSON.stringify({ value, ...head });
        await records.write({
          ...head,
          room: KEY_OF_ADA,
          expectedTag,
          record,
          entry: "{}",
          dueAtMs: undefined,
        });
      } else {
        await (await start()).revokeAndStore({ user: "ada" });
      }

      await first.revokeAndStore({ user: "ada", issuedBefore: new Date(clock.now() - 25_000) });
      expect([await first.statusOf(), await (await start()).statusOf()]).toEqual([401, 401]);
    },
  );

  it("a write restores a record that the store has lost", async () => {
    const { records, stored, first } = await setUpCluster();
    const { tag, value } = await stored();
    await records.remove(KEY_OF_ADA, tag);

    await first.revokeAndStore({ user: "ada" });
    expect((await stored()).value.entries).toHaveLength(value.entries.length + 1);
  });

  it("a starting node gets only the unstored buckets from other nodes", async () => {
    const { pass, control, cluster, join, first } = await setUpCluster();
    control.fault = "writes fail";
    first.core.revoke({ user: "ada" });
    await pass(100);

    control.readMs = 1_000;
    cluster.publishedBytes = 0;
    const status = join().then((node) => node.statusOf());
    await pass(1_600);
    // The whole table is 50 KB. Two buckets are unstored: the user's, and that of the tokens without one.
    expect(cluster.publishedBytes).toBeLessThan(16_000);
    expect(await status).toBe(401);
  });

  it("a starting node whose store is silent gets them from other nodes before its start ends", async () => {
    const { pass, control, join } = await setUpCluster();
    control.fault = "silent";

    const status = join().then((node) => node.statusOf({ sub: "user 1" }));
    await pass(3_000);
    expect(await status).toBe(401);
  });
});

describe("while the store is down", () => {
  it.each(["unreachable", "silent"] as const)(
    "and %s, a revocation takes effect, and is stored later",
    async (fault) => {
      const { pass, control, start } = await setUp();
      const node = await start();
      const client = await node.connectAs();

      control.fault = fault;
      expect(node.core.revoke({ user: "omar" })).toBeUndefined();
      // Nobody handles this promise before it rejects.
      const saved = node.revokeAndStore({ user: "ada" });
      await pass(200);
      expect(client.sink.closing?.code).toBe(4003);
      expect([await node.statusOf(), await node.statusOf({ sub: "kim" })]).toEqual([401, 101]);

      await pass(10_000);
      await expect(saved).rejects.toMatchObject({ code: "revocation_not_stored" });
      expect(node.logger.at("warn").sort()).toEqual([
        "handshake refused",
        "revocations are not in sync with the store",
      ]);

      control.fault = "none";
      await pass(7_000);
      const next = await start();
      expect([await next.statusOf(), await next.statusOf({ sub: "omar" })]).toEqual([401, 401]);
    },
  );

  it("a store that was silent at the start is opened later", async () => {
    const { pass, control, start, stored } = await setUp();
    control.fault = "silent";
    const starting = start();
    await pass(12_000);

    control.fault = "none";
    const saved = (await starting).core.revokeAndWait({ user: "ada" });
    await pass(5_000);
    await saved;
    expect((await stored()).value.entries).toHaveLength(1);
  });

  it("a stop rejects the callers, and leaves no timer", async () => {
    const { clock, pass, control, start } = await setUp();
    const { core } = await start();
    control.fault = "unreachable";

    const saved = core.revokeAndWait({ user: "ada" });
    await pass(1_300);
    await core.stop();
    await expect(saved).rejects.toMatchObject({ code: "revocation_not_stored" });
    expect(clock.pending).toBe(0);
  });

  it("a revocation that comes after the stop is rejected", async () => {
    const { start } = await setUp();
    const node = await start();
    await node.core.stop();

    await expect(node.revokeAndStore({ user: "ada" })).rejects.toMatchObject({
      code: "revocation_not_stored",
    });
  });

  it("a caller waits through a short outage", async () => {
    const { pass, control, start, stored } = await setUp();
    const { core } = await start();

    control.fault = "unreachable";
    const saved = core.revokeAndWait({ user: "ada" }).then(() => stored());
    await pass(3_000);
    control.fault = "none";
    await pass(1_000);
    expect(await saved).toMatchObject({ value: { entries: [{ key: "user:ada" }] } });
  });

  it("another node stores the revocation of one that has stopped meanwhile", async () => {
    const { clock, pass, control, start } = await setUp();
    const cluster = new FakeCluster(clock);
    const first = await start(withoutRooms, { cluster });
    await start(withoutRooms, { cluster });

    control.fault = "unreachable";
    first.core.revoke({ user: "ada" });
    await pass(1_200);
    await first.core.stop();
    expect(first.logger.at("warn")).toContain("stopped with revocations that are not stored");

    control.fault = "none";
    await pass(1_000);
    expect(await (await start()).statusOf()).toBe(401);
  });

  it("a node with rooms answers 503 until it has read the revocations, even if it can't write", async () => {
    const { pass, control, start } = await setUp();
    await (await start()).revokeAndStore({ user: "ada" });

    control.fault = "reads fail";
    const node = await start(withRooms);
    const statuses = async () => [
      await node.statusOf(),
      await node.statusOf({ sub: "omar" }),
      node.core.ready,
    ];
    expect(await statuses()).toEqual([503, 503, false]);
    expect(node.logger.at("warn")).toContain("stored revocations cannot be read, so tokens get 503");

    control.fault = "writes fail";
    await pass(1_000);
    expect(await statuses()).toEqual([401, 101, true]);
  });

  it("a node that the store refuses after its start asks it only every 10 seconds", async () => {
    const { pass, control, start } = await setUp();
    control.fault = "unreachable";
    const node = await start();

    control.fault = "unusable";
    await pass(1_000);
    control.fault = "none";
    await pass(8_000);
    expect(await node.statusOf()).toBe(503);
    await pass(3_000);
    expect(await node.statusOf()).toBe(101);
  });
});

it("a node that starts between the broadcast and the write has the revocation when it's confirmed", async () => {
  const { clock, pass, control, start } = await setUp();
  const cluster = new FakeCluster(clock);
  const first = await start(withoutRooms, { cluster });

  control.fault = "writes fail";
  const saved = first.revokeAndStore({ user: "ada" });
  await pass(990);
  const second = await start(withoutRooms, { cluster });
  expect(await second.statusOf()).toBe(101);

  // The next attempt to write comes before the nodes have exchanged their digests.
  control.fault = "none";
  await pass(10);
  await saved;
  await pass(10);
  expect(await second.statusOf()).toBe(401);
});

it("a running node reads a revocation whose broadcast was lost, when a node goes down", async () => {
  const { clock, pass, start } = await setUp();
  const cluster = new FakeCluster(clock);
  const staying = await start(withoutRooms, { cluster });
  const leaving = await start(withoutRooms, { cluster });

  await (await start()).revokeAndStore({ user: "ada" });
  expect(await staying.statusOf()).toBe(101);

  cluster.cutOff([leaving.core.name]);
  await pass(1_100);
  expect(await staying.statusOf()).toBe(401);
});

it("a running node reads a revocation whose broadcast was lost, when its engine is back", async () => {
  const { clock, pass, start } = await setUp();
  const cluster = new FakeCluster(clock);
  const node = await start(withoutRooms, { cluster });

  await (await start()).revokeAndStore({ user: "ada" });
  await pass(1_100);
  expect(await node.statusOf()).toBe(101);

  cluster.reconnect(node.core.name);
  await pass(1_100);
  expect(await node.statusOf()).toBe(401);
});
