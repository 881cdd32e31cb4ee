import { readFileSync } from "node:fs";
import { channel, socket } from "simurgh";
import { broadcast, broadcastOf, installSql, postgres } from "simurgh/postgres";
import { afterEach, beforeAll, describe, expect, it } from "vitest";
import { useEndpoints } from "../../support/channels/endpoints.js";
import { useOfficialClients } from "../../support/chat/chat-client.js";
import { Follower } from "../../support/history/follower.js";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const room = channel<{ new_msg: { n: number }; typing: { n: number } }>()
  .history("new_msg")
  .join(() => {});
const app = socket().channel("room:*", room);

const guide = readFileSync(new URL("../../../docs/reference/outbox.md", import.meta.url), "utf8");

/** The SQL block of the guide that contains a text. */
function guideSql(text: string): string {
  const blocks = [...guide.matchAll(/^```sql\n(.*?)^```/gms)].map(([, block = ""]) => block);
  return blocks.find((block) => block.includes(text)) ?? "";
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("broadcasts from PostgreSQL", () => {
  const start = useEndpoints();
  const connect = useOfficialClients();
  const ends: (() => Promise<void>)[] = [];
  let database: TestDatabase;
  beforeAll(async () => {
    database = await createDatabase();
    return database.end;
  });
  afterEach(async () => {
    for (const end of ends.splice(0)) await end();
    await database.client.query(
      "truncate simurgh.outbox, simurgh.rejected, simurgh.topics, simurgh.messages",
    );
  });

  const serve = () => start({ sockets: { "/socket": app }, outbox: postgres({ url: database.url }) });
  const follow = async (port: number) => new Follower(await connect(port)).join();
  const send = (n: number, event = "new_msg") => broadcast(database.client, "room:1", event, { n });

  it("sends what commits, and nothing that is rolled back", async () => {
    const { port, endpoint } = await serve();
    const { received } = await follow(port);
    const { client } = database;
    for (const [n, end] of ["commit", "rollback", "commit", "rollback", "commit"].entries()) {
      await client.query("begin");
      await send(n);
      await send(n, "typing");
      await client.query(end);
    }
    await until(() => received.length >= 6, "all messages");
    expect(received).toEqual([0, 0, 2, 2, 4, 4]);
    expect((await endpoint.history("room:1")).messages.map(({ payload }) => payload)).toEqual([
      { n: 0 },
      { n: 2 },
      { n: 4 },
    ]);
  });

  it("keeps the order of the commits, also if `broadcast` was called before the write", async () => {
    const { port } = await serve();
    const { received } = await follow(port);
    const other = await createDatabaseClient();
    await database.client.query(
      "create table if not exists counters (id int primary key, n int); insert into counters values (1, 0)",
    );
    const write = "update counters set n = n + 1";
    await other.query("begin");
    await broadcast(other, "room:1", "new_msg", { n: 2 });
    await database.client.query("begin");
    await database.client.query(write);
    const second = other.query(write).then(() => other.query("commit"));
    await send(1);
    await database.client.query("commit");
    await second;
    await until(() => received.length === 2, "both messages");
    expect(received).toEqual([1, 2]);
  });

  async function createDatabaseClient() {
    const { default: pg } = await import("pg");
    const client = new pg.Client(database.url);
    await client.connect();
    ends.push(() => client.end());
    return client;
  }

  it("sends any text unchanged", async () => {
    const { endpoint } = await serve();
    const payloads = [
      { text: 'it\'s \\ "quoted" $1 ? :name \\u0041 \\\\ud800', "": [null, 1.5, true] },
      { emoji: "😀", long: "ä".repeat(100_000) },
    ];
    for (const payload of payloads) await broadcast(database.client, "room:it's \\", "new_msg", payload);
    // PostgreSQL replaces half of a character in a text column, too.
    await broadcast(database.client, "room:it's \\", "new_msg", { half: "\ud83d", "\\\ude00": 1 });
    const sent = await until(async () => {
      const { messages } = await endpoint.history("room:it's \\");
      return messages.length === 3 && messages;
    }, "all messages");
    expect(sent.map(({ payload }) => payload)).toEqual([...payloads, { half: "\ufffd", "\\\ufffd": 1 }]);
  });

  it("refuses payloads that cannot be broadcast, and the transaction fails", async () => {
    const { client } = database;
    await expect(broadcast(client, "room:1", "new_msg", new Uint8Array(1))).rejects.toThrow(
      "payload_not_object",
    );
    await expect(broadcast(client, "room:1", "new_msg", [1])).rejects.toThrow("payload_not_object");
    await expect(broadcast(client, "room:1", "new_msg", { text: "a".repeat(1_000_000) })).rejects.toThrow(
      "outbox",
    );
    await expect(broadcast(client, "", "new_msg", {})).rejects.toThrow("outbox");
    await expect(client.query("select simurgh.broadcast('room:1', 'new_msg', '[1]')")).rejects.toThrow(
      "outbox",
    );
  });

  it("sets aside messages that can never be sent, and sends the others", async () => {
    const { port } = await serve();
    const { received } = await follow(port);
    await database.client.query("begin");
    await broadcast(database.client, "phx_revocations", "x", {});
    await broadcast(database.client, "room:1", "phx_close", {});
    await broadcast(database.client, "room:1", "e".repeat(70_000), {});
    await send(1);
    await database.client.query("commit");
    await until(() => received.length === 1, "the valid message");
    const waiting = () => database.client.query("select 1 from simurgh.outbox");
    await until(async () => (await waiting()).rowCount === 0, "the outbox is empty");
    const { rows } = await database.client.query("select reason from simurgh.rejected order by id");
    expect(rows.map(({ reason }) => reason)).toEqual([
      "clients cannot join this topic",
      "events cannot begin with phx_",
      expect.stringContaining("field_too_long"),
    ]);
  });

  it("sends an empty payload of PHP, which is a list", async () => {
    const { endpoint } = await serve();
    await database.client.query("select simurgh.broadcast('room:1', 'new_msg', '[]')");
    await until(async () => (await endpoint.history("room:1")).messages.length === 1, "the message");
    expect((await endpoint.history("room:1")).messages).toMatchObject([{ payload: {} }]);
  });

  it("sends rejected messages again, with the SQL of the guide", async () => {
    const { endpoint } = await serve();
    const text =
      "insert into simurgh.rejected (id, topic, event, payload, reason) values ($1, 'room:2', 'new_msg', $2, '')";
    for (const n of [2, 1]) await database.client.query(text, [n, { n }]);
    await database.client.query(guideSql("delete from simurgh.rejected"));
    const sent = await until(async () => {
      const { messages } = await endpoint.history("room:2");
      return messages.length === 2 && messages;
    }, "both messages");
    expect(sent.map(({ payload }) => payload)).toEqual([{ n: 1 }, { n: 2 }]);
  });

  it("limits a role to its topics, with the SQL of the guide", async () => {
    const { client } = database;
    await client.query("begin; create role shop");
    await client.query(guideSql("create policy"));
    await client.query("set local role shop; savepoint allowed");
    await broadcast(client, "shop:1", "new_msg", {});
    await expect(broadcast(client, "room:1", "new_msg", {})).rejects.toThrow("row-level security");
    await client.query("rollback to allowed");
    await expect(broadcast(client, "shop:1", "disconnect", {})).rejects.toThrow("row-level security");
    // The trigger runs at the end, without the permissions of the role.
    await client.query("rollback to allowed");
    await broadcast(client, "shop:1", "new_msg", {});
    await client.query("set constraints all immediate");
    await client.query("rollback");
  });

  it("closes connections by their id", async () => {
    const sockets = { "/socket": socket({ id: () => "user:1" }).channel("room:*", room) };
    const { port } = await start({ sockets, outbox: postgres({ url: database.url }) });
    const client = await connect(port);
    let closes = 0;
    client.onClose(() => void closes++);
    await broadcast(database.client, "user:1", "disconnect", {});
    await until(() => closes > 0, "the connection is closed");
  });

  it("continues after the connection to the database was lost", async () => {
    const { port, endpoint } = await serve();
    const { received } = await follow(port);
    await send(1);
    await until(() => received.length === 1, "the first message");
    const lose = `select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'simurgh %' and datname = current_database()`;
    expect((await database.client.query(lose)).rowCount).toBeGreaterThan(0);
    await send(2);
    await until(() => received.length === 2, "the second message");
    await until(() => endpoint.stats().connections === 1, "the client stays connected");
  });

  it("can be installed again, and under another name", async () => {
    await send(1);
    await database.client.query(installSql());
    await database.client.query(installSql({ schema: "shop" }));
    const sockets = { "/socket": app };
    const { endpoint } = await start({ sockets, outbox: postgres({ url: database.url, schema: "shop" }) });
    await broadcastOf<typeof app>({ schema: "shop" })(database.client, "room:1", "new_msg", { n: 2 });
    await until(
      async () => (await endpoint.history("room:1")).messages.length > 0,
      "the message of the shop",
    );
    const first = await serve();
    const messages = await until(async () => {
      const page = await first.endpoint.history("room:1");
      return page.messages.length > 0 && page.messages;
    }, "the message that waited");
    expect(messages).toMatchObject([{ payload: { n: 1 } }]);
    expect(() => installSql({ schema: "Shop; drop" })).toThrow("endpoint_config_invalid");
    expect(() => postgres({ schema: "" })).toThrow("endpoint_config_invalid");
  });
});
