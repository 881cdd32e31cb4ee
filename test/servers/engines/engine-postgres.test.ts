import { describe } from "vitest";
import { brokerCases } from "../../support/brokers/broker-cases.js";
import {
  engineAt,
  startLockedPostgres,
  startPostgresBroker,
  urlAt,
} from "../../support/postgres/postgres-broker.js";
import { requireServer } from "../../support/servers.js";

describe.skipIf(requireServer("pg_ctlcluster").missing)("the postgres engine", () => {
  brokerCases({
    startBroker: () => startPostgresBroker(),
    startLockedBroker: startLockedPostgres,
    createAdapter: engineAt,
    createAdapterWith: (port, user, password) => engineAt(port, { url: urlAt(port, `${user}:${password}`) }),
  });
});
