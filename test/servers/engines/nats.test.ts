import { describe } from "vitest";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import { brokerCases } from "../../support/brokers/broker-cases.js";
import { startNats } from "../../support/brokers/brokers.js";
import { requireServer } from "../../support/servers.js";

const server = requireServer("nats-server");

describe.skipIf(server.missing)("the nats engine", () => {
  brokerCases({
    startBroker: () => startNats(server),
    startLockedBroker: () => startNats(server, "authorization { user: ada, password: lovelace }"),
    createAdapter: (port, options) => nats({ servers: `127.0.0.1:${port}`, ...options }),
    createAdapterWith: (port, user, password) =>
      nats({ servers: user === "" ? `127.0.0.1:${port}` : `nats://${user}:${password}@127.0.0.1:${port}` }),
  });
});
