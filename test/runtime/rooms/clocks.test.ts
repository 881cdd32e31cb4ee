import { channel, memoryStore, socket } from "simurgh";
import { expect, it, onTestFinished } from "vitest";
import { FakeClock } from "../../support/fake-clock.js";
import { FakeCluster } from "../../support/fake-cluster.js";
import { startNodeOn, turn } from "../../support/node.js";

const fleet = { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } };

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
        cluster.createAdapter(),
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
