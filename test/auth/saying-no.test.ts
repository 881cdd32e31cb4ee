/** Every callback that can say no, with every way in which people say it. */
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { withAnswers } from "../../src/ai.js";
import { channel, error, memoryStore, refuse, reply, socket, stop } from "../../src/index.js";
import { withDocument } from "../../src/yjs.js";
import { jsonToken, jsonVerifier, offeredAs } from "../support/auth/json-tokens.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { nextJson, openWire, sendJson } from "../support/clients/wire-client.js";
import { ask } from "../support/http.js";
import { shakeHands } from "../support/transports/handshake.js";
import { until } from "../support/wait.js";

const listen = useEndpoints();
const target = "/socket/websocket?vsn=2.0.0";

const ways = {
  "error(…)": () => error({ reason: "banned" }),
  "reply(…)": () => reply("forbidden"),
  "refuse(…)": () => refuse({ reason: "banned" }),
  "stop()": () => stop(),
  "an Error": () => new Error("banned"),
  throw: () => {
    throw new Error("banned");
  },
  "throw error(…)": () => {
    throw error({ reason: "banned" });
  },
  "async error(…)": async () => error({ reason: "banned" }),
  "async refuse(…)": async () => refuse(),
  "a rejection": () => Promise.reject(new Error("banned")),
  "a Response": () => new Response(null, { status: 403 }),
  false: () => false,
  null: () => null,
  nothing: () => undefined,
};
type Way = keyof typeof ways;

/** Plain JavaScript can return anything. */
type Say = () => never;

async function start(users: unknown, options = {}): Promise<number> {
  return (await listen({ sockets: { "/socket": users as never }, store: memoryStore(), ...options })).port;
}

async function connects(users: unknown): Promise<boolean> {
  const headers = {
    origin: "http://localhost",
    "sec-websocket-protocol": offeredAs(jsonToken({ sub: "ada" })),
  };
  return (await shakeHands(await start(users), target, { headers })).status === 101;
}

/** Resolves with a function that pushes, and tells whether the reply is `ok`. */
async function open(room: unknown, users: Pick<ReturnType<typeof socket>, "channel"> = socket()) {
  const wire = await openWire(await start(users.channel("room", room as never)), target);
  onTestFinished(() => wire.close());

  return async (event: string, payload = {}): Promise<boolean> => {
    await sendJson(wire, ["1", `once:${event}`, "room", event, payload]);

    for (;;) {
      const [, ref, , name, answer] = (await nextJson(wire)) as [
        string,
        string,
        string,
        string,
        { status: string },
      ];
      if (name === "phx_error" || name === "phx_close") return false;
      if (ref === `once:${event}`) return answer.status === "ok";
    }
  };
}

const joins = async (...args: Parameters<typeof open>) => (await open(...args))("phx_join");

async function pushes(room: unknown, event = "go", payload = {}): Promise<boolean> {
  const push = await open(room);
  expect(await push("phx_join")).toBe(true);
  return push(event, payload);
}

async function broadcasts(authorize: () => unknown): Promise<boolean> {
  const port = await start(socket().channel("room", channel().join()), { api: { authorize } });
  const headers = { authorization: "Bearer token", "content-type": "application/json" };
  const { status } = await ask(port, "/api/broadcast", {
    method: "POST",
    headers,
    body: JSON.stringify({ messages: [{ topic: "room", event: "news", payload: {} }] }),
  });
  return status < 300;
}

const room = channel()
  .state(() => ({ messages: [] }), { idleMs: 60_000 })
  .join();
const rights = { anonymous: true, actions: ["broadcast"], topics: ["room"] };
const optional = { verifier: jsonVerifier, required: false } as const;
const file = { type: "file", url: "https://files.example/a.png", mediaType: "image/png" };
const chat = { readUIMessageStream: () => new ReadableStream(), answer: () => new ReadableStream() };

/** These are ordinary results of a handler. */
const replies: Way[] = ["false", "null", "nothing"];

