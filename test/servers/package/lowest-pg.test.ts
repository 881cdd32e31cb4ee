/** Before 8.13.1, `pg` parses only the first statement of a query with the client's `types`. */

import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { installSql } from "simurgh/postgres";
import { expect, test } from "vitest";
import { npmPackage } from "../../../scripts/lib/npm-package.mjs";
import { runIn } from "../../support/package/installed-package.js";
import { UserProject } from "../../support/package/user-project.js";
import { newDatabase } from "../../support/postgres/new-database.js";
import { psql } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";

const program = `
import pg from "pg";
import { channel, createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/client";
import { broadcast, postgres, postgresEngine, postgresStore } from "simurgh/postgres";

const url = process.argv[2];
const counter = channel().state(() => ({ count: 0 })).history("said").join().action("add", ({ state }) => ++state.count);
const endpoint = createEndpoint({
  sockets: { "/socket": socket().channel("counter", counter) },
  pubsub: postgresEngine({ url }),
  store: postgresStore({ url }),
  outbox: postgres({ url }),
  rooms: { acceptDataLoss: true },
  secretKeyBase: "a".repeat(64),
  logger: false,
});
const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
const client = connect("ws://127.0.0.1:" + port + "/socket");
const room = client.channel("counter");
await room.join();
const said = new Promise((resolve) => room.on("said", resolve));

const pool = new pg.Pool({ connectionString: url });
await broadcast(pool, "counter", "said", { count: await room.push("add") });
console.log(JSON.stringify(await said));

client.disconnect();
await Promise.all([endpoint.stop(), pool.end()]);
`;

test.skipIf(requireServer("pg_ctlcluster").missing)(
  "the engine, the store and the outbox work with the lowest pg that the manual allows",
  async () => {
    const pg = await npmPackage("pg", "8.11.0");
    if ("reason" in pg) throw new Error(pg.reason);
    const { folder } = new UserProject({ "app.mjs": program });
    symlinkSync(pg.path, join(folder, "node_modules/pg"));
    const { url } = await newDatabase("");
    await psql(url, installSql());

    const { stdout, stderr } = await runIn(folder, process.execPath, ["app.mjs", url]);

    expect(stdout, stderr).toBe('{"count":1}\n');
  },
);
