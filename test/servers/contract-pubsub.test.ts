import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { PubSubAdapter } from "../../src/contracts/pubsub-adapter.js";
import { nats } from "../../src/edges/nats/nats-engine.js";
import { redis } from "../../src/edges/redis/redis-engine.js";
import type { BrokerOptions } from "../../src/edges/servers/broker-options.js";
import { type Broker, startNats, startRedis } from "../support/brokers.js";
import { pubSubContract } from "../support/contract/pubsub-contract.js";
import { systemParts } from "../support/pubsub-engines.js";
import { requireServer } from "../support/servers.js";

const servers = { nats: requireServer("nats-server"), redis: requireServer("redis-server") };
const mebibyte = 1_048_576;

interface Engine {
  readonly name: string;
  readonly engine: keyof typeof servers;
  readonly payloadTooLargeBytes: number;
  create(address: string, options: BrokerOptions): PubSubAdapter;
}

const engines: readonly Engine[] = [
  {
    name: "nats",
    engine: "nats",
    payloadTooLargeBytes: mebibyte + 1,
    create: (address, options) => nats({ servers: address, ...options }),
  },
  {
    name: "redis over RESP 3",
    engine: "redis",
    payloadTooLargeBytes: 4 * mebibyte + 1,
    create: (address, options) => redis({ url: `redis://${address}`, ...options }),
  },
  {
    name: "redis over RESP 2",
    engine: "redis",
    payloadTooLargeBytes: 4 * mebibyte + 1,
    create: (address, options) => redis({ url: `redis://${address}`, client: { RESP: 2 }, ...options }),
  },
];

describe.each(engines)("the engine $name", ({ engine, payloadTooLargeBytes, create }) => {
  const server = servers[engine];
  let broker: Broker | undefined;
  let clusters = 0;
  beforeAll(async () => {
    if (!server.missing) broker = await (engine === "nats" ? startNats(server) : startRedis(server));
  });
  afterAll(() => broker?.end());

  const { cases, skipped } = pubSubContract({
    ...systemParts,
    engine,
    missing: {},
    payloadBytes: mebibyte,
    payloadTooLargeBytes,
    createCluster: async () => {
      const prefix = `contract-${++clusters}`;
      // A new node knows the others after their next announcements, so each test would wait for seconds.
      const timing = { announcePeriodMs: 50 };
      return {
        createAdapter: () => create(`127.0.0.1:${broker?.port}`, { prefix, timing }),
        connect: async () => {},
        dispose: async () => {},
      };
    },
  });

  it.skipIf(server.missing).each(cases)("$name", (one) => one.run());

  it("skips no case of the contract", () => {
    expect(skipped).toEqual([]);
  });
});
