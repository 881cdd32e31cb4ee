/** Every kind of value through every way out: it arrives as it was sent, or the call fails and names the field. */
import { inspect } from "node:util";
import { runInNewContext } from "node:vm";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { connect, setPresence } from "../../src/client-node.js";
import {
  channel,
  createEndpoint,
  error,
  memoryStore,
  phoenixToken,
  presence,
  socket,
  stop,
} from "../../src/index.js";
import { broadcast as broadcastInTransaction } from "../../src/postgres.js";
import { createPublisher } from "../../src/publisher.js";
import { connect as connectInTest } from "../../src/testing/index.js";
import { eventually, startRoom } from "../ai/chats.js";
import { sdk7 } from "../ai/sdks.js";
import { MemoryLogger } from "../support/channels/node.js";
import { until } from "../support/wait.js";

const KEY = "the-key-of-a-server-of-the-shop";
/** Users can choose keys, so the log must not have it. */
const FIELD = "due73914682";

class Money {
  readonly #cents = 5;
  get cents() {
    return this.#cents;
  }
}
class Euro extends Money {}

class Row {
  id = 1;
  save = () => {};
  get title() {
    return "computed";
  }
}

const lost: Record<string, () => unknown> = {
  "an invalid date": () => new Date(""),
  "a library's invalid date": () => ({ toJSON: () => null, valueOf: () => Number.NaN }),
  NaN: () => Number.NaN,
  Infinity: () => Number.POSITIVE_INFINITY,
  "-Infinity in a list": () => [1, Number.NEGATIVE_INFINITY],
  "undefined in a list": () => [undefined],
  "a function in a list": () => [() => {}],
  "a symbol": () => Symbol("open"),
  "a bigint": () => 1n,
  "an ArrayBuffer": () => new ArrayBuffer(2),
  "a Uint8Array": () => Uint8Array.of(1),
  "a DataView": () => new DataView(new ArrayBuffer(2)),
  "a Blob": () => new Blob(["a"]),
  "a File with a field": () => Object.assign(new File(["a"], "a.txt"), { path: "a.txt" }),
  "a Map": () => new Map([[1, 2]]),
  "a Map of another realm": () => runInNewContext("new Map([[1, 2]])"),
  "a Set": () => new Set([1]),
  "an iterator": () => new Map([[1, 2]]).values(),
  "a RegExp": () => /a/,
  Headers: () => new Headers({ a: "b" }),
  URLSearchParams: () => new URLSearchParams("a=b"),
  "a nested promise": () => [Promise.resolve(1)],
  "a query that wasn't awaited": () => [{ table: "cards", ["th" + "en"]() {} }],
  "an instance with only private fields": () => new Euro(),
  "an object that only inherits": () => Object.create({ size: 1 }),
  "a date from toJSON": () => ({ toJSON: () => new Date(0) }),
  "NaN in an instance": () => Object.assign(new Row(), { id: Number.NaN }),
  "a Set from toJSON": () => ({ toJSON: () => ({ tags: new Set([1]) }) }),
};

const kept: Record<string, [make: () => unknown, arrives: unknown]> = {
  "plain data": [() => [null, {}, [], "null {}", -1.5, true], [null, {}, [], "null {}", -1.5, true]],
  "a number above 2^53": [() => [2 ** 60, 1e21, 0.1 + 0.2], [2 ** 60, 1e21, 0.1 + 0.2]],
  "undefined in an object": [() => ({ a: undefined, b: 1 }), { b: 1 }],
  "an instance": [() => new Row(), { id: 1 }],
  "an empty instance": [
    () =>
      new (class Interval {
        toPostgres() {}
      })(),
    {},
  ],
  "an object without a prototype": [() => Object.create(null), {}],
  "a valid date": [() => new Date(0), "1970-01-01T00:00:00.000Z"],
  toJSON: [() => Object.assign(new Map(), { toJSON: () => [1] }), [1]],
  "null from toJSON": [() => ({ toJSON: () => null }), null],
  "a Buffer": [() => Buffer.of(1), { type: "Buffer", data: [1] }],
};

