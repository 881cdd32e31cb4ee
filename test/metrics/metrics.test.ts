import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { closeCodes } from "../../src/channels/protocol/close-codes.js";
import { connectChannels, replyFrame } from "../support/clients/channel-client.js";
import { openWire } from "../support/clients/wire-client.js";
import { ask } from "../support/http.js";
import { type MeasuredEndpoint, sampleOf, startMeasured } from "../support/monitoring/metrics.js";
import { Prng } from "../support/prng.js";
import { seed } from "../support/seed.js";
import { until } from "../support/wait.js";

describe("GET /metrics at the health port", () => {
  let node: MeasuredEndpoint;
  beforeEach(async () => {
    node = await startMeasured();
  });
  afterEach(() => node.endpoint.stop());

  it("counts connections by transport, and attempts by result", async () => {
    const { port } = node;
    await connectChannels(port);
    await ask(port, "/socket/longpoll?vsn=2.0.0");
    await expect(openWire(port, "/socket/websocket?vsn=2.0.0&name=refused")).rejects.toThrow("403");
    const text = await node.metrics();
    const samples = {
      'simurgh_connections{transport="websocket"}': 1,
      'simurgh_connections{transport="longpoll"}': 1,
      'simurgh_connects_total{transport="websocket",result="ok"}': 1,
      'simurgh_connects_total{transport="websocket",result="refused"}': 1,
      'simurgh_connects_total{transport="longpoll",result="ok"}': 1,
    };
    for (const [sample, value] of Object.entries(samples)) expect(sampleOf(text, sample), sample).toBe(value);
  });

  it("counts channels and joins by route", async () => {
    const client = await connectChannels(node.port);
    await client.join("room:a");
    await client.join("room:b");
    for (const topic of ["room:closed", "room:broken", "nowhere"]) {
      await client.send("1", "1", topic, "phx_join", {});
      await client.next();
    }
    await client.send("1", "2", "room:b", "phx_leave", {});
    await client.next();
    await client.next();
    const text = await node.metrics();
    const samples = {
      'simurgh_channels{route="room:*"}': 1,
      'simurgh_joins_total{route="room:*",result="ok"}': 2,
      'simurgh_joins_total{route="room:*",result="refused"}': 1,
      'simurgh_joins_total{route="room:*",result="crashed"}': 1,
      'simurgh_joins_total{route="",result="unmatched"}': 1,
      'simurgh_join_duration_seconds_count{route="room:*"}': 4,
    };
    for (const [sample, value] of Object.entries(samples)) expect(sampleOf(text, sample), sample).toBe(value);
  });

  it("counts topics and channels of each presence", async () => {
    const client = await connectChannels(node.port);
    await client.send("1", "1", "room:a", "phx_join", { name: "ada" });
    await client.next();
    const text = await node.metrics();
    expect(sampleOf(text, 'simurgh_presence_topics{presence="presence"}')).toBe(1);
    expect(sampleOf(text, 'simurgh_presence_channels{presence="presence"}')).toBe(1);
  });

  it("counts messages and their bytes in both directions", async () => {
    const client = await connectChannels(node.port);
    const sent = JSON.stringify([null, "1", "phoenix", "heartbeat", { note: "ä" }]);
    await client.wire.send(sent);
    const received = JSON.stringify(replyFrame(null, "1", "phoenix", "ok"));
    expect(await client.wire.next()).toBe(received);
    const text = await node.metrics();
    expect(sampleOf(text, "simurgh_messages_received_total")).toBe(1);
    expect(sampleOf(text, "simurgh_received_bytes_total")).toBe(Buffer.byteLength(sent));
    expect(sampleOf(text, "simurgh_messages_sent_total")).toBe(1);
    expect(sampleOf(text, "simurgh_sent_bytes_total")).toBe(Buffer.byteLength(received));
  });

  it("counts closes by code and side, and all custom codes of clients as one", async () => {
    const { port, endpoint } = node;
    const codes = [4100, 4101, 4102];
    const { WebSocket } = await import("ws");
    for (const code of codes) {
      const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
      await new Promise((resolve) => socket.once("open", resolve));
      socket.close(code);
    }
    const wire = await openWire(port, "/socket/websocket?vsn=2.0.0&name=ada");
    endpoint.disconnect("user:ada");
    await until(() => wire.closing !== undefined, "the socket is closed");
    const closes = async (by: string, code: string) =>
      sampleOf(await node.metrics(), `simurgh_closes_total{by="${by}",code="${code}"}`);
    await until(async () => (await closes("client", "other")) === codes.length, "all closes are counted");
    expect(await closes("server", String(closeCodes.goingAway))).toBe(1);
  });

  it("counts each call of synchronous and asynchronous handlers", async () => {
    const client = await connectChannels(node.port);
    await client.join("room:a");
    for (let ref = 2; ref < 42; ref++) {
      await client.send("1", String(ref), "room:a", ref % 2 === 0 ? "say" : "wait", {});
    }
    await client.silence().catch(() => {});
    const count = async (event: string) =>
      sampleOf(
        await node.metrics(),
        `simurgh_handler_duration_seconds_count{route="room:*",event="${event}"}`,
      );
    await until(
      async () => (await count("say")) === 20 && (await count("wait")) === 20,
      "all calls are counted",
    );
  });

  it("adds no series for topics, events and params with random names", async () => {
    const client = await connectChannels(node.port, "name=a");
    await client.join("room:a");
    await client.join("open:a");
    const random = new Prng(seed, "names");
    const sendRandomNames = async () => {
      for (let i = 0; i < 50; i++) {
        const name = random.fraction().toString(36);
        await client.send("9", "9", `open:${name}`, "phx_join", { name });
        await client.send("9", "9", `${name}:x`, "phx_join", {});
        await client.send("1", "9", "open:a", name, {});
        await client.send("1", "9", "room:a", name, {});
      }
      await connectChannels(node.port, `name=${random.fraction()}`);
      await connectChannels(node.port, `name=${random.fraction()}`);
    };
    // On a busy machine, any call can count as blocking. Its series stays in the list if it has a random name, such as `0.4fz`.
    const isByChance = (line: string) =>
      line.includes("simurgh_handler_blocking") && !/\{.*0\..*\}/.test(line);
    const seriesOf = (text: string) =>
      text
        .split("\n")
        .filter((line) => !isByChance(line))
        .map((line) => line.replace(/ \S+$/, ""));
    const handled = async (): Promise<number> =>
      sampleOf(await node.metrics(), 'simurgh_joins_total{route="open:*",result="ok"}') ?? 0;
    await sendRandomNames();
    await until(async () => (await handled()) === 51, "the first joins are handled");
    const before = seriesOf(await node.metrics());
    await sendRandomNames();
    await until(async () => (await handled()) === 101, "the second joins are handled");
    expect(seriesOf(await node.metrics())).toEqual(before);
    expect(before.length).toBeLessThan(250);
  });
});
