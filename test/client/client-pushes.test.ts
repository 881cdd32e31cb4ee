import { afterEach, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { Pushes } from "../../src/client/pushes.js";
import { type Client, connect } from "../../src/client.js";
import { channel, socket, type TokenVerifier } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

interface Numbered {
  readonly n: number;
}

const received: unknown[] = [];
/** Each of them ends a handler. */
const answers: (() => void)[] = [];
const room = channel<{ position: Numbered; history: { items: number[] }; access_token: Numbered }>()
  .join(() => {})
  .on("note", (_ch, payload) => void received.push(payload))
  .on("echo", (_ch, payload) => ({ payload }))
  .on("bytes", (_ch, payload) => payload)
  .on("access_token", (ch) => {
    ch.push("position", { n: 1 });
    ch.push("history", { items: [2] });
    ch.push("access_token", { n: 3 });
    return { own: true };
  })
  .on("slow", () => {
    received.push("slow");
    return new Promise<void>((resolve) => void answers.push(resolve));
  });

const verifier: TokenVerifier = {
  verify: (token) => ({ ok: true, token: { subject: token, issuedAtS: Date.now() / 1_000, claims: {} } }),
};
const app = socket({ auth: { verifier } }).channel("room:*", room);
type App = typeof app;

describe("a push", () => {
  const start = useEndpoints();
  const clients: Client<App>[] = [];
  afterEach(() => {
    for (const answer of answers.splice(0)) answer();
    received.length = 0;
    for (const client of clients.splice(0)) client.disconnect();
  });

  /** Joins two topics of a server with these limits. */
  async function open(limits = {}, transport: new (url: string) => object = WebSocket) {
    const mount = { socket: app, websocket: { frameBytesMax: 100_000 }, limits, longpoll: true };
    const { port, endpoint } = await start({ sockets: { "/socket": mount }, secretKeyBase: "a".repeat(64) });
    const options = { transport, token: () => "Ada", longPollFallbackMs: 5_000 };
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, options);
    clients.push(client);
    const [one, other] = [client.channel("room:1"), client.channel("room:2")];
    await Promise.all([one.join(), other.join()]);
    return { client, endpoint, one, other };
  }

  it("resolves with undefined if the handler returns nothing", async () => {
    const { one } = await open();
    expect(await one.push("note", { n: 1 })).toBeUndefined();
    expect(received).toEqual([{ n: 1 }]);
  });

  it("is rejected with the limit if it is too large or too deep, and nothing else is touched", async () => {
    const { endpoint, one, other } = await open();
    let deep: object = {};
    for (let level = 0; level < 600; level++) deep = [deep];
    const bytes = /^push echo: too large: 1\d{5} bytes, the server accepts 100000 /;
    await expect(one.push("echo", { photo: "x".repeat(150_000) })).rejects.toThrow(bytes);
    // Each of these characters has three bytes.
    await expect(one.push("echo", { text: "€".repeat(40_000) })).rejects.toThrow(bytes);
    await expect(one.push("bytes", new Uint8Array(100_000))).rejects.toThrow("too large");
    await expect(one.push("echo", { deep })).rejects.toThrow(
      "nested too deep: the server accepts 512 levels",
    );
    await expect(one.push("echo", { n: 1n })).rejects.toThrow("bigint");
    expect(await other.push("echo", { n: 1 })).toEqual({ payload: { n: 1 } });
    expect(endpoint.stats()).toMatchObject({ connects_total: 1, joins_total: 2 });
  });

  it.each([
    ["a WebSocket", WebSocket],
    [
      "long polling",
      class {
        constructor() {
          throw new Error("blocked");
        }
      },
    ],
  ])("can send bytes over %s", async (_what, transport) => {
    const { one } = await open({}, transport);
    const bytes = Uint8Array.of(0, 128, 255);
    for (const payload of [
      bytes,
      Buffer.from(bytes),
      bytes.buffer,
      new Uint8Array([9, ...bytes]).subarray(1),
    ]) {
      expect(await one.push("note", payload)).toBeUndefined();
    }
    expect(received.map((payload) => [...(payload as Uint8Array)])).toEqual(new Array(4).fill([0, 128, 255]));
  });

  it("receives a reply of bytes", async () => {
    const { one } = await open();
    const reply = (await one.push("bytes", Uint8Array.of(7, 8))) as unknown as ArrayBuffer;
    expect([...new Uint8Array(reply)]).toEqual([7, 8]);
  });

  it("can have any name, also one that the client itself uses", async () => {
    const { one } = await open();
    const events: unknown[] = [];
    one.on("position", ({ n }) => events.push(n));
    one.on("history", ({ items }) => events.push(items));
    one.on("access_token", ({ n }) => events.push(n));
    expect(await one.push("access_token", {})).toEqual({ own: true });
    await until(() => events.length === 3, "the events");
    expect(events).toEqual([1, [2], 3]);
  });

  it("waits, or is dropped with its reason, if there are too many, and the connection stays", async () => {
    const { endpoint, one, other } = await open({ messagesPerS: 200, messagesBurstMax: 20 });
    const reasons = new Set<unknown>();
    const moves = Array.from({ length: 500 }, (_, n) =>
      one.push("note", { n }).catch(({ reason }) => void reasons.add(reason)),
    );
    expect(await other.push("echo", { n: 1 })).toEqual({ payload: { n: 1 } });
    await Promise.all(moves);
    expect([...reasons]).toEqual(["rate limited"]);
    expect(received.at(-1)).toEqual({ n: 499 });
    expect(received.length).toBeGreaterThan(100);
    expect(endpoint.stats()).toMatchObject({ connects_total: 1, limits: {} });
  });

  slowTest("takes the same time if many others wait for their replies", () => {
    let refs = 0;
    const pushes = new Pushes({
      connection: { isOpen: true, send: () => {}, check: () => {} },
      createPushId: () => String(++refs),
      user: { claim: () => ({ questions: 0 }) },
    });
    const topic = { name: "room:1", joinRef: "1", canPush: true, canRetry: false };
    const before = process.cpuUsage();
    for (let n = 0; n < 60_000; n++) void pushes.add(topic, "note", { n });
    // It takes less than 1 s, or 9 s if each push looks at all others.
    expect(process.cpuUsage(before).user).toBeLessThan(4_000_000);
    pushes.reject(pushes.all());
  });

  it("is rejected if its reply is lost with the connection, or if the client disconnects", async () => {
    const { client, endpoint, one } = await open();
    const lost = one.push("slow", {});
    await until(() => received.length === 1, "the push has arrived");
    endpoint.revoke({ user: "Ada" });
    await expect(lost).rejects.toMatchObject({ status: "timeout", reason: expect.stringContaining("lost") });
    const last = one.push("slow", {});
    client.disconnect();
    await expect(last).rejects.toMatchObject({ status: "closed" });
    await expect(client.channel("room:3").join()).rejects.toMatchObject({ status: "closed" });
  });
});