type Payload = Record<string, unknown>;

async function open(payload: Payload) {
  const anything = z.unknown();
  const arrived: unknown[] = [];
  const errors: unknown[] = [];
  const note = (value: unknown) => void arrived.push(value);

  const people = presence<Payload>();
  const named = presence<Payload, Payload>({
    name: "named",
    fetch: (_topic, list) =>
      Object.fromEntries(
        Object.entries(list).map(([id, one]) => [
          id,
          { ...one, metas: one.metas.map(({ phx_ref }) => ({ phx_ref })), ...payload },
        ]),
      ),
  });

  const plain = channel<Record<string, object>>()
    .history("kept")
    .intercept("seen", (ch) => ch.push("sent", payload))
    .join(() => {})
    .on("take", anything, (_ch, given) => note(given))
    .on("reply", () => payload)
    .on("error", () => error(payload))
    .on("stop", () => stop("normal", payload))
    .on("later", (ch) => void setTimeout(ch.socketRef()?.reply ?? expect.unreachable, 0, payload))
    .on("push", (ch) => ch.push("sent", payload))
    .on("broadcast", (ch) => ch.broadcast("sent", payload))
    .on("keep", (ch) => ch.broadcast("kept", payload))
    .on("track", (ch) => void (people.track(ch, "ada", payload).ok && note(people.list(ch))))
    .on("fetch", (ch) => void named.track(ch, "ada", { email: "secret" }));

  const room = channel<Record<string, object>>()
    .state(() => ({}))
    .join(() => {})
    .task("send", { retryMs: 0 }, (task) => task.update((room) => room.broadcast("sent", payload)))
    .action("take", anything, (_room, given) => note(given))
    .action("assigns", (_room, _given, assigns) => note(assigns))
    .action("reply", () => payload)
    .action("broadcast", (room) => room.broadcast("sent", payload))
    .action("start", (room) => room.start("send"))
    .on("call", (ch) => ch.call("take", payload))
    .on("assign", (ch) => void Object.assign(ch.assigns, payload));

  const empty = () => channel().state(() => ({}));
  const app = socket()
    .channel("plain", plain)
    .channel("room", room)
    .channel(
      "params",
      channel().join(anything, (_ch, params) => note(params)),
    )
    .channel(
      "cursors",
      channel()
        .presence(z.looseObject({}).transform((meta) => note(meta) ?? meta))
        .join(() => {}),
    )
    .channel(
      "join reply",
      channel().join(() => payload),
    )
    .channel(
      "refusal",
      channel()
        .state(() => error(payload))
        .join(() => {}),
    )
    .channel(
      "member",
      empty()
        .join((ch) => void Object.assign(ch.assigns, payload))
        .enter((room) => note(room.member?.assigns)),
    )
    .channel(
      "view",
      empty()
        .join(() => {})
        .view(() => payload),
    );

  const logger = new MemoryLogger();
  const endpoint = createEndpoint({
    sockets: { "/socket": app },
    presence: [people, named],
    store: memoryStore(),
    api: { path: "/api", keys: [KEY] },
    logger,
    onError: (cause) => void errors.push(cause),
  });
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  const client = connect(`ws://127.0.0.1:${port}/socket`);
  onTestFinished(() => client.disconnect());

  async function join(topic: string) {
    const joined = client.channel(topic);
    for (const event of ["sent", "kept"]) joined.on(event, note);
    await joined.join();
    return joined;
  }

  return {
    endpoint,
    client,
    logger,
    arrived,
    errors,
    note,
    join,
    push: async (topic: string, event: string, given?: Payload) => (await join(topic)).push(event, given),
    publisher: createPublisher({ url: `http://127.0.0.1:${port}/api`, key: KEY }),
  };
}

type Scene = Awaited<ReturnType<typeof open>>;

const responseOf = (cause: unknown): unknown => Object(cause).response;
const never = new Promise(() => {});

