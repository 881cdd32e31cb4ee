/** No line that Simurgh words has a value from a payload. */
import { inspect } from "node:util";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { type } from "arktype";
import * as v from "valibot";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import * as mini from "zod/mini";
import { z as z3 } from "zod/v3";
import { withAnswers } from "../../src/ai.js";
import { connect, setPresence } from "../../src/client-node.js";
import { channel, createEndpoint, memoryStore, socket } from "../../src/index.js";
import { createPublisher } from "../../src/publisher.js";
import { withDocument } from "../../src/yjs.js";
import { documentProvider } from "../../src/yjs-client.js";
import { chatChannel } from "../ai/chats.js";
import { sdk7 } from "../ai/sdks.js";
import { MemoryLogger } from "../support/channels/node.js";
import { until } from "../support/wait.js";

/** Digits, so that it can also be a number. JSON.parse quotes ten characters. */
const SECRET = "73914682";
const KEY = "the-key-of-a-server-of-the-shop";

type Schema = StandardSchemaV1<Record<string, unknown>>;
type Fields = Record<string, unknown>;

const named = z.object({ name: z.string() });

async function open(schema: Schema) {
  const consoles = (["warn", "error"] as const).map((level) => vi.spyOn(console, level).mockReturnValue());
  onTestFinished(() => void vi.restoreAllMocks());

  const plain = channel()
    .presence(schema)
    .join(() => {})
    .on("say", schema, () => {});
  const room = channel()
    .state(() => ({}))
    .join(() => {})
    .task("mail", { retryMs: 0 }, () => Promise.reject(new Error("no mail server")))
    .action("say", schema, () => {})
    .action("mail", named, (room, { name }) => void room.start("mail", name))
    .action("date", named, (room, { name }) => void Reflect.set(room.state, name, new Date()))
    .action("pollute", named, (_room, { name }) => void Reflect.set(Object.prototype, name, 1));
  const chat = withAnswers(chatChannel, {
    readUIMessageStream: sdk7.ai.readUIMessageStream,
    answer: () => expect.unreachable(),
    bodySchema: schema,
    metadataSchema: schema,
    messageMetadataSchema: schema,
  });
  const app = socket()
    .channel("plain", plain)
    .channel(
      "params",
      channel().join(schema, () => {}),
    )
    .channel("room", room)
    .channel("chat", chat)
    .channel("doc", withDocument(channel().join(schema, () => ({ canWrite: true }))));

  const logger = new MemoryLogger();
  const onError = vi.fn();
  const endpoint = createEndpoint({
    sockets: { "/socket": app },
    store: memoryStore(),
    api: { path: "/api", keys: [KEY] },
    logger,
    onError,
  });
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  const client = connect(`ws://127.0.0.1:${port}/socket`);
  onTestFinished(() => client.disconnect());

  const consoleLines = () => consoles.flatMap((spy) => spy.mock.calls);
  return {
    port,
    endpoint,
    client,
    logger,
    publisher: createPublisher({ url: `http://127.0.0.1:${port}/api`, key: KEY }),
    async join(topic: string) {
      const joined = client.channel(topic);
      await joined.join();
      return joined;
    },
    untilConsole: () => until(() => consoleLines().length > 0, "the console has a warning"),
    /** The log at all levels, what `onError` got, and the console. */
    written: () => inspect([logger.lines, onError.mock.calls, consoleLines()], { depth: null }),
  };
}

type Scene = Awaited<ReturnType<typeof open>>;

const responseOf = (error: unknown): unknown => Object(error).response;

async function ask({ join }: Scene, fields: Fields): Promise<unknown> {
  const question = { id: "q", parts: [{ type: "text", text: "A" }], ...fields };
  return (await join("chat")).push("chat_ask", question).catch(responseOf);
}

interface Entrance {
  readonly name: string;
  readonly isLogged: boolean;
  /** Resolves with the sender's reply, if the sender waits for one. */
  send(scene: Scene, payload: Fields): Promise<unknown>;
}

