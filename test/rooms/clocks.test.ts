import { channel, memoryStore, type Store, socket } from "simurgh";
import { describe, expect, it, onTestFinished } from "vitest";
import { systemRandom } from "../../src/system/random.js";
import { startNodeOn, turn } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";

const fleet = { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } };

/** A node with rooms would wait at its start for the nodes that its engine lists. */
const withoutListedNodes = (cluster: FakeCluster) => ({ ...cluster.createAdapter(), nodes: () => [] });

it.each([300_000, -300_000])(
  "has the time of most nodes in room.now if one is %d ms ahead",
  async (aheadMs) => {
    const timesMs: number[] = [];
    const room = channel<Record<string, object>>()
      .state((): object => ({}))
      .join(() => {})
      .action("look", ({ now }) => void timesMs.push(now));
    const routes = socket().channel("room:*", room);

    const cluster = new FakeCluster(new FakeClock());
    const { clock } = cluster;
    const store = memoryStore();
    const start = (name: string, ahead: number) =>
      startNodeOn(
        withoutListedNodes(cluster),
        routes,
        { name, fleet, store, checkOrigin: false, aheadMs: () => ahead },
        clock,
      );

    const starting = Promise.all([start("wrong", aheadMs), start("b", 0), start("c", 0)]);
    await clock.advance(5_000, turn);
    const nodes = await starting;
    onTestFinished(async () => {
      const stopping = Promise.all(nodes.map(({ core }) => core.stop()));
      await clock.advance(10_000, turn);
      await stopping;
    });
    await clock.advance(3_000, turn);

    // With several rooms, the wrong node runs some of the actions itself.
    const pushedAtMs = clock.now();
    const topics = Array.from({ length: 12 }, (_, index) => `room:${index}`);
    const client = await nodes[0].connect();
    for (const topic of topics) {
      client.send(["1", "1", topic, "phx_join", {}]);
      client.send(["1", "2", topic, "look", {}]);
    }
    await clock.advance(1_000, turn);

    expect(timesMs).toHaveLength(topics.length);
    expect(Math.min(...timesMs)).toBeGreaterThanOrEqual(pushedAtMs);
    expect(Math.max(...timesMs)).toBeLessThanOrEqual(clock.now());
  },
);

it.each([
  ["is 5 minutes ahead", 300_000, 300_000],
  ["jumps ahead", 0, 300_000],
  ["is behind, and then corrected", -300_000, 0],
  ["jumps back", 0, -300_000],
])(
  "fires a timer by the store's time on a node without links whose clock %s",
  async (_what, firstMs, laterMs) => {
    const clock = new FakeClock();
    const fired: { nowMs: number; storeMs: number }[] = [];
    const room = channel<Record<string, object>>()
      .state((): object => ({}))
      .join(() => {})
      .timer("close", ({ now }) => void fired.push({ nowMs: now, storeMs: clock.now() }))
      .action("bid", (auction) => auction.after(10_000, "close"));

    const inner = memoryStore();
    const store: Store = {
      name: "with a clock",
      rooms: async (host) => Object.assign(await inner.rooms(host), { now: async () => clock.now() }),
    };
    let aheadMs = firstMs;
    const options = { store, checkOrigin: false, aheadMs: () => aheadMs };
    const node = await startNodeOn(
      new FakeCluster(clock).createAdapter(),
      socket().channel("room:*", room),
      options,
      clock,
    );
    onTestFinished(() => node.core.stop());

    const dueAtMs = clock.now() + 10_000;
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["1", "2", "room:1", "bid", {}]);
    await clock.advance(3_000, turn);
    aheadMs = laterMs;
    await clock.advance(8_000, turn);

    expect(fired).toHaveLength(1);
    expect(fired[0]?.storeMs).toBeGreaterThanOrEqual(dueAtMs);
    expect(fired[0]?.nowMs).toBe(fired[0]?.storeMs);
  },
);

it("fires no timer early on a node that starts with a wrong clock, before it has the statuses of the others", async () => {
  let fired = 0;
  const room = channel<Record<string, object>>()
    .state((): object => ({}))
    .join(() => {})
    .timer("close", () => void fired++)
    .action("bid", (auction) => auction.after(60_000, "close"));

  const cluster = new FakeCluster(new FakeClock());
  const { clock } = cluster;
  const store = memoryStore();
  const start = (name: string, aheadMs: number) => {
    // With the same random numbers, the nodes would take each other for one process.
    const options = { name, store, random: systemRandom, checkOrigin: false, aheadMs: () => aheadMs };
    return startNodeOn(withoutListedNodes(cluster), socket().channel("room:*", room), options, clock);
  };

  const right = Promise.all([start("a", 0), start("b", 0)]);
  await clock.advance(1_000, turn);
  const client = await (await right)[0].connect();
  client.send(["1", "1", "room:1", "phx_join", {}]);
  client.send(["1", "2", "room:1", "bid", {}]);
  await clock.advance(1_000, turn);

  const wrong = start("wrong", 300_000);
  await clock.advance(10_000, turn);
  expect(fired).toBe(0);
  await clock.advance(52_000, turn);
  expect(fired).toBe(1);

  const stopping = Promise.all([...(await right), await wrong].map(({ core }) => core.stop()));
  await clock.advance(10_000, turn);
  await stopping;
});

describe("a node whose store tells its time 300 ms late", () => {
  async function start(delayMs: number) {
    const clock = new FakeClock();
    const link = { answerMs: 300 };
    const timesMs: number[] = [];
    const room = channel<Record<string, object>>()
      .state((): object => ({}))
      .join(() => {})
      .timer("tick", (game) => {
        if (timesMs.push(clock.now()) < 3) game.after(delayMs, "tick");
      })
      .action("begin", (game) => {
        timesMs.push(clock.now());
        game.after(delayMs, "tick");
      });

    const now = () => {
      const storeMs = clock.now();
      return new Promise<number>((resolve) => clock.after(link.answerMs, () => resolve(storeMs)));
    };
    const store: Store = {
      name: "with a clock",
      rooms: async (host) => Object.assign(await memoryStore().rooms(host), { now }),
    };
    const adapter = new FakeCluster(clock).createAdapter();
    const starting = startNodeOn(
      adapter,
      socket().channel("room:*", room),
      { store, checkOrigin: false },
      clock,
    );
    await turn();
    await clock.advance(1_000, turn);
    const node = await starting;
    onTestFinished(() => node.core.stop());

    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["1", "2", "room:1", "begin", {}]);
    await clock.advance(10, turn);

    const measureWaits = async () => {
      await clock.advance(11_000, turn);
      expect(timesMs).toHaveLength(3);

      const [beganAtMs = 0, firstAtMs = 0, secondAtMs = 0] = timesMs;
      return [firstAtMs - beganAtMs, secondAtMs - firstAtMs];
    };
    return { link, measureWaits };
  }

  it("fires no timer early when the answers become fast", async () => {
    const { link, measureWaits } = await start(5_000);
    link.answerMs = 0;
    expect(await measureWaits()).toEqual([5_000, 5_000]);
  });

  it("keeps the pace of a timer that sets itself again", async () => {
    const { measureWaits } = await start(50);
    expect(await measureWaits()).toEqual([350, 50]);
  });

  it("fires a timer without a delay at once", async () => {
    const { measureWaits } = await start(0);
    expect(await measureWaits()).toEqual([0, 0]);
  });
});
