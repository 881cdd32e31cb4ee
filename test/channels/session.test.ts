import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { reply } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { heads, startNode, turn } from "../support/channels/node.js";

const users = socket();
const room = channel<AnyEvents>()
  .join((ch, params) => (ch.topic === "room:echo" ? reply("ok", params) : {}))
  .on("ping", (_ch, payload) => payload)
  .on("pushBytes", (ch) => ch.push("bytes", Uint8Array.of(1)))
  .on("replyBytes", () => Uint8Array.of(1));
const routes = users.channel("room:*", room);

const nested = (depth: number): string => "[".repeat(depth) + "]".repeat(depth);

describe("an invalid message", () => {
  it.each([
    ["a topic", `["1","2",${nested(200_000)},"ping",{}]`],
    ["the ref of a heartbeat", `[null,${nested(200_000)},"phoenix","heartbeat",{}]`],
    ["the ref of a join", `["1",${nested(200_000)},"room:2","phx_join",{}]`],
    ["the join_ref of a join", `[${nested(200_000)},"2","room:2","phx_join",{}]`],
    ["the ref of an event", `["1",${nested(200_000)},"room:1","ping",{}]`],
    ["the name of an event", `["1","2","room:1",${nested(200_000)},{}]`],
    ["a payload", `["1","2","room:1","ping",${nested(200_000)}]`],
  ])("nested too deeply in %s closes only its own connection, with 1011", async (_where, text) => {
    const node = await startNode(routes);
    const [bad, other] = [await node.connect(), await node.connect()];
    await other.join("room:1");
    bad.send(text);
    await turn();
    expect(bad.sink.closing?.code).toBe(1011);
    expect(node.core.counters).toMatchObject({ protocol_faults_total: 1, connections: 1, channels: 1 });
    other.send(["1", "2", "room:1", "ping", {}]);
    expect(heads(await other.received())).toEqual(["1 2 room:1 phx_reply ok"]);
  });

  it("ends the handling of all later messages", async () => {
    const node = await startNode(routes);
    const client = await node.connect();
    await client.join("room:1");
    client.send("{");
    client.send(["1", "2", "room:1", "ping", {}]);
    client.send("{");
    expect(await client.received()).toEqual([]);
    expect(node.core.counters).toMatchObject({ protocol_faults_total: 1, messages_in_total: 2 });
  });
});

describe("a join", () => {
  it("is refused with a reason if its topic or join_ref is too long", async () => {
    const node = await startNode(routes, { limits: { nameLengthMax: 20 } });
    const client = await node.connect();
    const long = `room:${"x".repeat(16)}`;
    client.send(["1", "1", long, "phx_join", {}]);
    client.send(["r".repeat(21), "2", "room:2", "phx_join", {}]);
    client.send(["r".repeat(20), "4", `room:${"x".repeat(15)}`, "phx_join", {}]);
    const responses = (await client.received()).map((message) => {
      const { status, response } = (message as [0, 0, 0, 0, { status: string; response: object }])[4];
      return [status, response];
    });
    expect(responses).toEqual([
      ["error", { reason: "topic too long" }],
      ["error", { reason: "join_ref too long" }],
      ["ok", {}],
    ]);
  });

  it.each([[42], [null], [{ toString: 1 }]])("is refused if its topic is no text: %j", async (topic) => {
    const client = await (await startNode(users.channel("*", room))).connect();
    await client.join("room:1");
    client.send(["2", "2", topic, "phx_join", {}]);
    client.send(["1", "3", "room:1", "phx_leave", {}]);
    expect((await client.received()).slice(0, 2)).toEqual([
      [null, "2", topic, "phx_reply", { status: "error", response: { reason: "unmatched topic" } }],
      ["1", "3", "room:1", "phx_reply", { status: "ok", response: {} }],
    ]);
  });

  it("is refused if its topic contains half of a surrogate pair", async () => {
    const node = await startNode(routes);
    const client = await node.connect();
    client.send('["1","1","room:\\ud800","phx_join",{}]');
    client.send('["2","2","room:\\ud83d\\ude00","phx_join",{}]');
    expect(heads(await client.received())).toEqual([
      "null 1 room:\ufffd phx_reply error",
      "2 2 room:\u{1f600} phx_reply ok",
    ]);
  });

  it("is refused above channelsMax, except for a topic that is already joined", async () => {
    const node = await startNode(routes, { limits: { channelsMax: 2 } });
    const client = await node.connect();
    for (const n of ["1", "2", "3"]) client.send([n, n, `room:${n}`, "phx_join", {}]);
    client.send(["7", "7", "unknown:1", "phx_join", {}]);
    client.send(["4", "4", "room:1", "phx_join", {}]);
    client.send(["2", "5", "room:2", "phx_leave", {}]);
    client.send(["6", "6", "room:3", "phx_join", {}]);
    expect(heads(await client.received())).toEqual([
      "1 1 room:1 phx_reply ok",
      "2 2 room:2 phx_reply ok",
      "3 3 room:3 phx_reply error",
      "null 7 unknown:1 phx_reply error",
      "4 4 room:1 phx_reply ok",
      "1 1 room:1 phx_close",
      "2 5 room:2 phx_reply ok",
      "2 2 room:2 phx_close",
      "6 6 room:3 phx_reply ok",
    ]);
    expect(node.core.counters.channels).toBe(2);
  });
});

