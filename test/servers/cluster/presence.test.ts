import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import { engineAt, startPostgresBroker } from "../../support/postgres/postgres-broker.js";
import { usePresenceWorlds } from "../../support/presence/presence-cases.js";
import { show } from "../../support/report.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const natsServer = requireServer("nats-server");
const redisServer = requireServer("redis-server");

/** The clusters of a suite share one broker, so each needs its own prefix. */
let clusters = 0;

function brokerCases(
  startBroker: () => Promise<Broker>,
  adapterAt: (port: number, prefix: string) => ReturnType<typeof nats>,
): void {
  let broker: Broker;
  beforeAll(async () => {
    broker = await startBroker();
  });
  afterAll(() => broker.end());
  const engine = {
    createCluster: async () => {
      const prefix = `presence-${++clusters}`;
      return {
        createAdapter: () => adapterAt(broker.port, prefix),
        connect: async () => {},
        dispose: async () => {},
      };
    },
  };
  const world = usePresenceWorlds(engine);

  it("keeps its list while the broker is down, and has the joins of all nodes afterwards", async () => {
    const { people, nodes, enter } = await world(3, {}, { lostPeriodMs: 600_000 });
    const clients = [await enter(0, "ann"), await enter(1, "bob")];
    const agree = (keys: readonly string[]) =>
      until(
        () => {
          for (const client of clients) expect(client.keys()).toEqual(keys);
          for (const { endpoint } of nodes) {
            expect(Object.keys(people.at(endpoint).list("room:lobby")).sort()).toEqual(keys);
          }
          return true;
        },
        `all clients have ${keys}`,
        30_000,
      );
    await agree(["ann", "bob"]);
    await broker.kill();
    await until(
      () => nodes.every(({ endpoint }) => endpoint.nodes().length === 0),
      "no node is connected to another one",
    );
    // The nodes have subscribed to the topic before, so a join does not wait for the broker.
    clients[0]?.channel.push("track", { keys: ["cyd"], text: "" });
    clients[1]?.channel.push("track", { keys: ["dan"], text: "" });
    await until(
      () => clients[0]?.keys().includes("cyd") && clients[1]?.keys().includes("dan"),
      "each client receives the join on its node",
    );
    await broker.restart();
    const restartedAt = performance.now();
    await agree(["ann", "bob", "cyd", "dan"]);
    const seconds = ((performance.now() - restartedAt) / 1_000).toFixed(2);
    show(`three nodes have the same presence list ${seconds} s after the restart of their broker`);
    expect(clients.flatMap(({ changes }) => changes).filter((change) => change.startsWith("-"))).toEqual([]);
  });
}

describe.skipIf(natsServer.missing)("presence across nodes with NATS", () =>
  brokerCases(
    () => startNats(natsServer),
    (port, prefix) => nats({ servers: `127.0.0.1:${port}`, prefix }),
  ),
);

describe.skipIf(requireServer("pg_ctlcluster").missing)("presence across nodes with PostgreSQL", () =>
  brokerCases(startPostgresBroker, (port, prefix) => engineAt(port, { prefix })),
);

describe.skipIf(redisServer.missing)("presence across nodes with Redis", () =>
  brokerCases(
    () => startRedis(redisServer),
    (port, prefix) => redis({ url: `redis://127.0.0.1:${port}`, prefix }),
  ),
);
