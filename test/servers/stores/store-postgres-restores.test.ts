import { rmSync } from "node:fs";
import { join } from "node:path";
import { installSql, postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { lasting } from "../../support/lasting.js";
import { newDatabase } from "../../support/postgres/new-database.js";
import { copyAsOwner, pgDump, psql, startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { createNotesNode, pushBoth, startNotesNode, startUser } from "../../support/stores/notes-app.js";

describe.skipIf(requireServer("pg_ctlcluster").missing)("a restore of PostgreSQL", () => {
  /** A node that has "kept" in a copy of its cleanly stopped server, and "lost 1" and "lost 2" only in the server itself. */
  async function setUpVolume() {
    const server = await startPostgres();
    onTestFinished(() => server.end());
    const store = postgresStore({ url: urlOf(server.folder, "postgres"), createTables: true });
    const [data, copy] = [join(server.folder, "data"), join(server.folder, "copy")];

    const node = await startNotesNode(store);
    const user = await startUser(node.port);
    await pushBoth(user, "kept");

    await server.stop("fast");
    await copyAsOwner(data, copy);
    await server.start();
    await pushBoth(user, "lost 1", "lost 2");
    expect([user.heard, user.roomGaps]).toEqual([["kept", "lost 1", "lost 2"], 0]);

    async function putBack(): Promise<void> {
      await server.stop("fast");
      rmSync(data, { recursive: true });
      await copyAsOwner(copy, data);
      await server.start();
    }
    return { store, node, user, putBack };
  }

  it("from a volume is told once by a node that has kept running", async () => {
    const { node, user, putBack } = await setUpVolume();
    const { messages } = await node.endpoint.history("chat:1");

    await putBack();
    await pushBoth(user, "new 1", "new 2", "new 3");

    expect(user.heard).toEqual(["kept", "lost 1", "lost 2", "told", "new 1", "new 2", "new 3"]);
    expect([user.texts(), user.roomGaps]).toEqual([["kept", "new 1", "new 2", "new 3"], 1]);
    // Even a client that was away while the lost messages were sent.
    expect(await node.endpoint.history("chat:1", messages[0]?.position)).toMatchObject({ recovered: false });
  });

  it("from a volume is told to a client with a lost position, although all nodes are new", async () => {
    const { store, node, putBack } = await setUpVolume();
    const { position } = await node.endpoint.history("chat:1");
    await node.endpoint.stop();

    await putBack();
    const fresh = await startNotesNode(store);
    await pushBoth(await startUser(fresh.port), "new 1", "new 2", "new 3");

    const { recovered, messages } = await fresh.endpoint.history("chat:1", position);
    expect(recovered).toBe(false);
    expect(messages.map(({ payload }) => Object(payload).text)).toEqual(["kept", "new 1", "new 2", "new 3"]);
  });

  it("with --clean succeeds beside a running node, however long it takes, and is told once", async () => {
    const { url } = await newDatabase();
    const node = await startNotesNode(postgresStore({ url, createTables: true }));
    const user = await startUser(node.port);
    await pushBoth(user, "kept");

    const dump = await pgDump(url, "--clean");
    await pushBoth(user, "lost");

    // The tables are there, and their rows and keys come later, as in a large database.
    const firstRows = dump.search(/^COPY /m);
    await psql(url, dump.slice(0, firstRows));
    const pushes = pushBoth(user, "during");
    const starting = createNotesNode(postgresStore({ url, createTables: true })).endpoint.listen({
      host: "127.0.0.1",
      port: 0,
    });
    await expect(starting).rejects.toThrow("wait for the restore to end");
    await lasting(1_500);
    await psql(url, dump.slice(firstRows));
    await pushes;

    await pushBoth(user, "after");
    expect(user.heard).toEqual(["kept", "lost", "told", "during", "after"]);
    expect([user.texts(), user.roomGaps]).toEqual([["kept", "during", "after"], 1]);
  });

  it.each([
    ["everything", [], "", ["kept"]],
    ["the schema", ["--schema-only"], "", []],
    ["the schema without keys", ["--section=pre-data"], "", []],
    ["the data", ["--data-only"], installSql(), ["kept"]],
  ])("from a dump of %s leaves a usable store after the migration", async (_what, args, before, kept) => {
    const source = await newDatabase();
    const first = await startNotesNode(postgresStore({ url: source.url }));
    await pushBoth(await startUser(first.port), "kept");
    const { position } = await first.endpoint.history("chat:1");
    await first.endpoint.stop();

    const { url, client } = await newDatabase(before);
    await psql(url, await pgDump(source.url, ...args));
    for (const _round of [1, 2]) await psql(url, installSql());

    const node = await startNotesNode(postgresStore({ url }));
    const user = await startUser(node.port);
    await pushBoth(user, "new");
    expect(user.texts()).toEqual([...kept, "new"]);
    expect(await node.endpoint.history("chat:1", position)).toMatchObject({ recovered: false });

    const indexes =
      "select indexdef from pg_indexes where tablename ~ '^(store|room|topics|messages)' order by 1";
    expect((await client.query(indexes)).rows).toEqual((await source.client.query(indexes)).rows);
    expect((await client.query("select from simurgh.store")).rowCount).toBe(1);
  });
});
