/** Ways in which one connection could fill a node while it keeps each single limit. */
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type AnyChannel, channel, presence, socket } from "../../src/index.js";
import { splitBody } from "../../src/transports/long-poll/post-body.js";
import { startNode } from "../support/channels/node.js";
import { collectGarbage } from "../support/collect-garbage.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { deferred } from "../support/wait.js";

/** Takes about 70 KB when it's parsed. */
const heavy = { rows: Array.from({ length: 1_000 }, () => ({})) };
const listOf = (item: string, count: number) => `{"rows":[${Array(count).fill(item)}]}`;

function heapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

/** Has 1 MB for messages. */
async function startSmallNode(room: AnyChannel) {
  const node = await startNode(socket().channel("room:*", room as never), {
    guards: { memoryBytes: 8_000_000 },
  });

  async function joined() {
    const client = await node.connect();
    await client.join("room:1");
    return client;
  }
  return { node, joined };
}

describe.each(["intercept", "info"])("broadcasts that wait for %s", (callback) => {
  async function start() {
    const gate = deferred();
    const room = channel<{ said: object }>()
      .join((ch) => ch.subscribe("other"))
      .intercept("said", () => gate.promise)
      .info(() => gate.promise);
    const { node, joined } = await startSmallNode(room);

    function say(times: number): void {
      for (let n = 0; n < times; n++)
        node.core.broadcast(callback === "info" ? "other" : "room:1", "said", heavy);
    }
    return { node, gate, joined, say };
  }

  it("end a channel that holds too many bytes", async () => {
    const { joined, say } = await start();
    const client = await joined();

    say(200);

    expect(JSON.stringify(await client.received())).toContain("phx_error");
  });

  it("count by their parsed size once another subscriber reads them", async () => {
    const { node, joined, say } = await start();
    const client = await joined();
    say(20);
    expect(await client.received()).toEqual([]);

    for (const topic of ["room:1", "other"]) node.core.subscribe(topic, () => {});
    say(20);
    expect(JSON.stringify(await client.received())).toContain("phx_error");
  });

  it("reach every client, even if one alone exceeds the limit", async () => {
    const { node, gate, joined } = await start();
    const clients = await Promise.all(Array.from({ length: 50 }, joined));

    node.core.broadcast(callback === "info" ? "other" : "room:1", "said", { rows: Array(40_000).fill({}) });
    gate.resolve();

    for (const client of clients) expect(await client.received()).toEqual([]);
  });

  it("count once for all clients, and only until they're handled", async () => {
    const { gate, joined, say } = await start();
    const clients = await Promise.all(Array.from({ length: 30 }, joined));

    for (let round = 0; round < 5; round++) {
      say(30);
      gate.resolve();
      for (const client of clients) expect(await client.received()).toEqual([]);
    }
  });
});

it("values that wait for an asynchronous presence schema are limited in bytes", async () => {
  const gate = deferred();
  const schema = z.object({ x: z.number() }).refine(() => gate.promise.then(() => true));
  const { node } = await startSmallNode(channel().join().presence(schema));
  const client = await node.connect();
  const set = (n: number) =>
    client.send(["1", "2", `room:${n}`, "phx_set_presence", { value: { x: 1, ...heavy } }]);

  for (let n = 0; n < 20; n++) await client.join(`room:${n}`);
  for (let n = 0; n < 20; n++) set(n);
  expect(JSON.stringify(await client.received())).toContain("inbox full");

  gate.resolve();
  await client.received();
  set(0);
  expect(JSON.stringify(await client.received())).not.toContain("inbox full");
});

it.each([
  ['{"1000":0}', "payload too large"],
  ['{"\\u0031000" :0}', "payload too large"],
  ['{"1000":0,"1e9":0}', "payload too large"],
  ['{"0":0,"1":0}', '"ok"'],
  ['{"2027":0}', '"ok"'],
  ['{"id1000":0}', '"ok"'],
])("a push with hundreds of %s gets %s on a small node", async (item, answer) => {
  const { joined } = await startSmallNode(
    channel()
      .join()
      .on("relay", () => ({}))
      .on("save", z.unknown(), () => ({})),
  );
  const client = await joined();

  client.send(`["1","2","room:1","save",${listOf(item, 300)}]`);

  expect(JSON.stringify(await client.received())).toContain(answer);

  client.send(`["1","3","room:1","relay",${listOf(item, 100).padEnd(2_000)}]`);
  expect(JSON.stringify(await client.received())).toContain('"ok"');
  client.send(`["1","4","room:1","relay",${listOf(item, 300)}]`);
  expect(JSON.stringify(await client.received())).toContain(answer);
});

it("a ref that stands in for the join_ref has the same limit", async () => {
  const client = await (await startSmallNode(channel().join())).node.connect();

  client.send([null, "r".repeat(2_000), "room:1", "phx_join", {}]);

  expect(JSON.stringify(await client.received())).toContain("join_ref too long");
});

