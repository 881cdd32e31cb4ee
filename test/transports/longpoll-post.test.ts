import { describe, expect, it } from "vitest";
import type { LongPollOptions } from "../../src/options/option-groups.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { replyFrame as answer, closeFrame } from "../support/clients/channel-client.js";
import { askPoll } from "../support/clients/wire-client.js";
import { type AskOptions, ask } from "../support/http.js";
import { startPolling } from "../support/transports/poll-client.js";
import { pollRoutes, waiting } from "../support/transports/poll-room.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const target = "/socket/longpoll?vsn=2.0.0";

function serve(longpoll: LongPollOptions | true = true, mount: Partial<MountOptions> = {}, more = {}) {
  waiting.length = 0;
  return start({ sockets: { "/socket": { socket: pollRoutes, longpoll, ...mount } }, ...more });
}

const join = ["1", "1", "room:1", "phx_join", {}];
const joined = answer("1", "1", "room:1", "ok");
const text = (message: unknown) => JSON.stringify(message);
const ping = (ref: number) => text(["1", String(ref), "room:1", "ping", ref]);
const pong = (ref: number) => answer("1", String(ref), "room:1", "ok", ref);

describe("a POST request of a long-poll client", () => {
  it("gets a 200 even if the channel replies with an error", async () => {
    const { port } = await serve();
    const client = await startPolling(port);
    const { headers, ...reply } = await client.post(["1", "1", "nope", "phx_join", {}]);
    expect(reply).toEqual({ http: 200, status: 200 });
    expect(headers).toMatchObject({
      "access-control-allow-origin": "*",
      "content-type": "application/json; charset=utf-8",
      "cache-control": "no-store",
    });
    expect(await client.messages()).toEqual([
      answer(null, "1", "nope", "error", { reason: "unmatched topic" }),
    ]);
  });

  it("gets its response after its joins and the messages after them are handled", async () => {
    const { port } = await serve();
    const client = await startPolling(port);
    const lines = [text(["9", "9", "room:wait", "phx_join", {}]), text(join), ping(2)];
    let handled = false;
    const reply = client.postLines(lines).finally(() => {
      handled = true;
    });
    await until(() => waiting.length === 1, "join was called");
    await ask(port, "/health");
    expect(handled).toBe(false);
    waiting[0]?.();
    expect((await reply).status).toBe(200);
    expect(await client.messages()).toEqual([answer("9", "9", "room:wait", "ok"), joined, pong(2)]);
  });

  it("waits for earlier requests of its session, also above heldMessagesMax", async () => {
    const { port, endpoint } = await serve({ windowMs: 5_000 }, { limits: { heldMessagesMax: 64 } });
    const client = await startPolling(port);
    const first = client.post(["9", "9", "room:wait", "phx_join", {}]);
    await until(() => waiting.length === 1, "join was called");
    const others = Array.from({ length: 70 }, (_, i) =>
      client.post(["1", `${i}`, "phoenix", "heartbeat", {}]),
    );
    await until(() => endpoint.stats().limits.heldMessagesMax === 1, "the limit is reached");
    waiting[0]?.();
    const answers = await Promise.all([first, ...others]);
    expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([200]));
  });

  it("with an invalid message ends the session, and gets a 410", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    expect((await client.post({ no: "message" })).status).toBe(410);
    expect((await client.post(join)).status).toBe(410);
    expect(endpoint.stats()).toMatchObject({ connections: 0, channels: 0, protocol_faults_total: 1 });
    expect(await client.get()).toMatchObject({ status: 410, messages: [] });
  });

  const postRaw = (port: number, token: string, options: AskOptions) =>
    askPoll(port, target, {
      method: "POST",
      ...options,
      headers: { ...options.headers, "x-phoenix-longpoll-token": token },
    });

  it("is split into lines only if its content type is exactly application/x-ndjson", async () => {
    const { port } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    const body = `${ping(2)}\r\n${ping(3)}\n${ping(4)}`;
    const type = (value: string) => ({ body, headers: { "content-type": value } });
    expect((await postRaw(port, client.token, type("application/x-ndjson"))).status).toBe(200);
    expect(await client.messages()).toEqual([joined, pong(2), pong(3), pong(4)]);
    expect((await postRaw(port, client.token, type("application/x-ndjson; charset=utf-8"))).status).toBe(410);
  });

  it("with an invalid line gets a 400 after the lines before it are handled", async () => {
    const { port } = await serve();
    const client = await startPolling(port);
    const bad = '{"topic":"room:1","event":"phx_join","payload":{},"ref":"1"}';
    const reply = await client.postLines([text(join), bad, ping(2)]);
    expect(reply).toMatchObject({ http: 400, headers: { "access-control-allow-origin": "*" } });
    expect(await client.messages()).toEqual([joined]);
  });

  it("of up to 8 MB is accepted if frameBytesMax allows it; a larger one gets a 400", async () => {
    const { port } = await serve(true, { websocket: { frameBytesMax: 8_000_000 } });
    const client = await startPolling(port);
    await client.post(join);
    await client.get();
    const frame = (bytes: number) => {
      const bare = text(["1", "2", "room:1", "phx_leave", ""]);
      return text(["1", "2", "room:1", "phx_leave", "x".repeat(bytes - bare.length)]);
    };
    expect(await postRaw(port, client.token, { body: frame(8_000_001) })).toMatchObject({ http: 400 });
    expect((await postRaw(port, client.token, { body: frame(8_000_000) })).status).toBe(200);
    expect(await client.messages()).toEqual([answer("1", "2", "room:1", "ok"), closeFrame("1", "room:1")]);
  });
});

