import { type RealtimeChannel, RealtimeClient } from "@supabase/realtime-js";
import { channel, createEndpoint, type Endpoint, socket } from "simurgh";
import { afterEach, describe, expect, test } from "vitest";
import { WebSocket } from "ws";
import { createConformanceServer } from "../../../examples/conformance/src/server.js";
import { silentLogger } from "../../../src/system/logger.js";
import { until } from "../../support/wait.js";

describe("the client of Supabase", () => {
  const clients: RealtimeClient[] = [];
  const endpoints: Endpoint[] = [];
  afterEach(async () => {
    for (const client of clients.splice(0)) await client.disconnect();
    for (const endpoint of endpoints.splice(0)) await endpoint.stop();
  });

  async function serve(port = 0) {
    const endpoint = createConformanceServer({ logger: silentLogger });
    endpoints.push(endpoint);
    return { endpoint, ...(await endpoint.listen({ port, host: "127.0.0.1" })) };
  }

  function connect(port: number, options: ConstructorParameters<typeof RealtimeClient>[1] = { params: {} }) {
    const client = new RealtimeClient(`ws://127.0.0.1:${port}/socket`, {
      transport: WebSocket as never,
      reconnectAfterMs: (tries: number) => 50 * tries,
      ...options,
      params: { apikey: "any", ...options.params },
    });
    clients.push(client);
    return client;
  }

  /** Subscribes. Returns the states of the channel and the received broadcasts. */
  async function subscribe(client: RealtimeClient, config = {}) {
    const states: string[] = [];
    const received: unknown[] = [];
    const channel: RealtimeChannel = client.channel("lobby", { config: { broadcast: config } });
    channel.on("broadcast", { event: "cursor" }, (message) => void received.push(message));
    channel.subscribe((state) => void states.push(state));
    await until(() => states.at(-1) === "SUBSCRIBED", "the channel is subscribed");
    return { channel, states, received };
  }

  const message = { type: "broadcast", event: "cursor", payload: { x: 1, y: 2 } } as const;

  const versions = ["1.0.0", "2.0.0"];
  test.each(versions.flatMap((vsn) => versions.map((other) => [vsn, other])))(
    "receives with vsn %s what another client sends with vsn %s",
    async (vsn, other) => {
      const { port } = await serve();
      const { received } = await subscribe(connect(port, { vsn, params: {} }));
      const sender = await subscribe(connect(port, { vsn: other, params: {} }), { ack: true, self: true });
      expect(await sender.channel.send(message)).toBe("ok");
      await until(
        () => received.length === 1 && sender.received.length === 1,
        "both clients have received the broadcast",
      );
      expect(received).toEqual([message]);
      expect(sender.received).toEqual([message]);
    },
  );

  test("sends and receives binary payloads, except with vsn 1.0.0", async () => {
    const { port, endpoint } = await serve();
    const { received } = await subscribe(connect(port));
    await subscribe(connect(port, { vsn: "1.0.0", params: {} }));
    const sender = await subscribe(connect(port), { ack: true });
    const payload = new Uint8Array([1, 2, 255]).buffer;
    expect(await sender.channel.send({ type: "broadcast", event: "cursor", payload } as never)).toBe("ok");
    await until(() => received.length === 1, "the broadcast is received");
    expect(received).toEqual([{ type: "broadcast", event: "cursor", payload }]);
    expect(endpoint.stats().undeliverable_total).toBe(1);
  });

  test("receives the metadata of binary payloads that the server pushes", async () => {
    const payload = {
      type: "broadcast",
      event: "cursor",
      payload: new Uint8Array([1]),
      meta: { replayed: true },
    };
    const large = { ...payload, meta: { text: "a".repeat(255) } };
    const realtime = channel<{ broadcast: object }>().join((ch) =>
      ch.afterJoin(() => {
        ch.push("broadcast", payload);
        ch.push("broadcast", large);
      }),
    );
    const sockets = { "/socket": socket().channel("realtime:*", realtime) };
    const endpoint = createEndpoint({ sockets, logger: silentLogger });
    endpoints.push(endpoint);
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const { received } = await subscribe(connect(port));
    await until(() => received.length === 2, "both broadcasts");
    expect(received).toMatchObject([{ meta: { replayed: true } }, {}]);
  });

  test("receives replies to its heartbeats", async () => {
    const { port } = await serve();
    const heartbeats: string[] = [];
    const client = connect(port, {
      heartbeatIntervalMs: 500,
      heartbeatCallback: (status) => void heartbeats.push(status),
      params: {},
    });
    await subscribe(client);
    await until(
      () => heartbeats.filter((status) => status === "ok").length >= 2,
      "two replies to heartbeats",
    );
  });

  test("shows and hides its presence", async () => {
    const { port } = await serve();
    const { channel } = await subscribe(connect(port));
    const present = () => Object.keys(channel.presenceState()).length;
    expect(await channel.track({ mood: "good" })).toBe("ok");
    await until(() => present() === 1, "the presence is shown");
    expect(await channel.untrack()).toBe("ok");
    await until(() => present() === 0, "the presence is hidden");
  });

  test("leaves a channel", async () => {
    const { port, endpoint } = await serve();
    const { channel, states } = await subscribe(connect(port));
    expect(await channel.unsubscribe()).toBe("ok");
    expect(states.at(-1)).toBe("CLOSED");
    await until(() => endpoint.stats().channels === 0, "the server has closed the channel");
  });

  test("reconnects and joins again after a restart of the server", async () => {
    const { port, endpoint } = await serve();
    const { received, states } = await subscribe(connect(port));
    await endpoint.stop();
    await until(() => states.at(-1) !== "SUBSCRIBED", "the client has noticed the disconnect");
    const again = await serve(port);
    await until(() => again.endpoint.stats().channels === 1, "the client has joined again", 30_000);
    again.endpoint.broadcast("realtime:lobby", "broadcast", message);
    await until(() => received.length === 1, "the broadcast is received");
  });
});
