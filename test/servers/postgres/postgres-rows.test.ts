import { broadcast } from "simurgh/postgres";
import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { useOutboxNodes } from "../../support/postgres/outbox-nodes.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const { missing } = requireServer("pg_ctlcluster");

describe.skipIf(missing)("a payload of the outbox", () => {
  const { ends, newDatabase, startNode } = useOutboxNodes();

  it.each(["new_msg", "typing"])("reaches the client of %s with each digit and each space", async (event) => {
    const { url, client } = await newDatabase();
    const { port } = await startNode(url);
    const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    ends.push(() => socket.close());
    const frames: string[] = [];
    socket.on("message", (data) => frames.push(String(data)));
    socket.on("open", () => socket.send(JSON.stringify(["1", "1", "room:1", "phx_join", {}])));
    await until(() => frames.length > 0, "the client has joined");

    const json = String.raw`{"a":[9007199254740993,0.12345678901234567890123],"b":"x\\\", y: z\\"}`;
    await client.query("select simurgh.broadcast('room:1', $1, $2)", [event, json]);

    const frame = await until(() => frames.find((one) => one.includes(event)), "the message");
    expect(frame).toContain(json);
  });

  it("can have 1,000,000 bytes without the spaces that PostgreSQL adds, and no more", async () => {
    const { url, client } = await newDatabase();
    const node = await startNode(url);
    const list = Array.from({ length: 350_000 }, () => 1);
    const room = 1_000_000 - JSON.stringify({ list, text: '\\", ' }).length;
    const payload = (spaces: number) => ({ list, text: `\\", ${" ".repeat(spaces)}` });

    await expect(broadcast(client, "room:1", "new_msg", payload(room + 1))).rejects.toThrow(
      "outbox_bytes_check",
    );
    await broadcast(client, "room:1", "new_msg", payload(room));

    await until(() => node.received.length === 1, "the message");
    expect(JSON.stringify(node.received[0])).toBe(JSON.stringify(payload(room)));
  });
});

describe.skipIf(missing)("a node that does not own the outbox", () => {
  const { newDatabase, startNode } = useOutboxNodes();

  /** A database with two waiting messages, and the URL of a role with the usual grants. */
  async function withRole(sql: string) {
    const { url, client } = await newDatabase();
    const role = `node_${client.database}`;
    await client.query(`create role ${role} login;
      grant usage on schema simurgh to ${role};
      grant select, insert, delete on all tables in schema simurgh to ${role};
      ${sql}`);
    for (const n of [1, 2]) await broadcast(client, "room:1", "new_msg", { n });
    return { client, url: url.replace("postgres@", `${role}@`) };
  }

  const restrict = (table: string) => `alter table simurgh.${table} enable row level security;`;

  it.each([
    ["hides the messages", "outbox", ""],
    ["hides one message", "outbox", "create policy second on simurgh.outbox using (id = 2)"],
    ["forbids to delete them", "outbox", "create policy reads on simurgh.outbox for select using (true)"],
    ["hides their order", "committed", ""],
  ])("says so and loses nothing if row level security %s", async (_, table, policy) => {
    const { url, client } = await withRole(restrict(table) + policy);

    const node = await startNode(url);
    await node.untilLogged("BYPASSRLS");
    expect(node.received).toEqual([]);

    await client.query(`alter table simurgh.${table} disable row level security`);
    await until(() => node.received.length === 2, "both messages");
    expect(node.numbers()).toEqual([1, 2]);
  });

  it("relays if a policy allows it everything", async () => {
    const { url } = await withRole(
      `${restrict("outbox")} create policy nodes on simurgh.outbox using (true)`,
    );

    const node = await startNode(url);

    await until(() => node.received.length === 2, "both messages");
    expect(node.lines.join()).not.toContain("outbox");
  });
});
