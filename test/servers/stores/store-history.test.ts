import { natsStore } from "simurgh/nats";
import { installSql, postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Broker, durableRedis, startRedis } from "../../support/brokers/brokers.js";
import { startJetStream } from "../../support/brokers/jetstream.js";
import {
  addInRollingDeploy,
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

    const missed = { from: "onNew", n: 4 };

    it("gets the store NATS in a rolling deploy on NATS", async () => {
      const options = { servers, prefix: newPrefix() };
      expect(await addInRollingDeploy(natsStore(options), (code) => code.nats(options))).toEqual([
        "told",
        missed,
      ]);
    });

    it("gets the store NATS in a rolling deploy on Redis", async () => {
      const prefix = newPrefix();
      const store = natsStore({ servers, prefix });
      expect(await addInRollingDeploy(store, (code) => code.redis({ url, prefix }))).toEqual([
        "told",
        missed,
      ]);
    });

    it("keeps its history if the store has the streams of the engine", async () => {
      const options = { url, prefix: newPrefix() };
      expect(await addInRollingDeploy(redisStore(options), (code) => code.redis(options))).toEqual([missed]);
    });
  },
);
