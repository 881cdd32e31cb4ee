/** What the clients of every store see at a refusal, a lock, an outage and a restore. */

import { describe, expect, it, onTestFinished } from "vitest";
import {
  type FaultyServer,
  faultyPostgres,
  faultyServers,
  faultyStores,
} from "../../support/brokers/faulty-servers.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { fixture, runSimurgh, simurgh } from "../../support/program.js";
import { isThorough } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { createNotesNode, pushBoth, startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { openRooms } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const loopback = { host: "127.0.0.1", port: 0 };

for (const { name, program, start } of faultyStores) {
  describe.skipIf(requireServer(program).missing)(`the store ${name}`, () => {
    async function setUp(timeoutMs = 8_000) {
      const server = await start();
      const node = await startNotesNode(server.store, { rooms: { acceptDataLoss: true, timeoutMs } });
      const user = await startUser(node.port);

      await Promise.all([user.write("before"), user.say("before")]);
      return { server, node, user };
    }

    it("keeps its connections while it refuses writes, fails those pushes, and goes on afterwards", async () => {
      const { server, node, user } = await setUp(1_000);
      const heal = await server.refuseWrites();
      // A client would repeat the action for a minute.
      const expectRefusals = async () => {
        await expect(user.say("refused")).rejects.toThrow("broadcast not kept");
        const called = node.endpoint.room("board:1").call("write", { text: "refused" });
        await expect(called).rejects.toThrow("store unavailable");
      };

      await expectRefusals();
      await until(() => node.endpoint.room("board:1").state(), "the room can be read");
      const [connections, recoveries] = [server.relay.accepted, node.countLines("answers again")];

      for (let round = 0; round < 3; round++) await expectRefusals();
      // PostgreSQL: the pools may grow, and a few short connections look for a writable server.
      expect(server.relay.accepted - connections).toBeLessThanOrEqual(name === "postgres" ? 12 : 0);
      expect(node.countLines("answers again")).toBe(recoveries);
      expect(node.countLines("store refused a request")).toBeGreaterThan(0);

      // After `store unavailable`, a write can still be under way, and would commit once the store heals. A read waits for it.
      await until(() => node.endpoint.room("board:1").state(), "the last write has failed");
      await heal();
      await until(() => user.write("after").then(() => true), "an action counts");
      await until(() => user.say("after").then(() => true), "a message is kept");
      await until(() => user.heard.includes("after") && user.texts()?.includes("after"), "both arrive");
      expect([user.texts(), user.heard, user.roomGaps]).toEqual([
        ["before", "after"],
        ["before", "after"],
        0,
      ]);
    });

    it("lets pushes wait for a lock, and drops no connection", async () => {
      const { server, node, user } = await setUp();
      const closed = () => server.relay.accepted - server.relay.connections;
      const closedBefore = closed();

      const heal = await server.lock();
      const pushes = Promise.all([user.write("locked"), user.say("locked")]);
      await lasting(2_500);
      await heal();
      await pushes;

      await until(() => user.heard.length === 2 && user.texts()?.length === 2, "both arrive");
      expect([user.texts(), user.heard, user.roomGaps]).toEqual([
        ["before", "locked"],
        ["before", "locked"],
        0,
      ]);
      expect(closed()).toBe(closedBefore);
      expect(node.countLines("failed")).toBe(0);
    });

    it("lets pushes wait during an outage, backs off, and counts them once", async () => {
      const { server, node, user } = await setUp();

      const heal = await server.stop();
      const connections = server.relay.accepted;
      const pushes = Promise.all([user.write("away"), user.say("away")]);
      await lasting(2_000);
      expect(server.relay.accepted - connections).toBeLessThan(30);
      expect([user.texts(), node.countLines("answers again")]).toEqual([["before"], 0]);
      await heal();
      await pushes;

      await until(() => user.heard.includes("away") && user.texts()?.length === 2, "both arrive");
      expect(user.texts()).toEqual(["before", "away"]);
      expect(user.heard.filter((text) => text !== "told")).toEqual(["before", "away"]);
    });

    if (isThorough || name === "postgres") {
      it("has chat messages retried in order through an outage that is longer than a node waits", async () => {
        const { server, node, user } = await setUp();

        const heal = await server.stop();
        const pushes = Promise.all([user.say("first"), user.say("second")]);
        await until(() => node.countLines("broadcast not kept") > 0, "the node has given up", 15_000);
        const later = user.say("third");
        await heal();
        await Promise.all([pushes, later]);

        await until(() => user.heard.includes("third"), "the last one arrives");
        expect(user.heard.filter((text) => text !== "told")).toEqual(["before", "first", "second", "third"]);
      });
    }

    /** The user has seen "lost", which the backup lacks. Before she returns, others write so much that her positions exist again. */
    async function expectToldOnce(afterRestore: (server: FaultyServer) => Promise<void>) {
      const { server, node, user } = await setUp();
      const putBack = await server.backUp();
      await pushBoth(user, "lost");

      await node.endpoint.stop();
      await putBack();
      await afterRestore(server);

      const other = await startNotesNode(server.store);
      await pushBoth(await startUser(other.port), "new 1", "new 2");
      await other.endpoint.stop();

      await createNotesNode(server.store).endpoint.listen({ ...loopback, port: node.port });
      await pushBoth(user, "after", "later");

      expect([user.texts(), user.roomGaps]).toEqual([["before", "new 1", "new 2", "after", "later"], 1]);
      expect(user.heard).toEqual(["before", "lost", "told", "new 1", "new 2", "after", "later"]);
    }

    it("tells clients once of a restore, after simurgh restored", () =>
      expectToldOnce(async ({ env }) => {
        expect(await runSimurgh(["restored", "--store", name], env)).toMatchObject({ code: 0, stderr: "" });
      }));

    if (name === "postgres" || name === "redis")
      it("tells clients once of a restore, also without the command", () => expectToldOnce(async () => {}));

    if (name === "redis" || name === "nats") {
      it("makes simurgh restored fail for a prefix that no node has used", async () => {
        const { server } = await setUp();

        // The first attempt must leave nothing that the second one takes for a store.
        for (const _attempt of [1, 2]) {
          expect(
            await runSimurgh(["restored", "--store", name, "--prefix", "typo"], server.env),
          ).toMatchObject({
            code: 1,
            stderr: expect.stringContaining("no rooms or history with the prefix typo"),
          });
        }
      });
    }
  });
}

for (const { name, program, start } of faultyServers) {
  describe.skipIf(requireServer(program).missing)(`at the start of a node, the store ${name}`, () => {
    it("makes listen reject while it is away, and listen can be called again", async () => {
      const server = await start();
      const heal = await server.stop();
      const { endpoint } = createNotesNode(server.store);
      const options = {
        ...loopback,
        healthPort: await freePort(),
        dashboardToken: "a-token-of-20-characters",
      };

      await expect(endpoint.listen(options)).rejects.toMatchObject({ code: "store_unusable" });
      await heal();
      const user = await startUser((await endpoint.listen(options)).port);

      await Promise.all([user.write("first"), user.say("first")]);
      expect((await ask(options.healthPort, "/ready")).status).toBe(200);
    });

    it("makes simurgh node wait while it is away, alive but not ready", async () => {
      const server = await start();
      const heal = await server.stop();
      const healthPort = await freePort();
      const args = ["--store", name, "--port", "0", "--health-port", String(healthPort)];
      const node = simurgh(["node", fixture("notes-app.mjs"), ...args], server.env);
      onTestFinished(() => void node.child.kill("SIGKILL"));

      await until(
        () => `${node.stdout}${node.stderr}`.includes("waiting for the store"),
        "the node says why it waits",
      );
      expect((await ask(healthPort, "/health")).status).toBe(200);
      expect((await ask(healthPort, "/ready")).status).toBe(503);

      await heal();
      await until(async () => (await ask(healthPort, "/ready")).status === 200, "the node is ready");
    });

    it("is not waited for if it refuses the login", async () => {
      const { storeOfStranger = expect.fail() } = await start();
      const failure = await openRooms(storeOfStranger).catch((cause: unknown) => cause);

      expect(failure).toMatchObject({ code: "store_unusable" });
      expect(failure).not.toHaveProperty("isStoreAway");
    });
  });
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("a command whose store is away", () => {
  const { start } = faultyPostgres;

  it("waits beyond --ready-timeout under simurgh up", async () => {
    const server = await start();
    const heal = await server.stop();
    const args = ["--nodes", "1", "--balancer", "embedded", "--store", "postgres", "--ready-timeout", "4"];
    const fleet = await startFleet(args, "notes-app.mjs", undefined, server.env);
    onTestFinished(() => fleet.end());

    await until(
      () => `${fleet.up.stdout}${fleet.up.stderr}`.includes("waiting for the store"),
      "a node waits",
    );
    await lasting(4_000);
    await heal();
    await fleet.up.line("ready http");
  });

  it("fails at once for an unknown role", async () => {
    const { env } = await start();
    const DATABASE_URL = env.DATABASE_URL?.replace("postgres@", "stranger@");

    const ended = await runSimurgh(["node", fixture("notes-app.mjs"), "--store", "postgres", "--port", "0"], {
      DATABASE_URL,
    });
    expect(ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('role "stranger" does not exist'),
    });
  });
});