const entrances: readonly Entrance[] = [
  {
    name: "join params",
    isLogged: false,
    send: ({ client }, payload) => client.channel("params").join(payload).catch(responseOf),
  },
  {
    name: "a handler",
    isLogged: true,
    send: async ({ join }, payload) => (await join("plain")).push("say", payload).catch(responseOf),
  },
  {
    name: "an action",
    isLogged: true,
    send: async ({ join }, payload) => (await join("room")).push("say", payload).catch(responseOf),
  },
  {
    name: "a call on the server",
    isLogged: true,
    send: ({ endpoint }, payload) => endpoint.room("room").call("say", payload).then(responseOf),
  },
  {
    name: "the HTTP API",
    isLogged: true,
    send: ({ publisher }, payload) => publisher.room("room").call("say", payload).then(responseOf),
  },
  { name: "a chat's body", isLogged: false, send: (scene, body) => ask(scene, { request: { body } }) },
  {
    name: "a chat's metadata",
    isLogged: false,
    send: (scene, metadata) => ask(scene, { request: { metadata } }),
  },
  { name: "a question's metadata", isLogged: false, send: (scene, metadata) => ask(scene, { metadata }) },
  {
    name: "a push that nobody awaits",
    isLogged: true,
    async send({ join, untilConsole }, payload) {
      void (await join("plain")).push("say", payload);
      await untilConsole();
    },
  },
  {
    name: "presence",
    isLogged: true,
    async send({ join, untilConsole }, payload) {
      setPresence(await join("plain"), payload);
      await untilConsole();
    },
  },
];

/** The same schema in each library. All fields are optional. */
const schemas: Readonly<Record<string, Schema>> = {
  Valibot: v.partial(
    v.strictObject({
      password: v.pipe(v.string(), v.regex(/[a-z]/)),
      role: v.picklist(["guest"]),
      users: v.record(v.string(), v.object({ age: v.number() })),
      list: v.array(v.object({ age: v.number() })),
    }),
  ),
  Zod: z
    .strictObject({
      password: z.string().regex(/[a-z]/, { error: ({ input }) => `${input} has no letter` }),
      role: z.enum(["guest"]),
      users: z.record(z.number(), z.object({ age: z.number() })),
      list: z.array(z.object({ age: z.number() })),
    })
    .partial(),
  ArkType: type({
    "+": "reject",
    "password?": /[a-z]/,
    "role?": "'guest'",
    "users?": { "[string]": { age: "number" } },
    "list?": type({ age: "number" }).array(),
  }),
};

/** A payload, and the paths that the log may name. Zod reports an unexpected key at its object. */
const mistakes: readonly (readonly [string, Fields, RegExp])[] = [
  ["a weak password", { password: SECRET }, /^payload\.password$/],
  ["a wrong type", { password: Number(SECRET) }, /^payload\.password$/],
  ["an unknown choice", { role: SECRET }, /^payload\.role$/],
  ["a record's key", { users: { [SECRET]: { age: "old" } } }, /^payload\.users\.\*\.age$/],
  ["an item of a list", { list: [{ age: SECRET }] }, /^payload\.list\.\*\.age$/],
  ["an unexpected key", { [SECRET]: 1 }, /^payload(\.\*)?$/],
];

const loggedIssues = ({ logger }: Scene) => logger.lines.flatMap(({ fields }) => fields.issue ?? []);

describe.each(Object.entries(schemas))("when %s rejects", (_library, schema) => {
  it.each(entrances)("$name, only the sender gets the values", async ({ send, isLogged }) => {
    for (const [mistake, payload, path] of mistakes) {
      const scene = await open(schema);
      const reply = await send(scene, payload);

      expect(scene.written(), mistake).not.toContain(SECRET);
      expect(loggedIssues(scene), mistake).toEqual(isLogged ? [expect.stringMatching(path)] : []);

      const { issues = [] } = await schema["~standard"].validate(payload);
      if (reply !== undefined) expect(reply).toMatchObject({ issues: [{ message: issues[0]?.message }] });
      vi.restoreAllMocks();
    }
  });
});