it("a message of a long poll doesn't keep its whole request", () => {
  const before = heapBytes();
  const bodies = Array.from({ length: 40 }, (_, n) =>
    splitBody(
      "application/x-ndjson",
      `[null,"${n}","phoenix","heartbeat",{}]\n[${"x".repeat(900_000)}`,
      1_000,
    ),
  );

  expect(heapBytes() - before).toBeLessThan(10_000_000);
  expect(bodies.flatMap(({ messages }) => messages)).toHaveLength(40);
});

describe("in a cluster", () => {
  const cluster = useRoomCluster();
  const room = channel()
    .state(() => ({ items: [] as unknown[] }), { idleMs: 60_000 })
    .join()
    .action("add", z.unknown(), (room, item) => void room.state.items.push(item))
    .action("hold", z.string().trim(), (room, key) => room.after(60_000, "release", key))
    .timer("release", () => {});

  it("a room's memory includes what its integer keys take", async () => {
    const node = await cluster().start(room, { rooms: { memoryBytesMax: 5_000_000 } });
    const client = await node.join("room:1");
    const reasons = [];

    for (let n = 0; n < 8; n++)
      reasons.push((await client.ask("add", JSON.parse(listOf('{"1000":0}', 100)))).response.reason);

    expect([reasons[0], reasons.at(-1)]).toEqual([undefined, "room busy"]);
  });

  it("integer keys that were read from the store don't count, because they take little", async () => {
    const writer = await cluster().start(room);
    await settled(writer.endpoint.room("room:1").call("add", JSON.parse(listOf('{"1000":0}', 800))));
    await settled(writer.endpoint.stop());

    const node = await cluster().start(room, { rooms: { memoryBytesMax: 5_000_000 } });
    await node.join("room:1");

    expect((await node.join("room:2")).state).toEqual({ items: [] });
  });

  it("a replay through an asynchronous intercept keeps no delivered payload", async () => {
    const gate = deferred();
    const payloads: WeakRef<object>[] = [];
    const chat = channel<{ said: { n: number } }>()
      .history("said")
      .join()
      .intercept("said", async (ch, payload) => {
        payloads.push(new WeakRef(payload));
        if (payload.n === 3) await gate.promise;
        ch.push("said", payload);
      });
    const node = await cluster().start(chat);
    for (let n = 0; n < 5; n++) node.core.broadcast("room:1", "said", { n });
    await pass(1_000);

    const client = await node.join("room:1", "Ada", { since: "-5" });
    collectGarbage();
    expect(payloads.map((payload) => payload.deref())).toEqual([undefined, undefined, undefined, { n: 3 }]);

    gate.resolve();
    await pass(10);
    expect(client.payloads("said").map(({ n }) => n)).toEqual([0, 1, 2, 3, 4]);
  });

  it("a timer doesn't keep the text that its key was cut from", async () => {
    const { endpoint } = await cluster().start(room);
    const before = heapBytes();

    for (let n = 0; n < 30; n++) {
      const reply = await settled(
        endpoint.room("room:1").call("hold", `the seat number ${n}`.padEnd(900_000)),
      );
      expect(reply.status).toBe("ok");
    }

    expect(heapBytes() - before).toBeLessThan(10_000_000);
  });

  it("a client waits while its presence changes pile up, and loses none", async () => {
    const gate = deferred();
    const people = presence<{ n: number }>({
      fetch: (_topic, presences) => gate.promise.then(() => presences),
    });
    let updates = 0;
    const chat = channel()
      .join((ch) => void people.track(ch, "ada", { n: 0 }))
      .on("type", (ch) => void people.update(ch, "ada", { n: ++updates }));
    const client = await (await cluster().start(chat, { presence: people })).join("room:1");

    for (let n = 0; n < 450; n++) void client.push("type");
    await pass(100);
    expect(updates).toBeLessThan(250);

    gate.resolve();
    await pass(100);
    expect(client.payloads("presence_diff").at(-1)).toMatchObject({
      joins: { ada: { metas: [{ n: 450 }] } },
    });
  });

  it("leaveDelayMs keeps only a key's last meta", async () => {
    const people = presence<{ text: string }>({ leaveDelayMs: 60_000, metaBytesMax: 200_000 });
    const chat = channel()
      .join()
      .on("blink", (ch) => {
        people.track(ch, "elsewhere", "ada", { text: "x".repeat(150_000) });
        people.untrack(ch, "elsewhere", "ada");
        return {};
      });
    const client = await (await cluster().start(chat, { presence: people })).join("room:1");
    const before = heapBytes();

    for (let n = 0; n < 120; n++) await client.ask("blink");

    expect(heapBytes() - before).toBeLessThan(8_000_000);
  });
});
