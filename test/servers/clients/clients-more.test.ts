import { describe, expect, test } from "vitest";
import { WebSocket } from "ws";
import { useClients } from "../../support/clients/clients-room.js";
import {
  collect,
  connectWithFallback,
  joinTopic,
  outcome,
  phoenixVariants,
} from "../../support/clients/phoenix-clients.js";
import { until } from "../../support/wait.js";

const sendsBinary = phoenixVariants.filter(({ binary }) => binary !== "not at all");
const receivesBinary = phoenixVariants.filter(({ binary }) => binary === "both ways");

describe.each(sendsBinary)("$name", ({ connect: open }) => {
  const { serve, connect } = useClients(open);

  test("sends binary payloads", async () => {
    const { port } = await serve();
    const channel = await joinTopic(connect(port), "room:1");
    const bytes = new Uint8Array(1000).fill(7).buffer;
    expect(await outcome(channel.push("measure", bytes))).toEqual(["ok", { bytes: 1000 }]);
  });
});

describe.each(receivesBinary)("$name", ({ connect: open }) => {
  const { serve, connect } = useClients(open);

  test("receives binary replies and broadcasts", async () => {
    const { port } = await serve();
    const channel = await joinTopic(connect(port), "room:1");
    const [status, response] = await outcome(channel.push("reverse", new Uint8Array([1, 2, 3]).buffer));
    // The client passes binary payloads as ArrayBuffer.
    expect([status, [...new Uint8Array(response as ArrayBuffer)]]).toEqual(["ok", [3, 2, 1]]);
    const received = collect(channel, "bytes");
    channel.push("bytes", {});
    await until(() => received.length === 1, "the broadcast is received");
    expect([...new Uint8Array(received[0] as ArrayBuffer)]).toEqual([1, 2, 3]);
  });
});

/** Simulates `sessionStorage` of a browser. */
class Storage {
  readonly items = new Map<string, string>();
  getItem(key: string): string | null {
    return this.items.get(key) ?? null;
  }
  setItem(key: string, value: string): void {
    this.items.set(key, value);
  }
}

/** Simulates a proxy that refuses upgrades. */
class RefusedWebSocket extends WebSocket {
  constructor(url: string, protocols?: string | string[]) {
    super(url.replace("/socket/websocket", "/no/such/path"), protocols);
  }
}

/** Simulates a proxy that does not answer upgrades. */
class SilentWebSocket {
  readyState = 0;
  close(): void {
    this.readyState = 3;
  }
}

describe("phoenix newest with a fallback to long poll", () => {
  // The tests create the clients, because each needs another transport.
  const { serve, keep } = useClients(connectWithFallback as never);

  test.each([
    ["are refused", RefusedWebSocket, 60_000],
    ["get no response", SilentWebSocket, 50],
  ])("uses long poll if WebSockets %s, also for later connections", async (_how, primary, afterMs) => {
    const { port, endpoint } = await serve();
    const storage = new Storage();
    const client = keep(connectWithFallback(port, primary, storage, afterMs));
    const channel = await joinTopic(client, "room:1");
    expect(await outcome(channel.push("ping", { x: 1 }))).toEqual(["ok", { x: 1 }]);
    expect([...storage.items]).toEqual([["phx:fallback:LongPoll", "true"]]);
    expect(endpoint.stats().connects_total).toBe(1);
    // This WebSocket would work, but the client has stored the fallback.
    const later = keep(connectWithFallback(port, WebSocket, storage, 60_000));
    const welcome = await outcome(later.channel("room:1").join());
    expect(welcome).toMatchObject(["ok", { transport: "longpoll" }]);
  });

  test("uses WebSocket if it works", async () => {
    const { port } = await serve();
    const storage = new Storage();
    const client = keep(connectWithFallback(port, WebSocket, storage, 5_000));
    const welcome = await outcome(client.channel("room:1").join());
    expect(welcome).toMatchObject(["ok", { transport: "websocket" }]);
    expect(storage.items.size).toBe(0);
  });
});
