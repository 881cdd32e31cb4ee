/** The history of two users on the brokers. `test/history/two-users.test.ts` has the same tests on the mesh. */

import { channel, createEndpoint, type PubSubAdapter, socket } from "simurgh";
import { nats } from "simurgh/nats";
import { redis } from "simurgh/redis";
import { afterAll, describe } from "vitest";
import { silentLogger } from "../../../src/system/logger.js";
import { application, describeHistoryOfUsers, useTwoNodes } from "../../support/auth/two-users.js";
import { type Broker, startNats, startRedis } from "../../support/brokers/brokers.js";
import type { Listening } from "../../support/channels/endpoints.js";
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

async function startNode(pubsub: PubSubAdapter): Promise<Listening> {
  const endpoint = createEndpoint({
    sockets: application({ channel, socket }),
    pubsub,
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
  });
}