const tree: z.ZodType<Fields, Fields> = z.object({
  password: z.number().optional(),
  get child() {
    return tree.optional();
  },
});

const custom: Schema = {
  "~standard": {
    version: 1,
    vendor: "custom",
    validate: (value) => ({ issues: [{ message: JSON.stringify(value), path: [{ key: SECRET }] }] }),
  },
};

it.each<[string, Schema, string]>([
  ["Zod 3", z3.object({ password: z3.enum(["a"]) }), "payload.password"],
  ["Zod Mini", mini.object({ password: mini.number() }), "payload.password"],
  ["a recursive schema", tree, "payload.password"],
  [
    "a schema with a bigint",
    z.object({ id: z.literal(1n).optional(), password: z.number() }),
    "payload.password",
  ],
  ["an asynchronous schema", v.objectAsync({ password: v.number() }), "payload.password"],
  ["a lazy schema", v.lazy(() => v.object({ password: v.number() })), "payload.*"],
  ["another library", custom, "payload.*"],
])("the log names only the declared fields of %s", async (_name, schema, path) => {
  const scene = await open(schema);
  await expect((await scene.join("plain")).push("say", { password: SECRET })).rejects.toThrow(
    "invalid payload",
  );

  expect(loggedIssues(scene)).toEqual([path]);
  expect(scene.written()).not.toContain(SECRET);
});

async function sendFrame({ port }: Scene, frame: string | Buffer): Promise<void> {
  const raw = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  raw.on("open", () => raw.send(frame));
  await new Promise((resolve) => raw.on("close", resolve));
}

async function post({ port }: Scene, path: string, body: string): Promise<void> {
  const headers = { authorization: `Bearer ${KEY}`, "content-type": "application/json" };
  const response = await fetch(`http://127.0.0.1:${port}/api/${path}`, { method: "POST", headers, body });

  // The publisher puts this text into the message of its error.
  expect(response.status).toBe(400);
  expect(await response.text()).not.toContain(SECRET);
}

it.each<[string, (scene: Scene) => Promise<unknown>]>([
  ["a frame that isn't JSON", (scene) => sendFrame(scene, `x${SECRET}`)],
  ["a frame that isn't a message", (scene) => sendFrame(scene, `{"password":"${SECRET}"}`)],
  ["a cut binary frame", (scene) => sendFrame(scene, Buffer.from(`\0${SECRET}`))],
  ["a body that isn't JSON", (scene) => post(scene, "broadcast", `x${SECRET}`)],
  [
    "a broadcast that isn't an object",
    (scene) => post(scene, "broadcast", `{"messages":[{"topic":"plain","event":"a","payload":"${SECRET}"}]}`),
  ],
  ["an unknown event", async ({ join }) => (await join("plain")).push("sya", { a: SECRET }).catch(() => {})],
  ["a key of the state", ({ endpoint }) => endpoint.room("room").call("date", { name: SECRET })],
  ["a key on a built-in object", ({ endpoint }) => endpoint.room("room").call("pollute", { name: SECRET })],
  [
    "the key of a dropped task",
    async ({ endpoint, logger }) => {
      await endpoint.room("room").call("mail", { name: SECRET });
      await until(() => logger.at("error").includes("timer or task dropped"), "the task is dropped");
    },
  ],
  [
    "the params of a document with unsaved edits",
    async ({ client, untilConsole }) => {
      const provider = documentProvider(client, "doc", { params: { password: SECRET } });
      provider.doc.getText().insert(0, "a");
      await until(() => provider.error, "the join is refused");
      provider.destroy();
      await untilConsole();
    },
  ],
])("nothing quotes %s", async (_name, send) => {
  const scene = await open(v.object({ password: v.optional(v.number()) }));
  await send(scene);

  expect(scene.written()).not.toContain(SECRET);
});
