import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import type { BrokerOptions } from "../../../src/adapters/shared/broker-options.js";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import { pubSubContract } from "../../support/contract/pubsub-contract.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { engineAt, startPostgresBroker } from "../../support/postgres/postgres-broker.js";
import { requireServer } from "../../support/servers.js";

const servers = {
  nats: requireServer("nats-server"),
  redis: requireServer("redis-server"),
  postgres: requireServer("pg_ctlcluster"),
};
const pgbouncer = requireServer("pgbouncer");
const mebibyte = 1_048_576;

type Running = Pick<Broker, "port" | "end">;

async function startBehindPgBouncer(): Promise<Running> {
  const server = await startPostgresBroker();
  const { port, end } = await startPgBouncer(pgbouncer, server);
  return { port, end: () => end().then(server.end) };
}

interface Engine {
  readonly name: string;
  readonly engine: keyof typeof servers;
  readonly payloadTooLargeBytes: number;
  readonly missing: boolean;
  start(): Promise<Running>;
  create(port: number, options: BrokerOptions): PubSubAdapter;
}

const engines: readonly Engine[] = [
  {
    name: "nats",
    engine: "nats",
    missing: servers.nats.missing,
    start: () => startNats(servers.nats),
    payloadTooLargeBytes: mebibyte + 1,
    create: (port, options) => nats({ servers: `127.0.0.1:${port}`, ...options }),
  },
  {
    name: "redis over RESP 3",
    engine: "redis",
    missing: servers.redis.missing,
    start: () => startRedis(servers.redis),
    payloadTooLargeBytes: 4 * mebibyte + 1,
    create: (port, options) => redis({ url: `redis://127.0.0.1:${port}`, ...options }),
  },
  {
    name: "redis over RESP 2",
    engine: "redis",
    missing: servers.redis.missing,
    start: () => startRedis(servers.redis),
    payloadTooLargeBytes: 4 * mebibyte + 1,
    create: (port, options) => redis({ url: `redis://127.0.0.1:${port}`, client: { RESP: 2 }, ...options }),
  },
  {
    name: "postgres",
    engine: "postgres",
    missing: servers.postgres.missing,
    start: startPostgresBroker,
    payloadTooLargeBytes: 4 * mebibyte + 1,
    create: engineAt,
  },
  {
    name: "postgres behind PgBouncer",
    engine: "postgres",
    missing: servers.postgres.missing || pgbouncer.missing,
    start: startBehindPgBouncer,
    payloadTooLargeBytes: 4 * mebibyte + 1,
    create: engineAt,
  },
];

describe.each(engines)("the engine $name", ({ engine, missing, start, payloadTooLargeBytes, create }) => {
  let broker: Running | undefined;
  let clusters = 0;
  beforeAll(async () => {
    if (!missing) broker = await start();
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
        createAdapter: () => create(broker?.port ?? 0, { prefix, timing }),
        connect: async () => {},
        dispose: async () => {},
      };
    },
  });

  it.skipIf(missing).each(cases)("$name", (one) => one.run());

  it("skips no case of the contract", () => {
    expect(skipped).toEqual([]);
  });
});
