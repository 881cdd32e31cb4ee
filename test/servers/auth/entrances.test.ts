import { postgres } from "simurgh/postgres";
import { afterAll, beforeAll, describe, it } from "vitest";
import { type Node, startCluster } from "../../support/entrances/cluster.js";
import { rows } from "../../support/entrances/rows.js";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";

const checks = Object.entries(rows).flatMap(([entrance, row]) =>
  Object.entries(row).map(([rule, check]) => ({ entrance, rule, check })),
);

describe.skipIf(requireServer("pg_ctlcluster").missing)("with Ada and Bob on two nodes", () => {
  let database: TestDatabase;
  let nodes: readonly [Node, Node];
  let lastScene = 0;

  beforeAll(async () => {
    database = await createDatabase();
    nodes = await startCluster(() => ({ outbox: postgres({ url: database.url }) }));
  });
  afterAll(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    await database.end();
  });

  it.each(checks)("$entrance follows the rule $rule", async ({ check }) => {
    const [one, two] = nodes;
    const n = ++lastScene;

    await check({ one, two, ada: `ada${n}`, bob: `bob${n}`, room: `room:${n}`, database: database.client });
  });
});