describe("a slow client", () => {
  it("is closed with 1013 if it reads nothing for 30 s, and other clients receive all messages", async () => {
    const node = await startNode(routes);
    const [slow, quick] = [await node.connect(), await node.connect()];
    for (const client of [slow, quick]) await client.join("room:1");
    slow.sink.full = true;
    for (let i = 0; i < 45; i++) {
      node.core.pubsub.broadcast("room:1", `e${i}`, { fill: "x".repeat(1_000) });
      // Both clients continue to send heartbeats.
      for (const { sink } of [slow, quick]) sink.bytesReceived += 10;
      expect(slow.sink.closing, `after ${i} s`).toEqual(
        i < 30 ? undefined : slow.sink.closing && { code: 1013, reason: "too slow" },
      );
      await node.clock.advance(1_000, turn);
    }
    expect(slow.sink.closing).toEqual({ code: 1013, reason: "too slow" });
    expect(heads(quick.sink.messages)).toEqual(
      Array.from({ length: 45 }, (_, i) => `null null room:1 e${i}`),
    );
    expect(node.core.counters).toMatchObject({ connections: 1, channels: 1 });
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ "websocket.timeoutMs": 1 });
    expect(node.logger.at("warn")).toEqual(["limit exceeded"]);
  });

  it("is not closed if it reads a few bytes at a time", async () => {
    const node = await startNode(routes);
    const client = await node.connect();
    await client.join("room:1");
    client.sink.full = true;
    node.core.pubsub.broadcast("room:1", "big", { fill: "x".repeat(10_000_000) });
    await turn();
    for (let i = 0; i < 20; i++) {
      client.sink.queuedBytes -= 100;
      client.sink.bytesReceived += 10;
      await node.clock.advance(15_000, turn);
    }
    expect(client.sink.closing).toBeUndefined();
  });

  it("can be closed during a broadcast, and other clients receive the broadcasts of terminate in order", async () => {
    const left: string[] = [];
    const noisy = channel<AnyEvents>()
      .join(() => {})
      .terminate((ch) => ch.broadcast("left", {}));
    const guards = { limits: { bufferedBytesMax: 1_000 }, admission: undefined, trustedProxies: undefined };
    const node = await startNode(users.channel("room:*", noisy), { guards });
    const slow = [await node.connect(), await node.connect()];
    const quick = await node.connect();
    for (const client of [...slow, quick]) await client.join("room:1");
    for (const { sink } of slow) sink.full = true;
    node.core.subscribe("room:1", ({ event }) => void left.push(event));
    for (let i = 0; i < 5; i++) {
      node.core.pubsub.broadcast("room:1", `e${i}`, { fill: "x".repeat(300) });
      await turn();
    }
    await turn();
    expect(slow.map(({ sink }) => sink.closing?.code)).toEqual([1013, 1013]);
    const events = heads(quick.sink.messages).map((head) => head.split(" ")[3]);
    expect(events).toEqual(left);
    expect(events.filter((event) => event !== "left")).toEqual(["e0", "e1", "e2", "e3", "e4"]);
    expect(events.filter((event) => event === "left")).toHaveLength(2);
  });
});

