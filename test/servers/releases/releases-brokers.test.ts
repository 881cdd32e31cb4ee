import { describe, expect, onTestFinished, test } from "vitest";
import type * as main from "../../../src/index.js";
import { startRedis } from "../../support/brokers/brokers.js";
import { startJetStream } from "../../support/brokers/jetstream.js";
import { createDatabase, psql } from "../../support/postgres/postgres.js";
import { lastRelease, loadRelease, type Release, readStored } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const servers = { nats: requireServer("nats-server"), redis: requireServer("redis-server") };
const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

/** Resolves with functions that make the engine of a release, and its store if the engine keeps no history. */
async function startBroker(engine: "nats" | "redis") {
  const broker = await (engine === "nats" ? startJetStream(servers.nats) : startRedis(servers.redis));
  onTestFinished(() => broker.end());
  const address = `127.0.0.1:${broker.port}`;

  if (engine === "redis")
    return { engineOf: (release: Release) => release.redis({ url: `redis://${address}` }) };
  return {
    engineOf: (release: Release) => release.nats({ servers: address }),
    storeOf: (release: Release) => release.natsStore({ servers: address }),
  };
}

/** Nodes with a subscriber in one room. */
async function start(
  engineOf: (release: Release) => main.PubSubAdapter,
  nodes: readonly (readonly [release: Release, keeps: boolean])[],
  storeOf?: (release: Release) => main.Store,
) {
  const started: { readonly endpoint: main.Endpoint; readonly received: unknown[] }[] = [];
  for (const [at, [release, keeps]] of nodes.entries()) {
    const room = release.channel<{ said: object }>();
    const joined = keeps ? room.history("said").join(() => {}) : room.join(() => {});
    const endpoint = release.createEndpoint({
      name: `n${at + 1}`,
      logger,
      sockets: { "/socket": release.socket().channel("room:*", joined) },
      pubsub: engineOf(release),
      ...(storeOf && { store: storeOf(release) }),
    });
    onTestFinished(() => endpoint.stop());
    await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const received: unknown[] = [];
    endpoint.subscribe("room:1", ({ payload }) => void received.push(payload));
    started.push({ endpoint, received });
  }
  const isComplete = () => started.every(({ endpoint }) => endpoint.nodes().length === nodes.length - 1);
  await until(isComplete, "each node lists the others");
  // `subscribe` does not say when the broker has confirmed it.
  const openedAt = performance.now();
  await until(() => performance.now() > openedAt + 2_000, "all nodes have subscribed");
  return started;
}

/** Each node broadcasts three numbers, and must receive those of all nodes once and in order. */
async function talk(nodes: Awaited<ReturnType<typeof start>>): Promise<void> {
  for (const n of [1, 2, 3])
    for (const [from, { endpoint }] of nodes.entries()) endpoint.broadcast("room:1", "said", { from, n });
  await until(
    () => nodes.every(({ received }) => received.length >= 3 * nodes.length),
    "all messages arrive",
  );
  for (const { received } of nodes) {
    const numbersOf = (from: number) =>
      received.flatMap((one) => (Object(one).from === from ? Object(one).n : []));
    expect(nodes.map((_, from) => numbersOf(from))).toEqual(nodes.map(() => [1, 2, 3]));
  }
}

describe.skipIf(servers.nats.missing || servers.redis.missing)("nodes of two releases on one broker", () => {
  test.each([
    ["nats", "with history", true, true],
    ["redis", "with history", true, true],
    ...releaseVariants(
      ["nats", "without history", false, false],
      ["nats", "while a deploy adds history", false, true],
      ["redis", "without history", false, false],
      ["redis", "while a deploy adds history", false, true],
    ),
  ] as const)("exchange messages on %s %s", async (engine, _, older, newer) => {
    const before = await loadRelease(lastRelease);
    const { engineOf, storeOf } = await startBroker(engine);
    const nodes = [
      [before, older],
      [thisRelease, newer],
      [thisRelease, newer],
    ] as const;
    await talk(await start(engineOf, nodes, storeOf));
  });
});

test.skipIf(servers.redis.missing)(
  "nodes of two releases with Redis as engine and store deliver once",
  async () => {
    const broker = await startRedis(servers.redis);
    onTestFinished(() => broker.end());
    const url = `redis://127.0.0.1:${broker.port}`;

    const nodes = [await loadRelease(lastRelease), thisRelease].map((release) => [release, true] as const);
    await talk(
      await start(
        (release) => release.redis({ url }),
        nodes,
        (release) => release.redisStore({ url }),
      ),
    );
  },
);

describe.skipIf(requireServer("pg_ctlcluster").missing)(
  "nodes of two releases on the engine postgres",
  () => {
    test.each([
      ["before the migration", ""],
      ["after the migration", thisRelease.installSql()],
    ])("exchange messages %s", async (_, migration) => {
      // The dump has the batches of an earlier run.
      const { url, end } = await createDatabase(undefined, "");
      onTestFinished(end);
      await psql(url, readStored(lastRelease, "postgres.sql") + migration);

      const before = await loadRelease(lastRelease);
      const engineOf = (release: Release) => release.postgresEngine({ url });
      const nodes = [before, thisRelease, thisRelease].map((release) => [release, true] as const);
      await talk(await start(engineOf, nodes, (release) => release.postgresStore({ url })));
    });
  },
);
