import { afterEach, describe, expect, it } from "vitest";
import { type Faults, FaultyServer } from "../support/load/faulty-server.js";
import { LoadHarness } from "../support/load/load-run.js";
import { until } from "../support/wait.js";

const cleanUps: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

const clients = 10;
const messages = 100;

async function run(faults: Faults) {
  const server = await FaultyServer.start(faults);
  cleanUps.push(() => server.stop());
  const load = new LoadHarness({
    url: server.url,
    connections: clients,
    publish: { rate: 100 },
    duration: "1s",
    limits: { settle: "4s", late: "60s" },
  });
  cleanUps.push(() => load.close());
  await load.joined();
  await load.publish(messages);
  await load.finish();
  return { server, load, counted: load.collector.counters };
}

describe("delivery accounting", () => {
  it("counts no error for a correct server", async () => {
    const { counted } = await run({});
    expect(counted).toMatchObject({
      published: messages,
      expected: clients * messages,
      delivered: clients * messages,
    });
    expect(counted).toMatchObject({
      lost: 0,
      duplicated: 0,
      reordered: 0,
      late: 0,
      foreign: 0,
      afterDeadline: 0,
    });
  });

  it("counts lost messages without a known cause", async () => {
    const { counted, server } = await run({ copies: (n, receiver) => ((n + receiver) % 7 === 3 ? 0 : 1) });
    expect(server.done.withheld).toBeGreaterThan(100);
    const steady = {
      lost: server.done.withheld,
      lostDisconnect: 0,
      lostKill: 0,
      duplicated: 0,
      reordered: 0,
    };
    expect(counted).toMatchObject({ ...steady, delivered: server.done.sent });
    expect(counted.lostSteady + counted.lostAtJoin).toBe(server.done.withheld);
  });

  it("counts duplicate messages", async () => {
    const { counted, server } = await run({ copies: (n, receiver) => (n % 10 === receiver ? 2 : 1) });
    expect(server.done.doubled).toBe(clients * 10);
    expect(counted).toMatchObject({
      duplicated: server.done.doubled,
      delivered: clients * messages,
      lost: 0,
    });
  });
});

describe("the check of the message order", () => {
  it("counts messages that arrive after the next one of the same sender", async () => {
    const server = await FaultyServer.start({ swaps: (n, receiver) => receiver === 0 && n % 4 === 1 });
    cleanUps.push(() => server.stop());
    const load = new LoadHarness(
      { url: server.url, connections: 1, publish: { rate: 100 }, duration: "1s", limits: { settle: "3s" } },
      1,
    );
    cleanUps.push(() => load.close());
    await load.joined();
    await load.publish(messages);
    await load.finish();
    expect(server.done.swapped).toBe(messages / 4);
    expect(load.collector.counters).toMatchObject({ reordered: messages / 4, lost: 0, duplicated: 0 });
  });

  it("does not count reordered messages of different senders", async () => {
    const { counted, server } = await run({ swaps: (n) => n % 4 === 1, differentSendersOnly: true });
    expect(server.done.swapped).toBe((clients * messages) / 4);
    expect(counted).toMatchObject({ reordered: 0, lost: 0 });
  });
});

describe("a connection that the server closes", () => {
  it("is counted as the cause of lost messages, and the clients reconnect", async () => {
    const server = await FaultyServer.start();
    cleanUps.push(() => server.stop());
    const load = new LoadHarness({
      url: server.url,
      connections: clients,
      publish: { rate: 100 },
      duration: "2s",
      limits: { settle: "3s" },
    });
    cleanUps.push(() => load.close());
    await load.joined();
    const published = load.publish(2 * messages);
    await load.someSent();
    server.cut();
    await published;
    await load.finish();
    const { counters } = load.collector;
    expect(counters).toMatchObject({ disconnects: clients, reconnects: clients, lostSteady: 0, lostKill: 0 });
    expect(counters.expected).toBe(counters.delivered + counters.lost);
    expect(load.collector.distribution("reconnect")?.count).toBe(clients);
  });

  it("is also the cause of lost messages if the sender belongs to another worker", async () => {
    const server = await FaultyServer.start();
    cleanUps.push(() => server.stop());
    const load = new LoadHarness({ url: server.url, connections: clients }, 1);
    cleanUps.push(() => load.close());
    await load.joined();
    const sentUs = [load.nowUs(), load.nowUs()];
    load.send({ kind: "relay", worker: 1, published: [[0, 0, sentUs]], doubted: [[0, 1]] });
    load.send({ kind: "finish" });
    const { lost, lostDisconnect } = load.collector.counters;
    expect({ lost, lostDisconnect }).toEqual({ lost: 2 * clients, lostDisconnect: clients });
  });

  it("is counted for each client", async () => {
    const server = await FaultyServer.start();
    cleanUps.push(() => server.stop());
    const load = new LoadHarness({ url: server.url, connections: clients });
    cleanUps.push(() => load.close());
    await load.joined();
    for (const cuts of [1, 2]) {
      server.cut();
      await until(
        () => load.collector.counters.reconnects === cuts * clients,
        "all clients have reconnected",
      );
    }
    await load.finish();
    expect(load.collector.disconnectsPerClient()).toEqual([0, clients]);
  });
});
