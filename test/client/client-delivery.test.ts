import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { type ConnectOptions, connect, presenceList } from "../../src/client.js";
import { channel, presence, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

interface Sent {
  said: { n: number };
  typing: { n: number };
  history: { items: number[] };
  größe: Uint8Array;
}

const people = presence();
const numbered = z.object({ n: z.number() });
const room = channel<Sent, { user: string }>()
  .history("said")
  .join((ch) => {
    ch.afterJoin(() => {
      people.track(ch, ch.assigns.user, {});
      people.pushState(ch);
    });
    return { user: ch.assigns.user };
  })
  .on("say", numbered, (ch, payload) => ch.broadcast("said", payload))
  .on("typing", numbered, (ch, payload) => ch.broadcast("typing", payload))
  .on("history", (ch) => ch.push("history", { items: [1] }))
  .on("bytes", (ch) => ch.push("größe", Uint8Array.of(1, 2)));
const app = socket({ connect: ({ authToken }) => ({ user: authToken ?? "" }) })
  .channel("room:*", room)
  .channel(
    "keeping",
    channel<Sent>()
      .history("history")
      .join(() => {})
      .on("history", (ch) => ch.broadcast("history", { items: [1] })),
  )
  .channel(
    "intercepting",
    room.intercept("history", (ch, payload) => ch.push("history", payload)),
  );

class Blocked {
  constructor() {
    throw new Error("WebSockets are blocked");
  }
}
const longPolling = { transport: Blocked, longPollFallbackMs: 1_000 };

/** A WebSocket class, with a network that the test can break. */
function breakable() {
  const network = { isUp: true, losesAnswers: false, cut: () => {} };
  class Breakable extends WebSocket {
    constructor(url: string, protocols?: string[]) {
      if (!network.isUp) throw new Error("offline");
      super(url, protocols);
      network.losesAnswers = false;
      network.cut = () => this.terminate();
    }

    override emit(event: string | symbol, ...values: unknown[]): boolean {
      return (event === "message" && network.losesAnswers) || super.emit(event, ...values);
    }
  }
  return { network, transport: Breakable };
}

const start = useEndpoints();
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

async function serve() {
  const mount = { socket: app, longpoll: true };
  const options = { sockets: { "/socket": mount }, presence: people, secretKeyBase: "a".repeat(64) };
  const { port, endpoint } = await start(options);
  const url = `ws://127.0.0.1:${port}/socket`;

  async function enter(user: string, more: ConnectOptions = {}, params = {}) {
    const client = connect<typeof app>(url, { transport: WebSocket, token: () => user, ...more });
    onTestFinished(client.disconnect);
    const lobby = client.channel("room:lobby");
    const heard: string[] = [];
    for (const event of ["said", "typing"] as const) lobby.on(event, ({ n }) => heard.push(`${event} ${n}`));
    await lobby.join(params);
    return { client, lobby, heard };
  }
  return { url, endpoint, enter };
}

describe("an event that is not kept, in a topic with history", () => {
  it("is broadcast once if the connection ends before its reply", async () => {
    const { enter } = await serve();
    const { network, transport } = breakable();
    const [ada, omar] = await Promise.all([enter("ada", { transport }), enter("omar")]);
    await ada.lobby.push("say", { n: 0 });

    network.losesAnswers = true;
    const typed = ada.lobby.push("typing", { n: 1 });
    await until(() => omar.heard.length === 2, "the event has arrived");
    network.cut();
    await expect(typed).rejects.toThrow("possibly handled");

    await ada.lobby.push("say", { n: 2 });
    await until(() => omar.heard.includes("said 2"), "the next message");
    expect(omar.heard).toEqual(["said 0", "typing 1", "said 2"]);
  });

  it.each([2_000, 30_000])("is broadcast after an outage of %i ms", async (outageMs) => {
    const { enter } = await serve();
    const { network, transport } = breakable();
    const [ada, omar] = await Promise.all([enter("ada", { transport }), enter("omar")]);
    await ada.lobby.push("say", { n: 0 });

    network.isUp = false;
    network.cut();
    await until(() => ada.lobby.status === "errored", "the outage");
    vi.useFakeTimers({ toFake: ["Date"] });
    const replies = [ada.lobby.push("typing", { n: 1 }), ada.lobby.push("say", { n: 2 })];
    vi.setSystemTime(Date.now() + outageMs);
    network.isUp = true;

    await Promise.all(replies);
    await until(() => omar.heard.includes("said 2"), "the kept message");
    expect(omar.heard).toEqual(["said 0", "typing 1", "said 2"]);
  });
});

describe("a client with long polling", () => {
  it("leaves the presence list at `disconnect`", async () => {
    const { enter } = await serve();
    const [ada, omar] = await Promise.all([enter("ada", longPolling), enter("omar")]);
    const present = presenceList(omar.lobby);
    await until(() => present.count === 2, "both are present");

    const last = ada.lobby.push("say", { n: 1 });
    ada.client.disconnect();
    await expect(last).rejects.toMatchObject({ status: "closed" });
    // The server ends a silent session after 15 seconds.
    await until(
      () => present.count === 1 && omar.heard.length === 1,
      "she has left, after her last message",
      10_000,
    );
  });

  it("is never listed twice after a lost connection", async () => {
    const { enter } = await serve();
    const realFetch = fetch;
    let outage = new AbortController();
    vi.stubGlobal("fetch", (url: string, init: RequestInit & { signal: AbortSignal }) =>
      realFetch(url, { ...init, signal: AbortSignal.any([init.signal, outage.signal]) }),
    );
    const [ada, omar] = await Promise.all([enter("ada", longPolling), enter("omar")]);
    const present = presenceList(omar.lobby);
    const metasOfAda = () => present.entries.find(({ key }) => key === "ada")?.metas.length ?? 0;
    await until(() => metasOfAda() === 1, "she is present");
    const counts: number[] = [];
    present.onChange(() => counts.push(metasOfAda()));

    outage.abort();
    await until(() => ada.lobby.status === "errored", "the outage");
    outage = new AbortController();
    await ada.lobby.push("say", { n: 1 });
    await until(() => omar.heard.length === 1, "she is back");
    expect(Math.max(...counts)).toBe(1);
    expect(metasOfAda()).toBe(1);
  });
});

describe("an application's own event `history`", () => {
  it("gets no notice if the page listens with `onHistory`", async () => {
    const { client } = await (await serve()).enter("ada");
    const other = client.channel("room:other");
    const [notices, events]: [unknown[], unknown[]] = [[], []];
    other.onHistory((notice) => notices.push(notice));
    other.on("history", (event) => events.push(event));

    await other.join({ since: "-5" });
    await other.push("history");
    expect(notices).toEqual([{ recovered: true, count: 0 }]);
    expect(events).toEqual([{ items: [1] }]);
  });

  it.each(["keeping", "intercepting"] as const)(
    "gets no notice at all from a channel that is %s it",
    async (topic) => {
      const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
      const { client } = await (await serve()).enter("ada");
      const other = client.channel(topic);
      const events: unknown[] = [];
      other.on("history", (event) => events.push(event));

      await other.join({ since: "-5" });
      await other.push("history");
      expect(events).toEqual([{ items: [1] }]);
      expect(warn.mock.calls).toEqual([[expect.stringContaining("channel.onHistory()")]]);
    },
  );

  it("gets no notice at a handle that joins after it has arrived", async () => {
    vi.spyOn(console, "warn").mockImplementation(() => {});
    const { client, lobby } = await (await serve()).enter("ada");
    await lobby.push("history");
    const later = client.channel("room:lobby");
    const events: unknown[] = [];
    later.on("history", (event) => events.push(event));

    await later.join({ since: "" });
    await later.push("history");
    expect(events).toEqual([{ items: [1] }]);
  });

  it("gets no more notices once it has arrived, and the console names `onHistory`", async () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    const { network, transport } = breakable();
    const { lobby } = await (await serve()).enter("ada", { transport }, { since: "" });
    await lobby.push("say", { n: 1 });
    const events: unknown[] = [];
    lobby.on("history", (event) => events.push(event));

    await lobby.push("history");
    network.cut();
    await lobby.push("say", { n: 2 });
    expect(events).toEqual([{ items: [1] }]);
    expect(warn.mock.calls).toEqual([[expect.stringContaining("channel.onHistory()")]]);
  });
});

