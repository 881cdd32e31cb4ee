import { afterEach, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { type Client, connect } from "../../src/client.js";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

interface Numbered {
  readonly n: number;
}

const numbered = z.object({ n: z.number() });
/** The ids of the pushes that were handled. */
const handled: (string | undefined)[] = [];

const room = channel<{ new_msg: Numbered; typing: Numbered }>()
  .history("new_msg")
  .join(z.object({ name: z.string().optional() }).strict(), (_ch, params) => params)
  .on("say", numbered, (ch, payload) => {
    handled.push(ch.pushId);
    ch.broadcast("new_msg", payload);
    return payload;
  })
  .on("to_others", numbered, (ch, payload) => ch.broadcastFrom("new_msg", payload))
  .on("typing", numbered, (ch) => void handled.push(ch.pushId))
  .on("later", numbered, (ch, payload) => {
    const ref = ch.socketRef();
    setTimeout(() => ref?.reply(payload));
  })
  .on("fail", () => {
    throw new Error("on purpose");
  });
const plain = channel<{ said: Numbered }>().join(z.object({ since: z.number() }), (_ch, params) => params);
const app = socket().channel("room:*", room).channel("plain", plain);
type App = typeof app;

/** A WebSocket that can lose messages and be disconnected. */
class LossySocket extends WebSocket {
  static readonly open = new Set<LossySocket>();
  /** Messages that match are lost. */
  static lost: RegExp | undefined;

  constructor(url: string, protocols?: string[]) {
    super(url, protocols);
    LossySocket.open.add(this);
    this.on("close", () => LossySocket.open.delete(this));
  }

  override emit(event: string | symbol, ...values: unknown[]): boolean {
    return (event === "message" && LossySocket.lost?.test(String(values[0]))) || super.emit(event, ...values);
  }

  /** Closes all connections. Messages that have not arrived yet are lost. */
  static disconnectAll(): void {
    LossySocket.lost = undefined;
    for (const open of LossySocket.open) open.terminate();
  }
}

describe("the typed client in a topic with history", () => {
  const start = useEndpoints();
  const clients: Client<App>[] = [];
  afterEach(() => {
    LossySocket.lost = undefined;
    handled.length = 0;
    for (const client of clients.splice(0)) client.disconnect();
  });

  function open(port: number): Client<App> {
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, { transport: LossySocket });
    clients.push(client);
    return client;
  }

  /** Joins a topic, and records the numbers that it receives. */
  async function joinRoom(port: number, since = "") {
    const joined = open(port).channel("room:1");
    const received: number[] = [];
    const recovered: boolean[] = [];
    joined.on("new_msg", ({ n }) => received.push(n));
    joined.on("history", (event) => recovered.push(event.recovered));
    await joined.join({ since });
    await until(() => recovered.length === 1, "the event history");
    return { joined, received, recovered };
  }

  const serve = (limits = {}) => start({ sockets: { "/socket": app }, history: limits });

  it("receives missed messages after each reconnect, once and in order", async () => {
    const { port, endpoint } = await serve();
    const { received, recovered } = await joinRoom(port);
    for (const n of [1, 2, 3]) {
      endpoint.broadcast("room:1", "new_msg", { n });
      LossySocket.disconnectAll();
      endpoint.broadcast("room:1", "new_msg", { n: n * 10 });
      await until(() => recovered.length === n + 1, "the next join");
    }
    await until(() => received.length === 6, "all messages");
    expect(received).toEqual([1, 10, 2, 20, 3, 30]);
    expect(recovered).toEqual([true, true, true, true]);
  });

  it("receives the latest messages only at its first join", async () => {
    const { port, endpoint } = await serve();
    await joinRoom(port);
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    const { received, recovered } = await joinRoom(port, "-2");
    await until(() => received.length === 2, "the latest messages");
    LossySocket.disconnectAll();
    endpoint.broadcast("room:1", "new_msg", { n: 4 });
    await until(() => recovered.length === 2 && received.length > 2, "the next message");
    expect(received).toEqual([2, 3, 4]);
  });

  it("gets `recovered: false` if missed messages are no longer kept, then the rest", async () => {
    const { port, endpoint } = await serve({ messages: 1 });
    const { received, recovered } = await joinRoom(port);
    LossySocket.disconnectAll();
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    await until(() => received.length > 0, "the latest message");
    expect([recovered, received]).toEqual([[true, false], [3]]);
  });

  it("gets `recovered: false` if the connection is lost before the first position arrives", async () => {
    const { port, endpoint } = await serve();
    const client = open(port);
    const joined = client.channel("room:1");
    const recovered: boolean[] = [];
    joined.on("history", (event) => recovered.push(event.recovered));
    LossySocket.lost = /"phx_history"/;
    await joined.join({ since: "" });
    endpoint.broadcast("room:1", "new_msg", { n: 1 });
    LossySocket.disconnectAll();
    await until(() => recovered.length === 1, "the next join");
    // A later part of the page has missed nothing.
    const later = client.channel("room:1");
    later.on("history", (event) => recovered.push(event.recovered));
    await later.join({ since: "-1" });
    await until(() => recovered.length === 2, "the event history of the later part");
    expect(recovered).toEqual([false, true]);
  });

  it("repeats pushes without a reply before new pushes, and each is broadcast once", async () => {
    const { port } = await serve();
    const { received } = await joinRoom(port);
    const { joined } = await joinRoom(port);
    LossySocket.lost = /./;
    const replies = [1, 2, 3].map((n) => joined.push("say", { n }));
    await until(() => handled.length === 3, "the server has handled the pushes");
    joined.onStatus(() => {
      if (joined.status === "errored") replies.push(joined.push("say", { n: 4 }));
      if (joined.status === "joined") replies.push(joined.push("say", { n: 5 }));
    });
    LossySocket.disconnectAll();
    await until(() => replies.length === 5, "the next join");
    expect(await Promise.all(replies)).toEqual([1, 2, 3, 4, 5].map((n) => ({ n })));
    await until(() => received.length >= 5, "the messages");
    expect(received).toEqual([1, 2, 3, 4, 5]);
    expect(handled.slice(3, 6)).toEqual(handled.slice(0, 3));
  });

  it("does not repeat a handled push, even if the application sent no reply", async () => {
    const { port } = await serve();
    const { joined, recovered } = await joinRoom(port);
    joined.push("typing", { n: 1 });
    expect(await joined.push("later", { n: 2 })).toEqual({ n: 2 });
    LossySocket.disconnectAll();
    await until(() => recovered.length === 2, "the next join");
    await joined.push("say", { n: 3 });
    expect(handled).toHaveLength(2);
  });

  it("does not repeat a push that failed", async () => {
    const { port } = await serve();
    const { joined, recovered } = await joinRoom(port);
    // A handler that only throws has no reply in its type.
    const failed: Promise<unknown> = Promise.resolve(joined.push("fail"));
    await expect(failed).rejects.toMatchObject({ reason: "channel crashed" });
    await until(() => recovered.length === 2, "the next join");
    expect(await joined.push("say", { n: 1 })).toEqual({ n: 1 });
  });

  it("does not receive its own broadcastFrom message after a reconnect", async () => {
    const { port } = await serve();
    const other = await joinRoom(port);
    const { joined, received, recovered } = await joinRoom(port);
    LossySocket.lost = /./;
    joined.push("to_others", { n: 1 });
    LossySocket.disconnectAll();
    await until(() => recovered.length === 2 && other.received.length === 1, "the message");
    await joined.push("say", { n: 2 });
    expect(received).toEqual([2]);
  });

  it("rejects pushes without a reply when it leaves the topic", async () => {
    const { port } = await serve();
    const { joined } = await joinRoom(port);
    LossySocket.lost = /./;
    const reply = joined.push("say", { n: 1 });
    joined.leave();
    LossySocket.lost = undefined;
    await expect(reply).rejects.toMatchObject({ status: "closed" });
  });

  it("does not change the join param `since` of topics without history", async () => {
    const { port } = await serve();
    expect(await open(port).channel("plain").join({ since: 5 })).toEqual({ since: 5 });
  });
});