/** `passes`: whether the client gets what it asks for. `yes`: a result that lets it. `admitting`: the ways that don't refuse. */
const callbacks: Record<string, { passes(say: Say): Promise<boolean>; yes: unknown; admitting?: Way[] }> = {
  checkOrigin: { passes: (say) => connects({ socket: socket(), checkOrigin: say }), yes: true },
  verify: {
    passes: (say) => connects(socket({ auth: { verifier: { verify: say } } })),
    yes: jsonVerifier.verify("{}"),
  },
  connect: { passes: (say) => connects(socket({ connect: say })), yes: {} },
  permissions: {
    async passes(say) {
      const users = socket({ auth: { ...optional, permissions: say } });
      return (await connects(users)) && joins(room, users);
    },
    yes: { room: ["join"] },
  },
  "permissions of a topic": {
    passes: (say) => joins(room, socket({ auth: { ...optional, permissions: () => say } })),
    yes: ["join"],
  },
  join: { passes: (say) => joins(channel().join(say)), yes: {}, admitting: ["nothing"] },
  enter: { passes: (say) => joins(room.enter(say)), yes: {}, admitting: ["nothing"] },
  state: { passes: (say) => joins(channel().state(say).join()), yes: {}, admitting: ["false", "null"] },
  on: {
    passes: (say) => pushes(room.on("go", say)),
    yes: {},
    // A stop confirms its push, and then closes the channel.
    admitting: [...replies, "stop()"],
  },
  action: { passes: (say) => pushes(room.action("go", z.object({}), say)), yes: {}, admitting: replies },
  "fields of presence": {
    passes: (say) => pushes(room.presence(z.object({}), say), "phx_set_presence", { value: {} }),
    yes: {},
    admitting: ["false", "null", "nothing"],
  },
  "join of a document": {
    passes: (say) => joins(withDocument(channel().join(say))),
    yes: { canWrite: false },
  },
  load: {
    passes: (say) =>
      joins(
        withDocument(
          channel().join(() => ({ canWrite: true })),
          { load: say },
        ),
      ),
    yes: undefined,
    admitting: ["null", "nothing"],
  },
  acceptFile: {
    passes: (say) =>
      pushes(withAnswers(room, { ...chat, acceptFile: say }), "chat_ask", { id: "q", parts: [file] }),
    yes: /files/.exec(file.url),
  },
  answer: {
    async passes(say) {
      let status: unknown;
      const watched = room.view((state) => {
        status = Object(state).answer;
        return state;
      });
      const readUIMessageStream = ({ stream }: { stream: ReadableStream }) =>
        stream.pipeThrough(new TransformStream({ transform() {} }));
      const question = { id: "q", parts: [{ type: "text", text: "Hi" }] };

      await pushes(withAnswers(watched, { readUIMessageStream, answer: say }), "chat_ask", question);
      await until(() => status !== "writing", "the answer has ended");
      return status === "done";
    },
    yes: new ReadableStream({
      start(output) {
        output.enqueue({ type: "finish" });
        output.close();
      },
    }),
  },
  authorize: { passes: broadcasts, yes: rights },
  "topics of authorize": { passes: (say) => broadcasts(() => ({ ...rights, topics: say })), yes: true },
  "events of authorize": { passes: (say) => broadcasts(() => ({ ...rights, events: say })), yes: true },
};

describe.each(Object.entries(callbacks))("%s", (_name, { passes, yes, admitting = [] }) => {
  it("can say yes", async () => {
    expect(await passes(() => yes as never)).toBe(true);
  });

  it.each(Object.entries(ways))("with %s", async (way, say) => {
    expect(await passes(say as Say)).toBe(admitting.includes(way as Way));
  });
});

it.each([{ ok: false }, { ok: undefined, token: { claims: {} } }, { valid: false }])(
  "verify refuses with %o",
  async (result) => {
    expect(await callbacks.verify?.passes(() => result as never)).toBe(false);
  },
);
