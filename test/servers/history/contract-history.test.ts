import { afterAll, beforeAll, describe, it } from "vitest";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import { type CreateHistoryStores, historyStoreCases } from "../../../src/testing/index.js";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import { storesOf } from "../../support/history/history-stores.js";
import { engineAt, startPostgresBroker } from "../../support/postgres/postgres-broker.js";
import { requireServer } from "../../support/servers.js";

const server = requireServer("redis-server");
const natsServer = requireServer("nats-server");

/** A new node knows the others after their next announcements, so each test would wait for seconds. */
const timing = { announcePeriodMs: 50 };

describe.skipIf(server.missing)("the history store of Redis", () => {
  let broker: Broker;
  let clusters = 0;
  beforeAll(async () => {
    broker = await startRedis(server);
  });
  afterAll(() => broker.end());

  const createStores: CreateHistoryStores = (listeners, limits) => {
    const prefix = `c${++clusters}`;
    return storesOf(() => redis({ url: `redis://127.0.0.1:${broker.port}`, prefix, timing }))(
      listeners,
      limits,
    );
  };

  it.each(historyStoreCases(createStores))("$name", ({ run }) => run());
});

describe.skipIf(natsServer.missing)("the history store of NATS", () => {
  let broker: Broker;
  let clusters = 0;
  beforeAll(async () => {
    // Frames with more bytes are sent in parts.
    broker = await startNats(natsServer, "max_payload: 1000");
  });
  afterAll(() => broker.end());

  const createStores: CreateHistoryStores = (listeners, limits) => {
    const prefix = `c${++clusters}`;
    return storesOf(() => nats({ servers: `127.0.0.1:${broker.port}`, prefix, timing }))(listeners, limits);
  };

  it.each(historyStoreCases(createStores))("$name", ({ run }) => run());
});

describe.skipIf(requireServer("pg_ctlcluster").missing)(
  "the history of the postgres engine, without a store",
  () => {
    let broker: Broker;
    let clusters = 0;
    beforeAll(async () => {
      broker = await startPostgresBroker();
    });
    afterAll(() => broker.end());

    const createStores: CreateHistoryStores = (listeners, limits) => {
      const prefix = `c${++clusters}`;
      return storesOf(() => engineAt(broker.port, { prefix, timing }))(listeners, limits);
    };

    it.each(historyStoreCases(createStores))("$name", ({ run }) => run());
  },
);
