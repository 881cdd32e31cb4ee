import { createEndpoint, socket } from "simurgh";
import { installSql, postgres, postgresEngine, postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { MemoryLogger } from "../../support/channels/node.js";
import { controlTime } from "../../support/fast-time.js";
import { lasting } from "../../support/lasting.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { psql } from "../../support/postgres/postgres.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { startCluster } from "../../support/postgres/postgres-cluster.js";
import { Relay } from "../../support/relay.js";
import { lastRelease, loadRelease, type Release, readStored } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { pushBoth, startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { until } from "../../support/wait.js";

const pgbouncer = requireServer("pgbouncer");
const isMissing = requireServer("pg_ctlcluster").missing;

/** Nodes that have met check their links for a while. */
const SETTLE_MS = 4_000;
const MEASURE_MS = 5_000;

/** A slow machine makes fewer requests, so it cannot exceed a limit. */
async function bytesPerSecond(relay: Relay): Promise<number> {
  await lasting(SETTLE_MS);
  const [bytesBefore, beganAtMs] = [relay.answeredBytes, performance.now()];

  await lasting(MEASURE_MS);
  return ((relay.answeredBytes - bytesBefore) * 1_000) / (performance.now() - beganAtMs);
}

describe.skipIf(isMissing || pgbouncer.missing)("what PostgreSQL sends to an idle node", () => {
  it.each([
    { way: "directly", idlePeriodMs: 0, bytesMax: 3_200 },
    ...releaseVariants(
      { way: "directly", idlePeriodMs: 30_000, bytesMax: 1_200 },
      { way: "through PgBouncer", idlePeriodMs: 0, bytesMax: 7_000 },
    ),
    { way: "through PgBouncer", idlePeriodMs: 30_000, bytesMax: 2_500 },
  ])(
    "$way, with an idle period of $idlePeriodMs ms, is below $bytesMax bytes a second",
    { timeout: 60_000 },
    async ({ way, idlePeriodMs, bytesMax }) => {
      const { server, admin } = await startCluster();
      await admin.query(installSql());
      const pooler = way === "directly" ? undefined : await startPgBouncer(pgbouncer, server);
      if (pooler !== undefined) onTestFinished(pooler.end);

      const { port } = pooler ?? server;
      const relay = await Relay.start(`127.0.0.1:${port}`);
      const startNode = (name: string, url: string) =>
        startNotesNode(postgresStore({ url }), {
          name,
          pubsub: postgresEngine({ url, timing: { idlePeriodMs } }),
        });

      const measured = await startNode("n1", `postgresql://postgres@${relay.address}/postgres`);
      const other = await startNode("n2", urlAt(port));
      const silent = await startUser(measured.port);
      expect(await bytesPerSecond(relay)).toBeLessThan(bytesMax);
      expect([measured.countLines("node down"), other.countLines("node down")]).toEqual([0, 0]);

      await pushBoth(await startUser(other.port), "hello");
      await until(() => silent.heard.includes("hello") && silent.texts()?.includes("hello"), "both arrive");
    },
  );

  it("for the outbox is below 3,500 bytes a second", { timeout: 60_000 }, async () => {
    const { server, admin } = await startCluster();
    await admin.query(installSql());
    const relay = await Relay.start(`127.0.0.1:${server.port}`);

    const outbox = postgres({ url: `postgresql://postgres@${relay.address}/postgres` });
    const endpoint = createEndpoint({ sockets: { "/socket": socket() }, outbox, logger: new MemoryLogger() });
    onTestFinished(() => endpoint.stop());
    await endpoint.listen({ host: "127.0.0.1", port: 0 });

    expect(await bytesPerSecond(relay)).toBeLessThan(3_500);
  });
});

describe.skipIf(isMissing)("a quiet node and one of the last release, with the functions of 0.4.0", () => {
  it.each([
    ...releaseVariants(
      { newIdleMs: 0, oldIdleMs: 0, oldHasHistory: true },
      { newIdleMs: 30_000, oldIdleMs: 0, oldHasHistory: true },
      { newIdleMs: 30_000, oldIdleMs: 30_000, oldHasHistory: true },
    ),
    // Only then do both nodes rest.
    { newIdleMs: 30_000, oldIdleMs: 30_000, oldHasHistory: false },
  ])("keep each other in their lists: %j", { timeout: 60_000 }, async (setUp) => {
    const { server } = await startCluster();
    const url = urlAt(server.port);
    await psql(url, readStored("0.4.0", "postgres-install.sql"));

    async function startNode(release: Release, name: string, idlePeriodMs: number, hasHistory: boolean) {
      const chat = release.channel<{ said: object }>();
      const joined = hasHistory ? chat.history("said").join(() => {}) : chat.join(() => {});
      const endpoint = release.createEndpoint({
        name,
        logger: new MemoryLogger(),
        sockets: { "/socket": release.socket().channel("chat:*", joined) },
        pubsub: release.postgresEngine({ url, timing: { idlePeriodMs } }),
        ...(hasHistory && { store: release.postgresStore({ url }) }),
      });
      onTestFinished(() => endpoint.stop());
      await endpoint.listen({ host: "127.0.0.1", port: 0 });
      return endpoint;
    }

    const faster = controlTime();
    const old = await startNode(await loadRelease(lastRelease), "old", setUp.oldIdleMs, setUp.oldHasHistory);
    const young = await startNode(thisRelease, "new", setUp.newIdleMs, setUp.oldHasHistory);
    const lists = () => [old, young].map((node) => `${node.nodes()} in ${node.fleet().length}`).join("; ");
    await until(() => lists() === "new in 2; old in 2", "the nodes have met");

    // A node forgets a status after 10 s. Nodes that don't rest need answers of PostgreSQL in time, so their clock must not run fast.
    const endMs = performance.now() + 12_000;
    await faster(setUp.oldHasHistory ? 1 : 4, async () => {
      do {
        await lasting(25);
        expect(lists()).toBe("new in 2; old in 2");
      } while (performance.now() < endMs);
    });
  });
});