describe("log lines that a client can cause", () => {
  it("are limited to one for 1,000 events without a handler", async () => {
    const node = await startNode(routes);
    const client = await node.connect();
    await client.join("room:1");
    for (let i = 0; i < 1_000; i++) client.send(["1", "x", "room:1", `unknown ${i}`, {}]);
    await turn();
    expect(node.logger.lines).toEqual([
      {
        level: "warn",
        message: "event without handler",
        fields: {
          path: "/socket",
          topic: "room:1",
          event: "unknown 0",
          fix: "add .on(…) or .onOther(…) to the channel",
        },
      },
    ]);
  });

  it("are limited to one for 300 protocol faults", async () => {
    const node = await startNode(routes);
    for (let i = 0; i < 300; i++) {
      const client = await node.connect();
      if (i % 2 === 0) client.send("no JSON");
      else client.session.onBinary(Uint8Array.of(i % 251, 1));
    }
    expect(node.core.counters.protocol_faults_total).toBe(300);
    expect(node.logger.at("warn")).toEqual(["protocol fault"]);
  });
});

describe("a client with V1", () => {
  it("can send its JSON in a binary frame", async () => {
    const client = await (await startNode(routes)).connect({ target: "/socket/websocket" });
    const join = { topic: "room:1", event: "phx_join", payload: {}, ref: "1" };
    client.session.onBinary(Buffer.from(JSON.stringify(join)));
    expect(await client.received()).toMatchObject([
      { event: "phx_reply", payload: { status: "ok" }, ref: "1" },
    ]);
  });
});

describe("half of a surrogate pair", () => {
  const broken = "hi \\ud83e";
  const whole = "hi \ufffd";
  const names = channel<AnyEvents>()
    .join(() => {})
    .on("echo", (_ch, payload) => payload)
    .on("say", (ch, payload) => ch.broadcast("said", { payload }))
    .on("name", (ch, payload) => ch.push(String(payload), {}));

  it("is replaced in all parts of a message, because many clients cannot decode it", async () => {
    const node = await startNode(users.channel("room:*", names));
    const client = await node.connect();
    await client.join("room:1");
    const sent = (ref: string, topic: string, event: string) =>
      client.send(`["1","${ref}","${topic}","${event}","${broken}"]`);
    sent("2", "room:1", "echo");
    sent("3", "room:1", "say");
    sent("4", "room:1", "name");
    sent(broken, broken, "echo");
    expect(await client.received()).toEqual([
      ["1", "2", "room:1", "phx_reply", { status: "ok", response: whole }],
      [null, null, "room:1", "said", { payload: whole }],
      ["1", null, "room:1", whole, {}],
      [null, whole, whole, "phx_reply", { status: "error", response: { reason: "unmatched topic" } }],
    ]);
  });

  it("is distinguished from complete pairs and from escaped backslashes", async () => {
    const client = await (await startNode(users.channel("room:*", names))).connect();
    await client.join("room:1");
    const texts = ["\ud83e\udd14", "\\ud83e", "\\\\ud83e", "\ud83e\udd14\\ud83e\\udd14"];
    client.send(["1", "2", "room:1", "echo", [...texts, "\udd14\ud83e", "\\\ud83e"]]);
    const response = [...texts, "\ufffd\ufffd", "\\\ufffd"];
    expect(await client.received()).toEqual([["1", "2", "room:1", "phx_reply", { status: "ok", response }]]);
  });
});

describe("binary payloads with V1", () => {
  it("are not delivered by broadcasts, and crash a channel that pushes them", async () => {
    const node = await startNode(routes);
    const v1 = await node.connect({ target: "/socket/websocket" });
    const v2 = await node.connect();
    v1.send({ topic: "room:1", event: "phx_join", payload: {}, ref: "1" });
    await v2.join("room:1");
    await v1.received();
    node.core.pubsub.broadcast("room:1", "bytes", Uint8Array.of(1));
    node.core.pubsub.broadcast("room:1", "text", {});
    expect(await v1.received()).toMatchObject([{ event: "text", ref: null }]);
    await turn();
    expect(v2.sink.frames.map((frame) => typeof frame)).toEqual(["object", "string"]);
    expect(node.core.counters.undeliverable_total).toBe(1);
    for (const event of ["pushBytes", "replyBytes"]) {
      v1.send({ topic: "room:2", event: "phx_join", payload: {}, ref: "2" });
      v1.send({ topic: "room:2", event, payload: {}, ref: "3" });
      expect((await v1.received()).at(-1)).toMatchObject({ event: "phx_error" });
    }
  });

  it("close the connection of a client that sends them", async () => {
    const node = await startNode(routes);
    const v1 = await node.connect({ target: "/socket/websocket" });
    v1.session.onBinary(Uint8Array.of(0, 0, 0, 0, 0));
    expect(v1.sink.closing?.code).toBe(1011);
  });
});
