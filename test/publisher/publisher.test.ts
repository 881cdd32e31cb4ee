import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { runInNewContext } from "node:vm";
import { build } from "esbuild";
import { channel, socket } from "simurgh";
import { createPublisher, PublishError } from "simurgh/publisher";
import { afterEach, describe, expect, it, vi } from "vitest";
import { local } from "../../src/adapters/memory/local-engine.js";
import { mesh } from "../../src/adapters/mesh/mesh.js";
import type { PubSubAdapter } from "../../src/cluster/pubsub-adapter.js";
import { fileStore, memoryStore } from "../../src/index.js";
import { type Listening, useEndpoints } from "../support/channels/endpoints.js";
import { storeWithAppend } from "../support/history/faulty-history.js";
import { newFolder } from "../support/history/file-history.js";
import { freePort } from "../support/http.js";
import { root } from "../support/package/installed-package.js";
import { until } from "../support/wait.js";

const key = "key-of-at-least-20-bytes";
const room = channel<{ kept: { n: number }; plain: { n: number } }>()
  .history("kept")
  .join(() => {});
const app = socket().channel("room:*", room);

const urlOf = ({ port }: { readonly port: number }) => `http://127.0.0.1:${port}`;

describe("the publisher", () => {
  const startEndpoint = useEndpoints();
  const servers: Server[] = [];
  afterEach(() => {
    vi.useRealTimers();
    for (const server of servers.splice(0)) server.close().closeAllConnections();
  });

  /** A node, and the events of `room:1` that it has delivered. */
  async function start(pubsub: PubSubAdapter = local(), store = memoryStore()) {
    const node = await startEndpoint({ sockets: { "/socket": app }, api: { keys: [key] }, pubsub, store });
    const received: string[] = [];
    node.endpoint.subscribe(
      "room:1",
      ({ event, payload }) => void received.push(`${event} ${Object(payload).n}`),
    );
    return { ...node, received };
  }

  async function startTwo() {
    const [first, second] = [mesh({ secret: key }), mesh({ secret: key })];
    const store = fileStore({ folder: newFolder() });
    const nodes = [await start(first, store), await start(second, store)] as const;
    second.connect(`127.0.0.1:${first.address?.port}`);
    await until(() => nodes.every(({ endpoint }) => endpoint.nodes().length === 1), "the nodes are linked");
    return nodes;
  }

  async function serve(listener: (request: IncomingMessage, response: ServerResponse) => void) {
    const server = createServer(listener);
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return urlOf(server.address() as AddressInfo);
  }

  const publisherOf = (node: Listening) => createPublisher<typeof app>({ url: urlOf(node), key });

  it("broadcasts, reads the history, disconnects and revokes", async () => {
    const node = await start();
    const publisher = publisherOf(node);
    const disconnects: string[] = [];
    node.endpoint.subscribe("user:ada", ({ event }) => void disconnects.push(event));

    await publisher.broadcast("room:1", "plain", { n: 1 });
    await publisher.broadcastAll([2, 3].map((n) => ({ topic: "room:1", event: "kept", payload: { n } })));
    await publisher.broadcastAll([]);
    await publisher.disconnect("user:ada");
    await publisher.revoke({ user: "ada", issuedBefore: new Date() });

    expect(node.received).toEqual(["plain 1", "kept 2", "kept 3"]);
    expect(disconnects).toEqual(["disconnect"]);
    expect((await publisher.history("room:1", "-1")).messages).toMatchObject([{ payload: { n: 3 } }]);
    expect((await publisher.history("room:a/b?c")).messages).toEqual([]);
  });

  it("sends each message once if a response is lost, and the retry reaches another node", async () => {
    const [one, two] = await startTwo();
    let attempts = 0;
    const publisher = createPublisher<typeof app>({
      url: urlOf(one),
      key,
      fetch: async (url, init) => {
        if (++attempts > 1) return fetch(url.replace(urlOf(one), urlOf(two)), init);
        await fetch(url, init);
        await until(() => two.received.length === 2, "the other node has the messages");
        throw new TypeError("fetch failed");
      },
    });

    await publisher.broadcastAll([
      { topic: "room:1", event: "plain", payload: { n: 1 } },
      { topic: "room:1", event: "kept", payload: { n: 2 } },
    ]);
    await publisher.broadcast("room:1", "kept", { n: 3 });

    expect(attempts).toBe(3);
    expect(two.received).toEqual(["plain 1", "kept 2", "kept 3"]);
  });

  it("stores a message once if two nodes receive it at the same moment", async () => {
    const nodes = await startTwo();
    const numbers = Array.from({ length: 50 }, (_, n) => n);

    for (const n of numbers) {
      const options = { idempotencyKey: `Auftrag für 🙂 ${n}` };
      await Promise.all(nodes.map((node) => publisherOf(node).broadcast("room:1", "kept", { n }, options)));
    }

    const { messages } = await nodes[0].endpoint.history("room:1", "-200");
    expect(messages.map(({ payload }) => Object(payload).n)).toEqual(numbers);
  });

  it("repeats a request whose message the history has not stored, and sends the other messages once", async () => {
    let appends = 0;
    const store = storeWithAppend((append) =>
      ++appends === 1 ? Promise.reject(new Error("away")) : append(),
    );
    const node = await start(local(), store);

    await publisherOf(node).broadcastAll([
      { topic: "room:1", event: "plain", payload: { n: 1 } },
      { topic: "room:1", event: "kept", payload: { n: 2 } },
    ]);

    expect(node.received).toEqual(["plain 1", "kept 2"]);
  });

  it("does not repeat a request that the API refuses", async () => {
    const node = await start();
    const send = vi.fn(fetch);
    const publisher = createPublisher({ url: `${urlOf(node)}/api/`, key: "wrong", fetch: send });

    const error = await publisher.broadcast("room:1", "plain", {}).catch((cause: unknown) => cause);

    expect(error).toBeInstanceOf(PublishError);
    expect(error).toMatchObject({ code: "unauthorized", status: 401 });
    expect(send).toHaveBeenCalledTimes(1);
  });

  it.each([200, 301])("does not take the status %i of another server for a success", async (status) => {
    const url = await serve((_request, response) =>
      response.writeHead(status, { location: "/" }).end("<html>"),
    );

    const sent = createPublisher({ url, key }).broadcast("room:1", "plain", {});

    await expect(sent).rejects.toMatchObject({ code: "unexpected_response", status });
  });

  it.each(["<html>", "{}", "null"])("does not take a 200 with %s for a result", async (body) => {
    const publisher = createPublisher({ url: await serve((_request, response) => response.end(body)), key });
    const board = publisher.room("room:1");

    for (const request of [() => publisher.history("room:1"), () => board.state(), () => board.call("vote")])
      await expect(request()).rejects.toMatchObject({ code: "unexpected_response", status: 200 });
  });

  it.each([
    [
      "by the clock of the server",
      { date: "Mon, 01 Jan 2001 00:00:00 GMT", "retry-after": "Mon, 01 Jan 2001 00:00:07 GMT" },
    ],
    ["by its own clock", { "retry-after": "Wed, 01 Jan 2031 00:00:07 GMT" }],
  ])("waits until a date in Retry-After, %s", async (_clock, headers) => {
    vi.useFakeTimers({ now: Date.UTC(2031, 0, 1) });
    const times: number[] = [];
    const send = async () => {
      times.push(Date.now() - Date.UTC(2031, 0, 1));
      return new Response("", times.length === 1 ? { status: 503, headers } : { status: 202 });
    };

    const sent = createPublisher({ url: "http://127.0.0.1", key, fetch: send }).disconnect("a");
    await vi.runAllTimersAsync();
    await sent;
    expect(times).toEqual([0, 7_000]);
  });

  it("takes idempotency keys in any script, also with half an emoji, and keeps them apart", async () => {
    const node = await start();
    const keys = ["س".repeat(255), "💡".repeat(100), "job \ud83d", "job \ud83e", "job \ufffd"];
    const send = (idempotencyKey: string, n: number) =>
      publisherOf(node).broadcast("room:1", "kept", { n }, { idempotencyKey });

    for (const _round of [1, 2])
      for (const [n, idempotencyKey] of keys.entries()) await send(idempotencyKey, n);

    expect(node.received).toEqual(keys.map((_, n) => `kept ${n}`));
    await expect(send("س".repeat(256), 0)).rejects.toMatchObject({ code: "invalid_idempotency_key" });
  });

  it("gives up on a server that is away or silent", async () => {
    const away = createPublisher({ url: urlOf({ port: await freePort() }), key, retries: 0 });
    await expect(away.disconnect("a")).rejects.toMatchObject({
      code: "unreachable",
      cause: expect.any(Error),
    });

    const silent = createPublisher({ url: await serve(() => {}), key, retries: 0, timeoutMs: 20 });
    await expect(silent.disconnect("a")).rejects.toThrow("did not respond within 20 ms");
  });

  it("pauses longer with each retry, and as long as Retry-After says", async () => {
    vi.useFakeTimers();
    const startMs = Date.now();
    const times: number[] = [];
    const responses = [{ status: 502 }, { status: 429, headers: { "retry-after": "7" } }];
    const publisher = createPublisher({
      url: "http://127.0.0.1",
      key,
      retries: 3,
      fetch: async () => {
        times.push(Date.now() - startMs);
        return new Response("", responses.shift() ?? { status: 503 });
      },
    });

    const rejected = expect(publisher.disconnect("a")).rejects.toMatchObject({ status: 503 });
    await vi.runAllTimersAsync();
    await rejected;

    const [first, second, third, ...more] = times.slice(1).map((timeMs, at) => timeMs - (times[at] ?? 0));
    expect(first).toSatisfy((ms: number) => ms >= 125 && ms <= 250);
    expect(second).toBe(7_000);
    expect(third).toSatisfy((ms: number) => ms >= 500 && ms <= 1_000);
    expect(more).toEqual([]);
  });

  it.each(["an attempt", "a pause"])("rejects with the reason of its signal during %s", async (during) => {
    const controller = new AbortController();
    const reason = new Error("the job was cancelled");
    const url = await serve((_request, response) => {
      if (during === "an attempt") controller.abort(reason);
      else response.writeHead(503, { "retry-after": "30" }).end();
    });
    const send: typeof fetch = async (...given) => {
      const response = await fetch(...given);
      const text = await response.text();
      setImmediate(() => controller.abort(reason));
      return new Response(text, response);
    };

    const sent = createPublisher({ url, key, fetch: send }).disconnect("a", { signal: controller.signal });

    await expect(sent).rejects.toBe(reason);
  });

  it("names mistakes without a request, and without the key", async () => {
    const send = vi.fn(fetch);
    const call = (options: object, payload: object = {}) =>
      createPublisher({ url: "http://127.0.0.1", key, fetch: send, ...options }).broadcast("a", "b", payload);

    await expect(call({ key: undefined })).rejects.toThrow("key must be a key of the HTTP API");
    await expect(call({ key: `${key}\n` })).rejects.toSatisfy((error) => !String(error).includes(key));
    await expect(call({ url: "ws://127.0.0.1:4000/socket" })).rejects.toThrow("url must be");
    await expect(call({}, new Uint8Array(1))).rejects.toThrow("not bytes");
    await expect(call({}, { n: 1n })).rejects.toThrow("bigint");
    expect(() => call({ retries: -1 })).toThrow("retries must be");
    expect(() => call({ timeoutMs: Number.POSITIVE_INFINITY })).toThrow("timeoutMs must be");
    expect(send).not.toHaveBeenCalled();
  });

  it("works with nothing but the globals of a worker", async () => {
    const node = await start();
    const { outputFiles } = await build({
      entryPoints: [`${root}/src/publisher.ts`],
      bundle: true,
      write: false,
      format: "iife",
      globalName: "simurgh",
    });
    const globals = { fetch, crypto, URL, AbortController, setTimeout, clearTimeout };
    const program = `${outputFiles[0]?.text}
      simurgh.createPublisher({ url: "${urlOf(node)}", key: "${key}" }).broadcast("room:1", "kept", { n: 1 });`;

    await runInNewContext(program, globals);

    expect(node.received).toEqual(["kept 1"]);
  });
});