/** Each sends the payload. What it resolves with counts as arrived, and what it throws as reported. */
const ways: Record<string, (scene: Scene, payload: Payload) => unknown> = {
  "a client's push": ({ push }, payload) => push("plain", "take", payload),
  "a client's action": ({ push }, payload) => push("room", "take", payload),
  "a client's params": ({ client }, payload) => client.channel("params").join(payload),
  "a client's params function": ({ client }, payload) => client.channel("params").join(() => payload),
  "a client's presence": async ({ join }, payload) => setPresence(await join("cursors"), payload as never),
  "a push in a test": async ({ endpoint }, payload) => {
    const plain = (await connectInTest(endpoint)).channel("plain");
    await plain.join();
    await plain.push("take", payload);
  },

  "a reply": ({ push }) => push("plain", "reply"),
  "error(…)": ({ push }) => push("plain", "error").catch(responseOf),
  "stop(…)": ({ push }) => push("plain", "stop"),
  "a later reply": ({ push }) => push("plain", "later"),
  "a join reply": ({ client }) => client.channel("join reply").join(),
  "ch.push": ({ push }) => push("plain", "push"),
  "ch.broadcast": ({ push }) => push("plain", "broadcast"),
  "a broadcast with history": ({ push }) => push("plain", "keep"),
  intercept: ({ join, endpoint }) =>
    join("plain").then(() => endpoint.broadcast("plain", "seen", {} as never)),
  "endpoint.broadcast": ({ join, endpoint }, payload) =>
    join("plain").then(() => endpoint.broadcast("plain", "sent", payload as never)),
  "endpoint.localBroadcast": ({ join, endpoint }, payload) =>
    join("plain").then(() => endpoint.localBroadcast("plain", "sent", payload as never)),
  "a presence's meta": ({ push }) => push("plain", "track"),

  "an action's reply": ({ push }) => push("room", "reply"),
  "room.broadcast": ({ push }) => push("room", "broadcast"),
  "a task's broadcast": ({ push }) => push("room", "start"),
  "an initializer's refusal": ({ join }) => join("refusal").catch(responseOf),
  "ch.call": ({ push }) => push("room", "call"),
  "an action's assigns": async ({ join }) => {
    const room = await join("room");
    await room.push("assign");
    await room.push("assigns");
  },
  "a member's assigns": ({ join }) => join("member").then(() => never),
  "endpoint.room().call": ({ endpoint }, payload) => endpoint.room("room").call("take", payload),
  "the assigns of a call": ({ endpoint }, assigns) => endpoint.room("room").call("assigns", {}, { assigns }),

  "publisher.broadcast": ({ join, publisher }, payload) =>
    join("plain").then(() => publisher.broadcast("plain", "sent", payload)),
  "a publisher's call": ({ publisher }, payload) => publisher.room("room").call("take", payload),
  "a publisher's assigns": ({ publisher }, assigns) =>
    publisher.room("room").call("assigns", {}, { assigns }),
  "a transaction's broadcast": ({ note }, payload) =>
    broadcastInTransaction(
      { query: async (_sql, [, , text = ""]) => note(JSON.parse(text)) },
      "plain",
      "sent",
      payload,
    ),
  "a Phoenix token": (_scene, payload) => {
    const tokens = phoenixToken({ secret: KEY, salt: "user" });
    return tokens.verify(tokens.sign(payload as never));
  },
};

/** The values of `FIELD`, at any depth. */
function fieldsIn(value: unknown): unknown[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) => (key === FIELD ? [child] : fieldsIn(child)));
}

const messageOf = (cause: unknown): string => `${Object(cause).message} ${Object(cause).cause?.message}`;

async function send(way: (typeof ways)[string], value: unknown) {
  vi.spyOn(console, "warn").mockReturnValue();
  onTestFinished(() => void vi.restoreAllMocks());

  const payload = { [FIELD]: value };
  const scene = await open(payload);
  const isNamed = () => scene.errors.some((cause) => messageOf(cause).includes(FIELD));

  void (async () => way(scene, payload))().then(scene.note, (cause) => scene.errors.push(cause));
  await until(() => isNamed() || fieldsIn(scene.arrived).length > 0, "the value arrives or is refused");

  return {
    isNamed: isNamed(),
    arrived: fieldsIn(scene.arrived),
    log: inspect(scene.logger.lines, { depth: null }),
  };
}