describe("a binary message to a long-poll client", () => {
  it("is dropped and counted, and text messages still arrive", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.postLines([text(join), ping(2), text(["1", "3", "room:1", "bytes", {}]), ping(4)]);
    expect(await client.messages()).toEqual([joined, pong(2), pong(4)]);
    const polled = client.messages();
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");
    await client.post(["1", "5", "room:1", "bytes", {}]);
    await client.post(["1", "6", "room:1", "ping", 6]);
    expect(await polled).toEqual([pong(6)]);
    expect(endpoint.stats().undeliverable_total).toBe(2);
  });
});

describe("a long-poll message above frameBytesMax", () => {
  it.each([true, false])(
    "gets a 400 after the messages before it are handled (x-ndjson: %s)",
    async (inLines) => {
      const { port, endpoint } = await serve(true, { websocket: { frameBytesMax: 100 } });
      const client = await startPolling(port);
      const large = text(["1", "2", "room:1", "ping", "x".repeat(100)]);
      const reply = inLines ? await client.postLines([text(join), large, ping(3)]) : await client.post(large);
      expect(reply).toMatchObject({ http: 400 });
      expect(endpoint.stats().limits.frameBytesMax).toBe(1);
      if (inLines) expect(await client.messages()).toEqual([joined]);
    },
  );
});

describe("a long-poll request from an origin that checkOrigin does not allow", () => {
  it("gets a 403 with every method, before connect is called", async () => {
    const { port, endpoint } = await serve(true, { checkOrigin: ["//a.com"] });
    for (const method of ["GET", "POST", "OPTIONS", "PUT"]) {
      const { headers, ...reply } = await askPoll(port, target, {
        method,
        headers: { origin: "https://b.com" },
      });
      expect(reply).toEqual({ http: 200, status: 403 });
      expect(headers["access-control-allow-origin"]).toBe("*");
    }
    expect((await askPoll(port, target, { headers: { origin: "https://a.com" } })).status).toBe(410);
    expect(endpoint.stats().connects_total).toBe(1);
  });
});

describe("the long-poll path", () => {
  it("answers OPTIONS with the allowed headers and methods", async () => {
    const { port } = await serve();
    const headers = { "access-control-request-headers": "content-type, x-phoenix-longpoll-token" };
    const reply = await ask(port, target, { method: "OPTIONS", headers });
    expect(reply).toMatchObject({ status: 200, body: "" });
    expect(reply.headers).toMatchObject({
      "access-control-allow-origin": "*",
      "access-control-allow-headers": "content-type, x-phoenix-longpoll-token",
      "access-control-allow-methods": "get, post, options",
      "access-control-max-age": "3600",
    });
  });

  it.each(["PUT", "DELETE", "HEAD", "PATCH"])("answers %s with 400 and an empty body", async (method) => {
    const { port } = await serve();
    expect(await ask(port, target, { method })).toMatchObject({ status: 400, body: "" });
  });
});

describe("a long-poll client", () => {
  it.each<[string, (endpoint: Awaited<ReturnType<typeof serve>>["endpoint"]) => unknown]>([
    ["a disconnect", (endpoint) => endpoint.disconnect("u1")],
    ["a drain", (endpoint) => endpoint.drain()],
  ])("gets a 500 in the waiting poll and a 410 in the next one after %s", async (_what, end) => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port, `${target}&id=u1`);
    const idle = await startPolling(port, `${target}&id=u1`);
    const reply = client.get();
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");
    await end(endpoint);
    expect(await reply).toMatchObject({ http: 200, status: 500 });
    expect((await idle.post(join)).status).toBe(410);
    const next = await idle.get();
    expect(next).toMatchObject({ status: 410, messages: [] });
    expect(next.token).not.toBe(idle.token);
  });

  it("loses its session if the node buffers more than bufferedBytesMax", async () => {
    const { port, endpoint } = await serve(true, {}, { limits: { bufferedBytesMax: 20_000 } });
    const client = await startPolling(port);
    await client.post(join);
    const big = "x".repeat(3_000);
    for (let i = 0; i < 3; i++) await client.post(["1", String(i), "room:1", "ping", big]);
    expect(endpoint.stats().buffered_bytes).toBeGreaterThan(9_000);
    expect(await client.messages()).toHaveLength(4);
    expect(endpoint.stats().buffered_bytes).toBe(0);
    for (let i = 0; i < 8; i++) await client.post(["1", String(i), "room:1", "ping", big]);
    expect((await client.get()).status).toBe(500);
    expect(endpoint.stats()).toMatchObject({
      limits: { bufferedBytesMax: 1 },
      channels: 0,
      buffered_bytes: 0,
    });
  });

  it.each<[string, (endpoint: Awaited<ReturnType<typeof serve>>["endpoint"]) => unknown]>([
    ["a disconnect", (endpoint) => endpoint.disconnect("u1")],
    ["a stop", (endpoint) => endpoint.stop()],
  ])("gets `connection: close` after %s, so that it can reach another node", async (_what, end) => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port, `${target}&id=u1`);
    // fetch reuses connections.
    const headers = { "x-phoenix-longpoll-token": client.token };
    const reply = fetch(`http://127.0.0.1:${port}${target}`, { headers });
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");
    const ended = end(endpoint);
    const answered = await reply;
    expect(await answered.json()).toEqual({ status: 500 });
    expect(answered.headers.get("connection")).toBe("close");
    await ended;
  });
});
