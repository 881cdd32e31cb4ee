import { RealtimeClient } from "@supabase/realtime-js";
import { afterEach, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { mesh } from "../../src/adapters/mesh/mesh.js";
import type { PubSub } from "../../src/channels/delivery/pubsub.js";
import type { EndpointOptions } from "../../src/endpoint/endpoint-types.js";
import { actions, allActions } from "../../src/http-api/caller.js";
import { IdempotencyKeys, identifyRequest } from "../../src/http-api/idempotency-keys.js";
import { memoryStore } from "../../src/index.js";
import { MemoryLogger } from "../support/channels/node.js";
import { connectChannels } from "../support/clients/channel-client.js";
import { storeWithAppend } from "../support/history/faulty-history.js";
import { type AskOptions, ask } from "../support/http.js";
import { actionOf, apiDocument, expectDocumented } from "../support/manual/api-document.js";
import { type MeasuredEndpoint, startMeasured } from "../support/monitoring/metrics.js";
import { until } from "../support/wait.js";

const key = "key-of-at-least-20-bytes";
const limited = {
  key: "this-key-is-for-room", // It has the minimum length.
  actions: ["broadcast", "presence"],
  topics: ["room:*"],
} as const;

const nodes: MeasuredEndpoint[] = [];
afterEach(async () => {
  for (const { endpoint } of nodes.splice(0)) await endpoint.stop();
});
async function start(options: Partial<EndpointOptions> = {}) {
  const node = await startMeasured({ apiKeys: [key, limited] }, options);
  nodes.push(node);
  const call = async (path: string, body?: unknown, options: AskOptions & { readonly key?: string } = {}) => {
    const method = body === undefined ? "GET" : "POST";
    const answer = await ask(node.healthPort, `/api/${path}`, {
      method,
      ...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
      ...options,
      headers: { authorization: `Bearer ${options.key ?? key}`, ...options.headers },
    });
    const { status } = answer;
    const received = answer.body === "" ? undefined : JSON.parse(answer.body);
    expectDocumented({ method, path, sent: body, status, received });
    return { status, body: received };
  };
  return { ...node, call };
}
const news = (n: number, topic = "room:a") => ({ topic, event: "news", payload: { n } });

describe("POST /api/broadcast", () => {
  it("sends each message to the clients in its topic, in order", async () => {
    const { call, port } = await start();
    const client = await connectChannels(port);
    await client.join("room:a");
    expect(await call("broadcast", { messages: [news(1), news(2)] })).toEqual({
      status: 202,
      body: undefined,
    });
    expect(await client.next()).toEqual([null, null, "room:a", "news", { n: 1 }]);
    expect(await client.next()).toEqual([null, null, "room:a", "news", { n: 2 }]);
  });

  it("responds when a message is kept, so that the next request cannot overtake it at another node", async () => {
    let keep = () => {};
    const mayKeep = new Promise<void>((resolve) => {
      keep = resolve;
    });
    const { call } = await start({ store: storeWithAppend((append) => mayKeep.then(append)) });
    const message = { topic: "open:a", event: "kept", payload: {} };
    const answer = call("broadcast", { messages: [message] });
    const later = call("nodes").then(() => call("nodes"));
    expect((await Promise.race([answer, later])).status).toBe(200);
    keep();
    expect((await answer).status).toBe(202);
  });

  it("sends no message if one of them is invalid, and names the invalid field", async () => {
    const { call, port } = await start();
    const client = await connectChannels(port);
    await client.join("room:a");
    const faults = [
      [{ ...news(1), topic: "phx_fleet:status" }, "messages[1].topic"],
      [{ ...news(1), topic: "" }, "messages[1].topic"],
      [{ ...news(1), event: "phx_close" }, "messages[1].event"],
      [{ ...news(1), payload: [1] }, "messages[1].payload"],
      ["text", "messages[1]"],
    ] as const;
    for (const [fault, name] of faults) {
      const { status, body } = await call("broadcast", { messages: [news(1), fault] });
      expect([status, body.error]).toEqual([400, "invalid_body"]);
      expect(body.message).toContain(name);
    }
    const deep = `{"messages":[${'{"a":'.repeat(50_000)}1${"}".repeat(50_000)}]}`;
    for (const body of ["{", "[]", "{}", deep, { messages: [] }, { messages: Array(101).fill(news(1)) }]) {
      expect((await call("broadcast", body)).status).toBe(400);
    }
    await client.silence();
  });

  // The document has only the usual forms, for the types of generated clients.
  it("accepts an empty payload of PHP, which is a list, and the number of a user", async () => {
    const { healthPort, port } = await start();
    const client = await connectChannels(port);
    await client.join("room:a");
    const post = (action: string, body: object) =>
      ask(healthPort, `/api/${action}`, {
        method: "POST",
        headers: { apikey: key },
        body: JSON.stringify(body),
      });
    expect((await post("broadcast", { messages: [{ ...news(1), payload: [] }] })).status).toBe(202);
    expect(await client.next()).toEqual([null, null, "room:a", "news", {}]);
    expect((await post("revoke", { user: 42 })).status).toBe(202);
  });

  it("accepts a body with a byte order mark", async () => {
    const { healthPort } = await start();
    const body = `\ufeff${JSON.stringify({ messages: [news(1)] })}`;
    const options = { method: "POST", headers: { apikey: key }, body };
    expect((await ask(healthPort, "/api/broadcast", options)).status).toBe(202);
  });

  it("refuses a body of more than 1 MB", async () => {
    const { call } = await start();
    const messages = [{ ...news(1), payload: { text: "x".repeat(1_000_000) } }];
    expect(await call("broadcast", { messages })).toMatchObject({
      status: 413,
      body: { error: "body_too_large" },
    });
  });

  it("executes a repeated request with the same Idempotency-Key once", async () => {
    const { call, port } = await start();
    const client = await connectChannels(port);
    await client.join("room:a");
    const options = { headers: { "idempotency-key": "order-17" } };
    for (let n = 0; n < 3; n++) {
      expect((await call("broadcast", { messages: [news(1)] }, options)).status).toBe(202);
    }
    const changed = await call("broadcast", { messages: [news(2)] }, options);
    expect(changed).toMatchObject({ status: 422, body: { error: "idempotency_key_reused" } });
    expect(await client.next()).toEqual([null, null, "room:a", "news", { n: 1 }]);
    await client.silence();
    // Idempotency keys are separate for each API key.
    expect((await call("broadcast", { messages: [news(3)] }, { ...options, key: limited.key })).status).toBe(
      202,
    );
    expect(await client.next()).toEqual([null, null, "room:a", "news", { n: 3 }]);
  });

  it("forgets the oldest of more than 10,000 requests with an Idempotency-Key", () => {
    const idempotencyKeys = new IdempotencyKeys({ subscribe() {}, broadcast() {} } as unknown as PubSub);
    const requests = Array.from({ length: 10_001 }, (_, n) =>
      identifyRequest({ kind: "server", secret: key }, `order-${n}`, "/", new Uint8Array()),
    );
    for (const request of requests) idempotencyKeys.record(request, "done");
    const found = requests.map((request) => idempotencyKeys.progressOf(request));
    expect([found[0], found[1], found[10_000]]).toEqual([undefined, "done", "done"]);
  });

  it("executes a request with an Idempotency-Key once, even if it is repeated at another node", async () => {
    const [first, second] = [mesh({ secret: key }), mesh({ secret: key })];
    const store = memoryStore();
    const one = await start({ name: "n1@test", pubsub: first, store, secretKeyBase: key });
    const two = await start({ name: "n2@test", pubsub: second, store, secretKeyBase: key });
    const received: unknown[] = [];
    two.endpoint.subscribe("room:a", ({ payload }) => void received.push(payload));
    second.connect(`127.0.0.1:${first.address?.port}`);
    await until(() => one.endpoint.nodes().length === 1, "the nodes are linked");
    const options = { headers: { "idempotency-key": "order-18" } };
    expect((await one.call("broadcast", { messages: [news(1)] }, options)).status).toBe(202);
    await until(() => received.length === 1, "the other node has received the message");
    expect((await two.call("broadcast", { messages: [news(1)] }, options)).status).toBe(202);
    expect((await two.call("broadcast", { messages: [news(2)] })).status).toBe(202);
    expect(received).toEqual([{ n: 1 }, { n: 2 }]);
  });

  it("accepts both forms of HTTP broadcasts of the Supabase client", async () => {
    const { healthPort, endpoint } = await start();
    const received: unknown[] = [];
    endpoint.subscribe("realtime:lobby", ({ event, payload }) => void received.push([event, payload]));
    const client = new RealtimeClient(`ws://127.0.0.1:${healthPort}/socket`, {
      transport: WebSocket as never,
      params: { apikey: key },
    });
    const channel = client.channel("lobby");
    expect(await channel.send({ type: "broadcast", event: "cursor", payload: { x: 1 } })).toBe("ok");
    expect(await channel.httpSend("cursor", { x: 2 })).toEqual({ success: true });
    expect(await channel.httpSend("cursor", new Uint8Array([1, 2]))).toEqual({ success: true });
    await expect(
      client.channel("p", { config: { private: true } }).httpSend("a", {}, { persist: true }),
    ).rejects.toThrow("persist_unsupported");
    const broadcast = (payload: unknown) => ["broadcast", { type: "broadcast", event: "cursor", payload }];
    const [first, second, third] = received;
    expect([first, second]).toEqual([broadcast({ x: 1 }), broadcast({ x: 2 })]);
    expect(third).toEqual(broadcast(expect.any(Uint8Array)));
    await client.disconnect();
  });
});

describe("the HTTP API", () => {
  // `call` compares each answer of these tests with the document.
  it("has an OpenAPI document with all operations", () => {
    const operations = Object.values(apiDocument.paths).flatMap((path) => Object.values(path));
    expect(operations.map(({ operationId }) => operationId).slice(0, actions.length)).toEqual(actions);
    expect(Object.keys(apiDocument.paths).map(actionOf)).toEqual(allActions);
  });

  it("disconnects a user", async () => {
    const { call, port } = await start();
    const client = await connectChannels(port, "name=ada");
    expect((await call("disconnect", { id: "user:ada" })).status).toBe(202);
    await until(() => client.wire.closing?.code === 1001, "the connection is closed");
    expect((await call("disconnect", {})).status).toBe(400);
  });

  it("revokes tokens, and responds with 400 to an invalid revocation", async () => {
    const { call } = await start();
    const issuedBefore = new Date().toISOString();
    expect((await call("revoke", { user: "ada", issuedBefore })).status).toBe(202);
    for (const body of [{}, { user: 0.5 }, { user: "ada", issuedBefore: "soon" }]) {
      expect(await call("revoke", body)).toMatchObject({
        status: 400,
        body: { error: "revocation_invalid" },
      });
    }
  });

  it("returns presences in pages", async () => {
    const { call, port } = await start();
    for (const name of ["ada", "bob"]) {
      const client = await connectChannels(port);
      await client.send("1", "1", "room:a", "phx_join", { name });
      await client.next();
    }
    const { body: first } = await call(`presence/${encodeURIComponent("room:a")}?limit=1`);
    expect(first).toMatchObject({ count: { keys: 2 }, presences: { ada: { metas: [{}] } } });
    const { body: last } = await call(`presence/room:a?after=${encodeURIComponent(first.next)}`);
    expect(Object.keys(last.presences)).toEqual(["bob"]);
    expect(last.next).toBeUndefined();
    expect((await call("presence/room:a?presence=other")).status).toBe(404);
  });

  it("returns the kept messages of a topic with history", async () => {
    const { call } = await start();
    const messages = [1, 2].map((n) => ({ topic: "open:a", event: "kept", payload: { n } }));
    expect((await call("broadcast", { messages })).status).toBe(202);
    const read = async (query = "") => (await call(`history/open:a${query}`)).body;
    await until(async () => (await read()).messages.length === 2, "both messages are kept");
    const { messages: kept } = await read();
    expect(kept).toMatchObject([{ event: "kept", payload: { n: 1 } }, { payload: { n: 2 } }]);
    expect((await read(`?since=${encodeURIComponent(kept[0].position)}`)).messages).toEqual([kept[1]]);
  });

  it("lists the nodes", async () => {
    const { call, endpoint } = await start();
    const { status, body } = await call("nodes");
    expect([status, body]).toEqual([
      200,
      { nodes: [{ name: endpoint.name, stage: "ready", connections: 0 }] },
    ]);
  });

  it("responds with 403 to requests outside the actions and topics of a key", async () => {
    const { call } = await start();
    const options = { key: limited.key };
    expect((await call("broadcast", { messages: [news(1)] }, options)).status).toBe(202);
    expect((await call("presence/room:a", undefined, options)).status).toBe(200);
    const refused = await Promise.all([
      call("broadcast", { messages: [news(1), news(1, "user:ada")] }, options),
      call("broadcast", { messages: [{ ...news(1), event: "disconnect" }] }, options),
      call("presence/open:a", undefined, options),
      call("disconnect", { id: "user:ada" }, options),
      call("revoke", { user: "ada" }, options),
      call("nodes", undefined, options),
    ]);
    for (const { status, body } of refused) expect([status, body.error]).toEqual([403, "forbidden"]);
  });

  it("responds with an error code to an invalid path or method", async () => {
    const { call } = await start();
    expect(await call("nothing")).toMatchObject({ status: 404, body: { error: "not_found" } });
    expect(await call("constructor")).toMatchObject({ status: 404 });
    expect(await call("nodes", {})).toMatchObject({ status: 405, body: { error: "wrong_method" } });
    expect(await call("presence/%ff")).toMatchObject({ status: 400, body: { error: "invalid_path" } });
  });

  it("sends the same 401 response to all requests without a valid key", async () => {
    const { healthPort, endpoint } = await start();
    const received: unknown[] = [];
    endpoint.subscribe("room:a", (event) => void received.push(event));
    const headers = [
      {},
      { authorization: "" },
      { authorization: "Bearer " },
      { authorization: `Bearer ${key.slice(0, -1)}` },
      { authorization: `Bearer ${key}x` },
      { authorization: `Bearer ${key.toUpperCase()}` },
      { authorization: `Basic ${key}` },
      { apikey: "undefined" },
      { cookie: `apikey=${key}`, origin: "https://other.example" },
    ];
    const requests = headers.flatMap((given) => [
      ask(healthPort, "/api/broadcast", { method: "POST", headers: given, body: '{"messages":[]}' }),
      ask(healthPort, "/api/nodes", { headers: given }),
      ask(healthPort, "//api//nothing?key=x", { headers: given }),
      ask(healthPort, "/api/broadcast", { method: "OPTIONS", headers: given }),
    ]);
    const answers = await Promise.all(requests);
    const shown = answers.map(({ status, body, headers: { date: _, ...rest } }) =>
      JSON.stringify([status, body, rest]),
    );
    expect(new Set(shown).size).toBe(1);
    expect(answers[0]?.status).toBe(401);
    expect(shown[0]).not.toContain(endpoint.name);
    expect(received).toEqual([]);
  });

  it.each([
    ["no Authorization header", {}],
    ["the scheme is not Bearer", { authorization: `apikey ${key}` }],
    ["unknown key or invalid token", { authorization: `Bearer ${key}x` }],
  ])("logs the reason for a 401: %s", async (reason, headers) => {
    const logger = new MemoryLogger();
    const { healthPort } = await start({ logger });

    await ask(healthPort, "/api/nodes", { headers });

    expect(logger.lines.at(-1)).toMatchObject({ level: "warn", fields: { reason, keys: 2 } });
    expect(JSON.stringify(logger.lines)).not.toContain(key);
  });

  it("responds with 404 if the endpoint has no API keys", async () => {
    const node = await startMeasured();
    nodes.push(node);
    const answer = await ask(node.healthPort, "/api/nodes", {
      headers: { authorization: "Bearer undefined" },
    });
    expect([answer.status, JSON.parse(answer.body).error]).toEqual([404, "api_off"]);
  });

  it.each([
    [["short"], /apiKeys\[0\] must have at least 20/],
    [[undefined], /apiKeys\[0\] must have at least 20/],
    [[{ key, actions: ["all"] }], /apiKeys\[0\]\.actions: all is none of/],
    [[{ key, topics: ["*:a"] }], /apiKeys\[0\]\.topics/],
    [key, /apiKeys must be a list/],
  ])("does not start with invalid apiKeys: %j", async (apiKeys, message) => {
    const starting = startMeasured({ apiKeys: apiKeys as never });
    await expect(starting).rejects.toThrow(message);
  });
});