describe.each(Object.entries(ways))("%s", (_way, way) => {
  it.each(Object.entries(lost))("refuses %s", async (_kind, make) => {
    const { isNamed, arrived, log } = await send(way, make());

    expect({ isNamed, arrived }).toEqual({ isNamed: true, arrived: [] });
    expect(log).not.toContain(FIELD);
  });

  it("carries all other values", async () => {
    const rows = Object.entries(kept);
    const { arrived } = await send(way, Object.fromEntries(rows.map(([kind, [make]]) => [kind, make()])));

    expect(arrived[0]).toEqual(Object.fromEntries(rows.map(([kind, [, arrives]]) => [kind, arrives])));
  });

  it("carries the message of an error", async () => {
    const { arrived } = await send(way, new RangeError("too late"));
    expect(JSON.stringify(arrived[0])).toContain("too late");
  });
});

describe("a view", () => {
  it.each(Object.entries(lost).filter(([kind]) => kind !== "a bigint"))(
    "is sent with %s, and reported once",
    async (_kind, make) => {
      const payload = { [FIELD]: make() };
      const { join, errors, logger, endpoint } = await open(payload);

      expect((await join("view")).state).toEqual(JSON.parse(JSON.stringify(payload)));
      await (await connectInTest(endpoint)).channel("view").join();

      await until(() => errors.length > 0, "onError is called");
      expect(errors.map(messageOf)).toEqual([expect.stringContaining(`view.${FIELD}`)]);
      expect(logger.at("error")).toEqual(["view lost a value"]);
      expect(inspect(logger.lines, { depth: null })).not.toContain(FIELD);
    },
  );

  it("isn't reported for other values", async () => {
    const rows = Object.entries(kept);
    const { join, logger } = await open(Object.fromEntries(rows.map(([kind, [make]]) => [kind, make()])));

    expect((await join("view")).state).toEqual(
      Object.fromEntries(rows.map(([kind, [, arrives]]) => [kind, arrives])),
    );
    expect(logger.at("error")).toEqual([]);
  });
});

it("an AI answer keeps a tool's result that JSON changes, and the loss is reported", async () => {
  const answer = vi.fn(
    () =>
      new ReadableStream({
        start(output) {
          output.enqueue({ type: "tool-input-available", toolCallId: "a", toolName: "refund", input: {} });
          output.enqueue({ type: "tool-output-available", toolCallId: "a", output: { fee: Number.NaN } });
          output.enqueue({ type: "finish", finishReason: "stop" });
          output.close();
        },
      }),
  );
  const chat = await startRoom(sdk7, answer);

  await chat.refusalOf("chat_ask", { id: "q", parts: [{ type: "text", text: "Hello" }] });
  await eventually(async () => Object(await chat.stored()).answer).toBe("done");

  expect((await chat.stored()).messages.at(-1)).toMatchObject({ parts: [{ output: { fee: null } }] });
  expect(answer).toHaveBeenCalledOnce();
  expect(chat.logger.error.mock.calls).toEqual([
    ["task lost a value", { topic: "ai", error: expect.stringContaining("is NaN") }],
  ]);
});

it("a presence is sent as fetch has made it, even with a value that JSON changes, and the loss is reported", async () => {
  const { join, note, arrived, errors } = await open({ [FIELD]: Number.NaN });
  const plain = await join("plain");
  plain.on("presence_diff", note);
  await plain.push("fetch");

  await until(() => arrived.length > 0 && errors.length > 0, "the diff arrives, and onError is called");
  expect(arrived).toEqual([
    { joins: { ada: { metas: [{ phx_ref: expect.any(String) }], [FIELD]: null } }, leaves: {} },
  ]);
  expect(errors.map(messageOf)).toEqual([expect.stringContaining(FIELD)]);
});

it("the log of a refused broadcast has the application's line", async () => {
  const { push, logger } = await open({ [FIELD]: Number.NaN });
  await push("plain", "broadcast").catch(responseOf);

  expect(inspect(logger.lines, { depth: null })).toContain("values.test.ts");
});
