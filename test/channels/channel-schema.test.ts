import type { StandardSchemaV1 } from "@standard-schema/spec";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type FakeClient, type FakeNode, heads, startNode } from "../support/channels/node.js";

const users = socket();

/** An async schema, for example with a database query. */
const asyncSchema = z.object({ name: z.string() }).refine(({ name }) => Promise.resolve(name !== "taken"), {
  message: "is taken",
  path: ["name"],
});

/** A Standard Schema with the given validate function. */
function schemaWith(validate: StandardSchemaV1["~standard"]["validate"]): StandardSchemaV1 {
  return { "~standard": { version: 1, vendor: "test", validate } };
}

const many = schemaWith(() => ({
  issues: Array.from({ length: 500 }, (_, i) => ({ message: `no ${i}`, path: ["list", { key: i }] })),
}));

const room = channel()
  .join(z.object({ nick: z.string().min(1).default("guest") }), (_ch, { nick }) => ({ nick }))
  .on(
    "new_msg",
    z.object({ body: z.string().min(1).max(10) }).transform(({ body }) => body.toUpperCase()),
    (_ch, body) => ({ body }),
  )
  .on("rename", asyncSchema, (_ch, { name }) => ({ name }))
  .on("many", many, () => ({}))
  .on(
    "symbol",
    schemaWith(() => ({ issues: [{ message: "no", path: [Symbol("s")] }] })),
    () => ({}),
  )
  .on(
    "broken",
    schemaWith(() => {
      throw new Error("schema failed");
    }),
    () => ({}),
  )
  .on("free", (_ch, payload) => payload);

const gate = channel().join(asyncSchema, (_ch, { name }) => ({ name }));

async function start(): Promise<{ node: FakeNode; client: FakeClient }> {
  const node = await startNode(users.channel("room:*", room).channel("gate:*", gate));
  return { node, client: await node.connect() };
}

const reply = (ref: string, topic: string, status: string, response: unknown) => [
  "1",
  ref,
  topic,
  "phx_reply",
  { status, response },
];

describe("a payload with a schema", () => {
  it("reaches the handler as the output of the schema", async () => {
    const { client } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "new_msg", { body: "hi" }]);
    expect(await client.received()).toEqual([reply("2", "room:1", "ok", { body: "HI" })]);
  });

  it.each([
    { body: "", path: ["body"] },
    { body: "far too long for it", path: ["body"] },
    { body: 7, path: ["body"] },
  ])("gets an error reply if it is invalid ($body), and the channel stays open", async ({ body, path }) => {
    const { node, client } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "new_msg", { body }]);
    client.send(["1", "3", "room:1", "free", { x: 1 }]);
    expect(await client.received()).toEqual([
      reply("2", "room:1", "error", {
        reason: "invalid payload",
        issues: [{ message: expect.any(String), path }],
      }),
      reply("3", "room:1", "ok", { x: 1 }),
    ]);
    expect(node.core.counters.channel_crashes_total).toBe(0);
  });

  it.each([null, [], "text", 7])(
    "gets an error reply with an empty path if it is not an object: %j",
    async (payload) => {
      const { client } = await start();
      await client.join("room:1");
      client.send(["1", "2", "room:1", "new_msg", payload]);
      const issues = [{ message: expect.any(String), path: [] }];
      expect(await client.received()).toEqual([
        reply("2", "room:1", "error", { reason: "invalid payload", issues }),
      ]);
    },
  );

  it("can be bytes, which a schema for objects rejects", async () => {
    const { client } = await start();
    await client.join("room:1");
    client.session.onBinary(Buffer.from("\x00\x01\x01\x06\x0712room:1new_msg\xff", "latin1"));
    expect(heads(await client.received())).toEqual(["1 2 room:1 phx_reply error"]);
  });

  it("is validated in the order of the messages if the schema is async", async () => {
    const { client } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "rename", { name: "taken" }]);
    client.send(["1", "3", "room:1", "rename", { name: "free" }]);
    client.send(["1", "4", "room:1", "free", {}]);
    expect(await client.received()).toEqual([
      reply("2", "room:1", "error", {
        reason: "invalid payload",
        issues: [{ message: "is taken", path: ["name"] }],
      }),
      reply("3", "room:1", "ok", { name: "free" }),
      reply("4", "room:1", "ok", {}),
    ]);
  });

  it("gets an error reply with at most 20 issues", async () => {
    const { client } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "many", {}]);
    const [message] = await client.received();
    const { response } = (message as [0, 0, 0, 0, { response: { issues: unknown[] } }])[4];
    expect(response.issues).toHaveLength(20);
    expect(response.issues[3]).toEqual({ message: "no 3", path: ["list", 3] });
  });

  it("gets an error reply with symbols in paths as strings", async () => {
    const { client } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "symbol", {}]);
    const issues = [{ message: "no", path: ["Symbol(s)"] }];
    expect(await client.received()).toEqual([
      reply("2", "room:1", "error", { reason: "invalid payload", issues }),
    ]);
  });

  it("crashes the channel if the schema throws", async () => {
    const { client } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "broken", {}]);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_error"]);
  });
});

describe("join params with a schema", () => {
  it("reach the join handler as the output of the schema", async () => {
    const { client } = await start();
    expect(await client.join("room:1")).toEqual([reply("1", "room:1", "ok", { nick: "guest" })]);
  });

  it("are refused if they are invalid, and no channel or subscription remains", async () => {
    const { node, client } = await start();
    const issues = [{ message: expect.any(String), path: ["nick"] }];
    expect(await client.join("room:1", "1", { nick: "" })).toEqual([
      reply("1", "room:1", "error", { reason: "invalid payload", issues }),
    ]);
    expect(node.core.counters).toMatchObject({ channels: 0, refused_joins_total: 1 });
    expect(node.core.pubsub.stats().topics).toBe(0);
  });

  it("are validated before the next message is handled if the schema is async", async () => {
    const { client } = await start();
    client.send(["1", "1", "gate:1", "phx_join", { name: "taken" }]);
    client.send([null, "2", "phoenix", "heartbeat", {}]);
    client.send(["1", "3", "gate:1", "phx_join", { name: "ann" }]);
    expect(await client.received()).toEqual([
      reply("1", "gate:1", "error", {
        reason: "invalid payload",
        issues: [{ message: "is taken", path: ["name"] }],
      }),
      [null, "2", "phoenix", "phx_reply", { status: "ok", response: {} }],
      reply("3", "gate:1", "ok", { name: "ann" }),
    ]);
  });
});