describe("the client", () => {
  it.each([
    ["a WebSocket", {}],
    ["long polling", longPolling],
  ])("sends any token over %s", async (_transport, options) => {
    const { enter } = await serve();
    // Their base64 has `/`, `+` and padding.
    for (const token of ["ab?", ">>>???", "a"]) {
      expect((await enter(token, options)).lobby.reply).toEqual({ user: token });
    }
  });

  it("keeps delivering over long poll after a second handle has asked for binary events", async () => {
    const { enter, endpoint } = await serve();
    const { client, lobby, heard } = await enter("ada", longPolling);
    endpoint.broadcast("room:lobby", "said", new Uint8Array(1));
    await lobby.push("say", { n: 1 });

    const second = client.channel("room:lobby");
    const replayed = new Promise((resolve) => second.on("said", resolve));
    await second.join({ since: "-9" });
    await replayed;

    await lobby.push("say", { n: 2 });
    await until(() => heard.includes("said 2"), "the next message");
    // Bytes have no `n`.
    expect(heard).toEqual(["said undefined", "said 1", "said 2"]);
  });

  it("receives bytes without a TextDecoder, as in React Native", async () => {
    const { lobby } = await (await serve()).enter("ada");
    const received: number[] = [];
    lobby.on("größe", (bytes) => received.push(...new Uint8Array(bytes)));

    vi.stubGlobal("TextDecoder", undefined);
    await lobby.push("bytes");
    expect(received).toEqual([1, 2]);
  });

  it("does not connect during server rendering, but when a script uses it", async () => {
    const { url } = await serve();
    vi.stubGlobal("WebSocket", WebSocket);
    const token = vi.fn(() => "ada");
    const clients = [1, 2, 3].map(() => connect<typeof app>(url, { token }));
    onTestFinished(() => clients.forEach((client) => void client.disconnect()));
    const [joining, listening, polling] = clients;
    const lobby = joining?.channel("room:lobby");
    lobby?.on("said", () => {});
    // Each attempt begins with this call.
    expect(token).not.toHaveBeenCalled();

    await lobby?.join();
    await new Promise<void>((resolve) => listening?.onStatus(resolve));
    await until(() => polling?.status === "open", "the connection");
    expect(token).toHaveBeenCalledTimes(3);
  });
});
