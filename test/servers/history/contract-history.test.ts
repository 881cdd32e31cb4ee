import { afterAll, beforeAll, describe, it } from "vitest";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import { type CreateHistoryStores, historyStoreCases } from "../../../src/testing/index.js";
import { type Broker, startRedis } from "../../support/brokers/brokers.js";
import { storesOf } from "../../support/history/history-stores.js";
import { requireServer } from "../../support/servers.js";

const server = requireServer("redis-server");

describe.skipIf(server.missing)("the history store of Redis", () => {
  let broker: Broker;
  let clusters = 0;
  beforeAll(async () => {
    broker = await startRedis(server);
  });
  afterAll(() => broker.end());

  const createStores: CreateHistoryStores = (listeners, limits) => {
    const prefix = `c${++clusters}`;
    return storesOf(() => redis({ url: `redis://127.0.0.1:${broker.port}`, prefix }))(listeners, limits);
  };

  it.each(historyStoreCases(createStores))("$name", ({ run }) => run());
});
