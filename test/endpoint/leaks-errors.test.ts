/** Each way in which a value leaves the server, with each kind of error, at each place in that value. */
import { runInNewContext } from "node:vm";
import { APICallError, type UIMessageChunk } from "ai7";
import {
  type AnyChannel,
  channel,
  createEndpoint,
  error,
  memoryStore,
  presence,
  reply,
  socket,
  stop,
} from "simurgh";
import { broadcast } from "simurgh/postgres";
import { createPublisher, type Publisher } from "simurgh/publisher";
import { connect, type RefusedError } from "simurgh/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { toJson } from "../../src/channels/delivery/payload.js";
import { silentLogger } from "../../src/system/logger.js";
import { eventually, plainChat, startRoom } from "../ai/chats.js";
import { sdks } from "../ai/sdks.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { nextJson, openWire, sendJson } from "../support/clients/wire-client.js";
import { settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { startPolling } from "../support/transports/poll-client.js";

const SECRET = "s3cret";
const reason = "it failed";
const failure = (fields: object) => Object.assign(new Error(reason), fields);

class RequestError extends Error {
  readonly config = { authorization: SECRET };

  toJSON() {
    return { message: this.message, config: this.config };
  }
}

const apiCallError = new APICallError({
  message: reason,
  url: `https://provider.example/?key=${SECRET}`,
  requestBodyValues: { system: SECRET },
  responseHeaders: { cookie: SECRET },
});

const circular = failure({ key: SECRET, size: 1n });
Object.assign(circular, { request: { error: circular } });

const foreign = (fields: string): Error =>
  runInNewContext(`Object.assign(new TypeError("${reason}"), { key: "${SECRET}", ${fields} })`);

/** Each error, and the code that the client may get. */
const errors: readonly (readonly [string, Error, string?])[] = [
  ["a plain error", new Error(reason)],
  ["APICallError", apiCallError],
  ["a string code", failure({ code: "ENOENT", path: SECRET }), "ENOENT"],
  ["a number as code", failure({ code: 7 })],
  ["an object as code", failure({ code: { key: SECRET } })],
  ["a field named reason", failure({ reason: SECRET })],
  ["a field named phx_ref", failure({ phx_ref: "1", key: SECRET })],
  ["toJSON in its class", new RequestError(reason)],
  ["its own toJSON", failure({ toJSON: () => ({ key: SECRET }) })],
  ["a toJSON that throws", failure({ toJSON: () => expect.fail(SECRET) })],
  ["a cause", failure({ cause: new Error(SECRET) })],
  ["AggregateError", Object.assign(new AggregateError([apiCallError], reason), { key: SECRET })],
  ["DOMException", Object.assign(new DOMException(reason, "AbortError"), { key: SECRET })],
  ["fields that JSON can't write", circular],
  ["another realm", foreign('code: "EPERM"'), "EPERM"],
  [
    "another realm, with a tag and toJSON",
    foreign('[Symbol.toStringTag]: "Own", toJSON() { return this.key; }'),
  ],
];

class Box {
  readonly content: unknown;

  constructor(content: unknown) {
    this.content = content;
  }
}

const nest = (depth: number, inner: unknown): unknown => (depth === 0 ? inner : [nest(depth - 1, inner)]);

interface Case {
  readonly name: string;
  readonly value: object;
  readonly expected: object;
}

const cases: readonly Case[] = errors.flatMap(([kind, given, code]) => {
  const whole = code === undefined ? { reason } : { reason, code };
  const part = code === undefined ? reason : whole;

  const places: [string, object, object][] = [
    ["as the whole value", given, whole],
    ["as the reason", { reason: given }, { reason }],
    ["in a field", { a: given, b: 1 }, { a: part, b: 1 }],
    ["in a list", { a: [1, { b: given }, given] }, { a: [1, { b: part }, part] }],
    ["in an instance", { a: new Box(given) }, { a: { content: part } }],
    ["in a frozen object", Object.freeze({ a: Object.freeze([given]) }), { a: [part] }],
    ["without a prototype", Object.assign(Object.create(null), { a: given }), { a: part }],
    ["as the result of toJSON", { a: { toJSON: () => given } }, { a: part }],
    ["in the result of toJSON", { toJSON: () => ({ a: [given] }) }, { a: [part] }],
    [
      "beside a second toJSON",
      { a: { toJSON: () => ({ b: given, toJSON: () => given }) } },
      { a: { b: part } },
    ],
    [
      "behind a getter",
      { a: Object.defineProperty({}, "b", { get: () => given, enumerable: true }) },
      { a: { b: part } },
    ],
    ["deeply nested", { a: nest(30, given) }, { a: nest(30, part) }],
  ];
  return places.map(([place, value, expected]) => ({ name: `${kind}, ${place}`, value, expected }));
});

/** The number at the end of a topic chooses the case. */
const valueAt = (topic: string): object => cases[Number(topic.split(":").at(-1))]?.value ?? {};

/** `receive` makes the server send the value of a topic, and resolves with what has arrived. */
async function expectAll(receive: (topic: string) => Promise<unknown>, chosen = cases): Promise<void> {
  const received: Record<string, unknown> = {};
  for (const one of chosen) received[one.name] = await receive(`room:${cases.indexOf(one)}`);

  expect(received).toEqual(Object.fromEntries(chosen.map(({ name, expected }) => [name, expected])));
}

/** For the ways that are slow, or that share their encoding with others. */
const apiCallCases = cases.filter(({ name }) => name.startsWith("APICallError"));
const wholeCases = cases.filter(({ value }) => errors.some(([, given]) => given === value));

const key = "key-of-at-least-20-bytes";
const plain = () => channel<AnyEvents>();
const room = () => channel<AnyEvents>().state((): { kept?: unknown } => ({}));
const people = presence<object>({ name: "people" });
const fetched = presence<object>({
  name: "fetched",
  fetch: (topic, list) =>
    Object.fromEntries(
      Object.entries(list).map(([name, { metas }]) => [
        name,
        { metas, ...{ inner: { toJSON: () => valueAt(topic) } } },
      ]),
    ),
});

function start(route: AnyChannel) {
  // The table has channels of all types.
  const sockets = { "/socket": { socket: socket().channel("room:*", route as never), longpoll: true } };
  const endpoint = createEndpoint({
    sockets,
    store: memoryStore(),
    logger: silentLogger,
    presence: [people, fetched],
    api: { keys: [key] },
  });
  onTestFinished(() => endpoint.stop());
  return endpoint;
}

type Endpoint = ReturnType<typeof start>;

async function open(endpoint: Endpoint, topic: string) {
  const untyped: { stop(): Promise<void> } = endpoint;
  const client = await connect(untyped);
  return client.channel(topic);
}

async function joined(endpoint: Endpoint, topic: string) {
  const client = await open(endpoint, topic);
  await client.join();
  return client;
}

async function listen(endpoint: Endpoint) {
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  return { port, publisher: createPublisher({ url: `http://127.0.0.1:${port}`, key }) };
}

type Receive = (endpoint: Endpoint, topic: string) => Promise<unknown>;

const responseOf = (answer: Promise<unknown>) => answer.catch(({ response }: RefusedError) => response);
const joinReply: Receive = async (endpoint, topic) => responseOf((await open(endpoint, topic)).join());
const pushReply: Receive = async (endpoint, topic) =>
  responseOf((await joined(endpoint, topic)).push("go", {}));

/** The payload of the last event with this name, after the push `go`. */
const event =
  (name: string, cause?: (endpoint: Endpoint, topic: string) => unknown): Receive =>
  async (endpoint, topic) => {
    const client = await joined(endpoint, topic);
    await (cause ? cause(endpoint, topic) : client.push("go", {}));

    const arrived: unknown[] = [];
    await eventually(async () => arrived.push(...(await client.received(name)))).toBeGreaterThan(0);
    return arrived.at(-1);
  };

const meta: Receive = async (endpoint, topic) => {
  const diff = await event("presence_diff")(endpoint, topic);
  const { phx_ref: _ref, phx_ref_prev: _previous, ...own } = Object(diff).joins.ada.metas[0];
  return own;
};

const onGo = (handler: Parameters<ReturnType<typeof plain>["onOther"]>[0]) => plain().join().onOther(handler);
const refusingRoom = room()
  .join()
  .action("go", ({ topic }) => error(valueAt(topic)));

describe("of an error, only the message and a string code leave the server", () => {
  it.each<[string, AnyChannel, Receive, (readonly Case[])?]>([
    ["join returns it", plain().join(({ topic }) => valueAt(topic)), joinReply],
    ["join refuses with it", plain().join(async ({ topic }) => error(valueAt(topic))), joinReply],
    ["a handler returns it", onGo(({ topic }) => valueAt(topic)), pushReply],
    ["error()", onGo(({ topic }) => error(valueAt(topic))), pushReply],
    ["reply()", onGo(({ topic }) => reply("queued", valueAt(topic))), pushReply],
    ["stop()", onGo(({ topic }) => stop("normal", valueAt(topic))), pushReply],
    ["socketRef().reply", onGo((ch) => ch.socketRef()?.reply(error(valueAt(ch.topic)))), pushReply],
    ["ch.push", onGo((ch) => ch.push("said", valueAt(ch.topic))), event("said")],
    ["ch.broadcast", onGo((ch) => ch.broadcast("said", valueAt(ch.topic))), event("said")],
    [
      "endpoint.broadcast",
      plain().join(),
      event("said", (endpoint, topic) => endpoint.broadcast(topic, "said", valueAt(topic))),
    ],
    [
      "endpoint.localBroadcast",
      plain().join(),
      event("said", (endpoint, topic) => endpoint.localBroadcast(topic, "said", valueAt(topic))),
    ],
    [
      "intercept",
      onGo((ch) => ch.broadcast("said", {})).intercept("said", (ch) => ch.push("said", valueAt(ch.topic))),
      event("said"),
    ],
    [
      "history",
      onGo((ch) => ch.broadcast("said", valueAt(ch.topic))).history("said"),
      async (endpoint, topic) => {
        await event("said")(endpoint, topic);
        return (await endpoint.history(topic, "-1")).messages[0]?.payload;
      },
    ],
    ["presence.track", onGo((ch) => void people.track(ch, "ada", valueAt(ch.topic))), meta],
    [
      "presence.update",
      onGo((ch) => {
        people.track(ch, "ada", {});
        people.update(ch, "ada", () => valueAt(ch.topic));
      }),
      meta,
    ],
    [
      "an action returns it",
      room()
        .join()
        .action("go", ({ topic }) => valueAt(topic)),
      pushReply,
    ],
    ["an action refuses with it", refusingRoom, pushReply],
    [
      "endpoint.room().call",
      refusingRoom,
      async (endpoint, topic) => {
        await joined(endpoint, topic);
        return Object(await Object(endpoint.room(topic)).call("go")).response;
      },
    ],
    [
      "enter",
      room()
        .join()
        .enter(({ topic }) => error(valueAt(topic))),
      joinReply,
    ],
    [
      "an initializer",
      plain()
        .state<object>(async (topic) => error(valueAt(topic)))
        .join(),
      joinReply,
    ],
    [
      "room.broadcast",
      room()
        .join()
        .action("go", (room) => room.broadcast("said", valueAt(room.topic))),
      event("said"),
    ],
    [
      "a task's update",
      room()
        .join()
        .task("work", (task) => task.update((room) => room.broadcast("said", valueAt(room.topic))))
        .action("go", (room) => room.start("work")),
      event("said"),
      apiCallCases,
    ],
    [
      "a view",
      plain()
        .state((topic) => ({ topic }))
        .join()
        .view(({ topic }) => valueAt(topic)),
      async (endpoint, topic) =>
        Object(await (await joined(endpoint, topic)).received("room_state"))[0].state,
    ],
  ])("%s", async (_way, route, receive, chosen) => {
    const endpoint = start(route);
    await expectAll((topic) => receive(endpoint, topic), chosen);
  });

  /** These values are always a field of a larger one. */
  it.each<[string, AnyChannel, Receive]>([
    [
      "a presence's fetch",
      onGo((ch) => void fetched.track(ch, "ada", {})),
      async (endpoint, topic) => Object(await event("presence_diff")(endpoint, topic)).joins.ada.inner,
    ],
    [
      "the fields of .presence",
      channel<object, { inner?: object }>()
        .join((ch) => void Object.assign(ch.assigns, { inner: valueAt(ch.topic) }))
        .presence(z.object({}), ({ inner }) => ({ inner })),
      async (endpoint, topic) => {
        const client = await joined(endpoint, topic);
        await Object(client).setPresence({});
        const [{ joins }] = Object(await client.received("presence_diff"));
        return Object(Object.values(joins)[0]).metas[0].inner;
      },
    ],
    [
      "a member's assigns",
      room()
        .join((ch) => void Object.assign(ch.assigns, { inner: valueAt(ch.topic) }))
        .enter(() => {})
        .action("go", ({ members }) => Object([...members][0]?.assigns).inner),
      pushReply,
    ],
  ])("%s", async (_way, route, receive) => {
    const endpoint = start(route);
    const nested = cases.filter(({ name }) => /in a (field|list)|an instance|as the result/.test(name));
    await expectAll((topic) => receive(endpoint, topic), nested);
  });

  it("an error that join returns refuses the client", async () => {
    const endpoint = start(plain().join(({ topic }) => valueAt(topic)));

    for (const one of wholeCases) {
      const client = await open(endpoint, `room:${cases.indexOf(one)}`);
      await expect(client.join(), one.name).rejects.toMatchObject({ status: "error" });
    }
  });

  it("a room's state refuses it", async () => {
    const route = room()
      .join()
      .action("go", ({ state, topic }) => {
        state.kept = valueAt(topic);
      });
    const endpoint = start(route);

    for (const one of wholeCases) {
      const client = await joined(endpoint, `room:${cases.indexOf(one)}`);
      await expect(client.push("go", {}), one.name).rejects.toThrow(/state\.\* is a/);
    }
  });

  it("V1, V2 and long poll", async () => {
    const { port } = await listen(start(plain().join(({ topic }) => error(valueAt(topic)))));
    const v1 = await openWire(port, "/socket/websocket?vsn=1.0.0");
    const v2 = await openWire(port, "/socket/websocket?vsn=2.0.0");
    const poller = await startPolling(port);

    await expectAll(async (topic) => {
      await sendJson(v1, { topic, event: "phx_join", payload: {}, ref: "1" });
      return Object(await nextJson(v1)).payload.response;
    }, apiCallCases);
    await expectAll(async (topic) => {
      await sendJson(v2, ["1", "1", topic, "phx_join", {}]);
      return Object(await nextJson(v2))[4].response;
    }, apiCallCases);
    await expectAll(async (topic) => {
      await poller.post(["1", "1", topic, "phx_join", {}]);
      return Object(await poller.messages())[0][4].response;
    }, apiCallCases);
  });

  it("the HTTP API's answer to a call, and to its retry", async () => {
    const { publisher } = await listen(start(refusingRoom));
    const call = async (topic: string) =>
      Object(await Object(publisher.room(topic)).call("go", {}, { id: topic })).response;

    await expectAll(call, apiCallCases);
    await expectAll(call, apiCallCases);
  });

  it.each<[string, (publisher: Publisher, value: object) => unknown, (body: object) => unknown]>([
    [
      "broadcast",
      (publisher, value) => publisher.broadcast("a", "said", value),
      (body) => Object(body).messages[0].payload,
    ],
    [
      "payload",
      (publisher, value) => Object(publisher.room("a")).call("go", value),
      (body) => Object(body).payload,
    ],
    [
      "assigns",
      (publisher, assigns) => Object(publisher.room("a")).call("go", {}, { assigns }),
      (body) => Object(body).assigns,
    ],
  ])("the publisher's %s", async (_way, send, read) => {
    let body = "";
    const fetch = async (url: string, init: RequestInit) => {
      body = String(init.body);
      return Response.json({ status: "ok" }, { status: url.endsWith("broadcast") ? 202 : 200 });
    };
    const publisher = createPublisher({ url: "http://127.0.0.1", key, fetch });

    await expectAll(async (topic) => {
      await send(publisher, valueAt(topic));
      return read(JSON.parse(body));
    });
  });

  it("PostgreSQL's outbox", () =>
    expectAll(async (topic) => {
      let stored = "";
      const query = async (_text: string, values: unknown[]) => {
        stored = String(values[2]);
      };
      await broadcast({ query }, topic, "said", valueAt(topic));
      return JSON.parse(stored);
    }));

  describe("in a cluster", () => {
    const cluster = useRoomCluster();

    it("a reply from another node, and the stored reply to a retry", async () => {
      const nodes = await cluster().startThree(refusingRoom);

      for (const { endpoint } of nodes)
        await expectAll(
          async (topic) => (await settled(endpoint.room(topic).call("go", {}, { id: topic }))).response,
          apiCallCases,
        );
    });
  });

  describe.each(sdks)("in a chat with $name", (sdk) => {
    it("the outputs of tools, data parts and metadata", async () => {
      const all = Object.fromEntries(cases.map(({ name, value }) => [name, { value }]));
      const chunks: UIMessageChunk[] = [
        // The SDK merges the two.
        { type: "start", messageMetadata: { failure: apiCallError } },
        { type: "message-metadata", messageMetadata: { failure: apiCallError } },
        { type: "tool-input-available", toolCallId: "a", toolName: "find", input: {} },
        { type: "tool-output-available", toolCallId: "a", output: all },
        { type: "data-note", data: all },
        { type: "finish", finishReason: "stop" },
      ];
      const stream = new ReadableStream<UIMessageChunk>({
        start(output) {
          for (const chunk of chunks) output.enqueue(chunk);
          output.close();
        },
      });
      const chat = await startRoom(sdk, () => stream);

      await chat.refusalOf("chat_ask", { id: "q", parts: [{ type: "text", text: "Hello" }] });
      await eventually(async () => Object(await chat.stored()).answer).toBe("done");

      const answer = (await chat.stored()).messages.at(-1);
      const sent = JSON.parse(toJson(all));
      expect(answer).toMatchObject({
        metadata: { failure: reason },
        parts: [{ output: sent }, { data: sent }],
      });
      expect(JSON.stringify(answer)).not.toContain(SECRET);
    });

    it("the refusal of answer", async () => {
      const refusal = error(Object.assign(new Error(reason), { reason: SECRET }));
      const chat = await startRoom(sdk, () => refusal);
      const page = plainChat(sdk, { transport: chat.transport() });

      await page.sendMessage({ text: "Hello" });
      expect(page.error?.message).toBe(reason);
    });
  });
});

describe("other values", () => {
  const twice = { n: 1 };

  it.each<[string, unknown]>([
    ["dates and URLs", [new Date(0), new URL("https://example.com")]],
    [
      "the key that toJSON gets",
      { a: { toJSON: (name: string) => name }, b: [{ toJSON: (name: string) => name }] },
    ],
    ["a toJSON that returns nothing", { a: { toJSON() {} } }],
    ["boxed values and a Buffer", [Object(1), Object("a"), Buffer.of(1)]],
    ["a key named __proto__", { ...JSON.parse('{"__proto__":{"a":1}}'), b: Buffer.of(1) }],
    ["an object that only looks like an error", { name: "Error", message: "a", stack: "b", key: "c" }],
    ["an object of another realm", runInNewContext('({ name: "Error", message: "a", list: [{}] })')],
    [
      "an inherited getter",
      Object.create(Object.create({}, { b: { enumerable: true, get: expect.unreachable } }), {
        a: { value: 1, enumerable: true },
      }),
    ],
    ["an object that occurs twice", [twice, twice]],
    ["a deep list", nest(1_000, 1)],
  ])("are written as JSON.stringify writes them: %s", (_name, value) => {
    expect(toJson(value)).toBe(JSON.stringify(value));
  });

  it("an error is found at any depth, and the value stays as it is", () => {
    const inner = { apiCallError };
    expect(toJson(nest(1_000, inner))).toBe(JSON.stringify(nest(1_000, { apiCallError: reason })));
    expect(inner.apiCallError).toBe(apiCallError);
  });

  it("a message that is no text isn't sent", () => {
    expect(toJson(failure({ message: { key: SECRET } }))).toBe('{"reason":""}');
  });

  it("a value that contains itself is refused", () => {
    const loop: Record<string, unknown> = {};
    Object.assign(loop, { left: loop, right: loop });
    expect(() => toJson(loop)).toThrow(/circular/);
  });
});
