/** The history of two users on the brokers. `test/history/two-users.test.ts` has the same tests on the mesh. */

import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { channel, createEndpoint, fileStore, type PubSubAdapter, socket } from "simurgh";
import { nats } from "simurgh/nats";
import { redis } from "simurgh/redis";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../../src/system/logger.js";
import { application, describeHistoryOfUsers, linked, useTwoNodes } from "../../support/auth/two-users.js";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import type { Listening } from "../../support/channels/endpoints.js";
import { Relay } from "../../support/relay.js";
import { requireServer } from "../../support/servers.js";

const engines = [
  {
    name: "Redis",
    server: requireServer("redis-server"),
    startBroker: startRedis,
    connect: (port: number) => redis({ url: `redis://127.0.0.1:${port}` }),
  },
  {
    name: "NATS",
    server: requireServer("nats-server"),
    startBroker: startNats,
    connect: (port: number) => nats({ servers: `127.0.0.1:${port}` }),
  },
];

const folder = mkdtempSync(join(tmpdir(), "simurgh-history-"));
afterAll(() => rmSync(folder, { recursive: true }));

async function startNode(pubsub: PubSubAdapter, name?: string): Promise<Listening> {
  const endpoint = createEndpoint({
    ...(name !== undefined && { name }),
    sockets: application({ channel, socket }),
    pubsub,
    store: fileStore({ folder }),
    logger: silentLogger,
  });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  return { endpoint, port };
}

for (const { name, server, startBroker, connect } of engines) {
  describe.skipIf(server.missing)(`on ${name}`, () => {
    let broker: Broker | undefined;
    // These hooks run in reverse order, so the nodes stop first.
    afterAll(() => broker?.end());

    const cluster = useTwoNodes(async () => {
      broker = await startBroker(server);
      return [await startNode(connect(broker.port)), await startNode(connect(broker.port))];
    });

    describeHistoryOfUsers(cluster);

    describe("a node that hears from the broker late", () => {
      /** Ada's push is acknowledged on one node before the late node has delivered it. */
      async function startBehind() {
        const own = await startBroker(server);
        onTestFinished(() => own.end());
        const relay = await Relay.start(`127.0.0.1:${own.port}`);
        const [early, late] = await linked([
          await startNode(connect(own.port), "early"),
          await startNode(connect(Number(relay.address.split(":")[1])), "late"),
        ] as const);
        onTestFinished(async () => void (await Promise.all([early.endpoint.stop(), late.endpoint.stop()])));

        const topic = `room:${randomUUID()}`;
        const ada = await cluster.enter(early, { user: "ada" }, topic);
        await cluster.enter(late, {}, topic);

        relay.delayMs = 200;
        for (const text of [1, 2]) await ada.push(topic, "say", { text });
        return { late, topic };
      }

      it.each([
        ["", []],
        ["-1", [2]],
      ])("counts the limit %j from the last acknowledged message", async (limit, texts) => {
        const { late, topic } = await startBehind();

        const bob = await cluster.enter(late, { user: "bob" }, topic, { since: "-50", limit });

        expect(await cluster.receivedTexts(bob, late, topic)).toEqual(texts);
      });

      it("stores a broadcast while the position is read again and again", async () => {
        const { late } = await startBehind();
        const topic = "room:busy";
        const reads: Promise<unknown>[] = [];
        const reading = setInterval(() => reads.push(late.endpoint.history(topic, "")), 20);

        try {
          const bob = await cluster.enter(late, { user: "bob" }, topic);
          expect(await bob.push(topic, "say", { text: 1 })).toMatchObject({ status: "ok" });
        } finally {
          clearInterval(reading);
          await Promise.all(reads);
        }
      });

      it("returns a position that hides the last acknowledged message", async () => {
        const { late, topic } = await startBehind();
        const { position } = await late.endpoint.history(topic, "");

        const bob = await cluster.enter(late, { user: "bob" }, topic, { since: "-50", limit: position });

        expect(await cluster.receivedTexts(bob, late, topic)).toEqual([]);
      });
    });
  });
}
