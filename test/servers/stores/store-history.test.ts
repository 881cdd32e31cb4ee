import { fileStore } from "simurgh";
import { natsStore } from "simurgh/nats";
import { installSql, postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { historyStoreCases } from "simurgh/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Broker, durableRedis, startRedis } from "../../support/brokers/brokers.js";
import { startJetStream } from "../../support/brokers/jetstream.js";
import { startRedisCluster } from "../../support/brokers/redis-cluster.js";
import { newFolder } from "../../support/history/file-history.js";
import {
  deployFromLastRelease,
  historiesOf,
  pushThrough,
  testLostNotices,
  testStoreHistory,
} from "../../support/history/store-history.js";
import { psql, startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { newPrefix } from "../../support/stores/room-stores.js";

const redisServer = requireServer("redis-server");
const natsServer = requireServer("nats-server");

async function crash(broker: Broker): Promise<void> {
  await broker.kill();
  await broker.restart();
}

describe.skipIf(redisServer.missing)("the history in the store Redis", () => {
  let server: Broker;

  beforeAll(async () => {
    server = await startRedis(redisServer, durableRedis);
  });
  afterAll(() => server.end());

  testStoreHistory({
    createStore: (prefix) => redisStore({ url: `redis://127.0.0.1:${server.port}`, prefix }),
    crash: () => crash(server),
  });
});

describe.skipIf(redisServer.missing)("the history in a Redis Cluster", () => {
  it("is kept at whichever server a node is given, and can be erased", async () => {
    const servers = await startRedisCluster(redisServer, 3);
    const storeAt = (at: number, prefix: string) =>
      redisStore({ url: `redis://127.0.0.1:${servers[at % 3]?.port}`, prefix });

    for (const [at, { run }] of historyStoreCases(
      historiesOf(() => storeAt(0, newPrefix()), false),
    ).entries())
      await run().catch((cause: unknown) => expect.fail(`case ${at}: ${cause}`));

    const prefix = newPrefix();
    await pushThrough(storeAt(1, prefix), async () => {});
    const listener = { deliver() {}, missed() {} };
    const kept = async () => {
      const [history = expect.fail()] = await historiesOf(() => storeAt(2, prefix), false)([listener]);
      history.open("room:1");
      await history.resume("room:1");
      const { messages } = history.replay("room:1", "-5");
      await history.stop();
      return messages.length;
    };

    expect(await kept()).toBe(5);
    await storeAt(0, prefix).eraseHistory?.("room:1");
    expect(await kept()).toBe(0);
  });
});

describe.skipIf(requireServer("pg_ctlcluster").missing)("the history in the store PostgreSQL", () => {
  let server: Awaited<ReturnType<typeof startPostgres>>;
  const createStore = (prefix: string) => postgresStore({ url: urlOf(server.folder, "postgres"), prefix });

  beforeAll(async () => {
    server = await startPostgres(["synchronous_commit=on"]);
    await psql(urlOf(server.folder, "postgres"), installSql());
  });
  afterAll(() => server.end());

  testLostNotices(createStore);
  testStoreHistory({
    createStore,
    async crash() {
      await server.stop("immediate");
      await server.start();
    },
  });
});

describe.skipIf(natsServer.missing)("the history in the store NATS", () => {
  let server: Broker;
  const createStore = (prefix: string) => natsStore({ servers: `127.0.0.1:${server.port}`, prefix });

  beforeAll(async () => {
    server = await startJetStream(natsServer);
  });
  afterAll(() => server.end());

  testLostNotices(createStore);
  testStoreHistory({ createStore, crash: () => crash(server) });
});

describe.skipIf(redisServer.missing || natsServer.missing)(
  "a cluster of the last release on a broker",
  () => {
    let url: string;
    let servers: string;

    beforeAll(async () => {
      const brokers = await Promise.all([startRedis(redisServer), startJetStream(natsServer)]);
      url = `redis://127.0.0.1:${brokers[0].port}`;
      servers = `127.0.0.1:${brokers[1].port}`;
      return () => Promise.all(brokers.map((broker) => broker.end()));
    });

    it.each([
      ["nats", "no store", "refused"],
      ["nats", "a new store", "refused"],
      ["nats", "its store", "deployed"],
      ["redis", "no store", "deployed"],
      ["redis", "files", "deployed"],
      ["redis", "a new store", "refused"],
      ["redis", "its store", "deployed"],
    ])("on %s, with %s, is %s", async (engine, kind, outcome) => {
      const prefix = newPrefix();
      const onServer = kind === "no store" ? undefined : natsStore({ servers, prefix });
      const store = kind === "files" ? fileStore({ folder: newFolder() }) : onServer;

      const received = await deployFromLastRelease(store, {
        isOldInStore: kind === "its store",
        createEngine: (code) =>
          engine === "nats" ? code.nats({ servers, prefix }) : code.redis({ url, prefix }),
      });
      expect(received).toEqual(outcome === "refused" ? "refused" : [{ from: "onNew", n: 4 }]);
    });
  },
);
