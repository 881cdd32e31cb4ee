import { describe, expect, it } from "vitest";
import { resolveBrokerOptions } from "../../src/adapters/shared/broker-options.js";
import {
  channel,
  createEndpoint,
  local,
  mesh,
  type NodeContext,
  phoenixToken,
  phoenixTokenVerifier,
  presence,
  socket,
} from "../../src/index.js";
import { jwt } from "../../src/jwt.js";
import { postgres } from "../../src/postgres.js";
import { MemoryLogger } from "../support/channels/node.js";
import { freePort } from "../support/http.js";

const app = socket().channel(
  "room:*",
  channel().join(() => {}),
);

/** The warnings of an endpoint with these options, with the fix that each proposes. */
function warningsOf(options: object): string[] {
  const logger = new MemoryLogger();
  createEndpoint({ sockets: { "/socket": app }, ...options, logger });
  return logger.lines
    .filter(({ level }) => level === "warn")
    .map(({ message, fields }) => `${message}: ${fields.fix}`);
}

const mounted = (settings: object) => ({ sockets: { "/socket": { socket: app, ...settings } } });

describe("an unknown option", () => {
  it.each<[options: object, warning: string]>([
    [{ drian: {} }, "drian is not an option: use drain"],
    [{ port: 4000 }, "port is not an option: use listen.port"],
    [{ drain: { noticeMS: 1 } }, "drain.noticeMS is not an option: use noticeMs"],
    [{ history: { ttl: 1 } }, "history.ttl is not an option: use ttlMs"],
    [{ auth: { maxLifetimeS: 1 } }, "auth.maxLifetimeS is not an option: use lifetimeMaxS"],
    [{ fleet: { rebalanced: true } }, "fleet.rebalanced is not an option: use rebalance"],
    [{ url: { hostname: "a" } }, "url.hostname is not an option: use host"],
    [{ api: { key: "a" } }, "api.key is not an option: use keys"],
    [mounted({ longPoll: true }), 'sockets["/socket"].longPoll is not an option: use longpoll'],
    [
      mounted({ limits: { messagesPerSecond: 20 } }),
      'sockets["/socket"].limits.messagesPerSecond is not an option: use messagesPerS',
    ],
    [
      mounted({ websocket: { timeout: 1 } }),
      'sockets["/socket"].websocket.timeout is not an option: use timeoutMs',
    ],
    [
      mounted({ longpoll: { xyz: 1 } }),
      'sockets["/socket"].longpoll.xyz is not an option: use one of path, windowMs, pubsubTimeoutMs, tokenMaxAgeS, sessionsMax',
    ],
    [
      mounted({ socket: socket({ auth: { verifier: { verify: () => {} }, permission: "may" } as never }) }),
      "socket().auth.permission is not an option: use permissions",
    ],
    [
      mounted({ socket: socket({ conect: () => ({}) } as never) }),
      "socket().conect is not an option: use connect",
    ],
    [{ presence: presence({ fetsh: () => ({}) } as never) }, "presence().fetsh is not an option: use fetch"],
    [
      { presence: presence({ topics: { "room:*": { maxKeys: 5 } } } as never) },
      'presence().topics["room:*"].maxKeys is not an option: use keysMax',
    ],
    [
      mounted({ auth: {} }),
      'sockets["/socket"].auth is not an option: use auth of createEndpoint or socket().auth',
    ],
  ])("is one warning: %j", (options, warning) => {
    expect(warningsOf(options)).toEqual([warning]);
  });

  it("is refused by postgres()", () => {
    const options = { schema: "simurgh", poolMs: 5 };
    expect(() => postgres(options)).toThrow("postgres().poolMs is not an option: use pollMs");
  });

  it("can be a field of an object with a class, which the callbacks use", () => {
    class Users {
      readonly names = new Map([["1", "Ada"]]);
      connect() {
        return { name: this.names.get("1") };
      }
    }
    expect(warningsOf(mounted({ socket: socket(new Users()) }))).toEqual([]);
  });

  it("is refused among the limits of a node", () => {
    expect(() => warningsOf({ limits: { messagesPerS: 20 } })).toThrow(
      "limits.messagesPerS is not an option: use sockets[path].limits.messagesPerS",
    );
  });
});

it("an empty url.host is named in the error", () => {
  expect(() => warningsOf({ url: { host: "" } })).toThrow("url.host");
});

it.each([{ url: { host: null } }, { api: null }, { pubsub: false }, { outbox: "" }, { presence: null }])(
  "an option without a value has its default: %j",
  (options) => expect(warningsOf(options)).toEqual([]),
);

it.each([
  [{ pubsub: mesh }, "pubsub must be a PubSub engine, such as mesh({ … })"],
  [{ outbox: "postgresql://127.0.0.1" }, "outbox must be postgres({ … })"],
  [{ http: { fetch: () => {} } }, "http must be a request listener: app.routing for Fastify"],
  [mounted({ socket: socket({ auth: { verifier: jwt } } as never) }), "auth.verifier of /socket must be"],
])("a value that cannot be used is refused, with what to pass: %o", (options, message) => {
  expect(() => warningsOf(options)).toThrow(message);
});

it("a listener that returns a Response is an error in the log, and the client does not wait", async () => {
  const logger = new MemoryLogger();
  const http = async () => new Response("hello");
  const endpoint = createEndpoint({ sockets: { "/socket": app }, http: http as never, logger });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(500);
  expect(logger.lines.at(-1)?.fields.error).toContain("getRequestListener");
  await endpoint.stop();
});

it("a logger of pino gets the fields first, because it drops them after the message", async () => {
  const lines: unknown[] = [];
  const log = (...content: unknown[]) => void lines.push(content);
  const pino = { debug: log, info: log, warn: log, error: log, bindings: () => ({}) };
  const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: pino });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  await endpoint.stop();
  expect(lines).toEqual([[expect.objectContaining({ url: `http://127.0.0.1:${port}` }), "listening"]]);
});

it("a logger can be a function with the methods, and null stands for none", async () => {
  const lines: string[] = [];
  const log = (message: string) => void lines.push(message);
  const callable = Object.assign(() => {}, { debug: log, info: log, warn: log, error: log });
  for (const logger of [callable, null as never]) {
    const endpoint = createEndpoint({ sockets: { "/socket": app }, logger });
    await endpoint.listen({ port: 0, host: "127.0.0.1" });
    await endpoint.stop();
  }
  expect(lines).toEqual(["listening"]);
});

it("a verifier logs its unknown options when the endpoint starts", async () => {
  const tokens = phoenixToken({ secret: "a secret of at least 20 bytes", salt: "user" });
  const verifiers = [
    phoenixTokenVerifier({ tokens, maxAge: 60 } as never),
    jwt({ secret: "x".repeat(32), audiense: "chat" } as never),
  ];
  const sockets = Object.fromEntries(
    verifiers.map((verifier, i) => [`/${i}`, socket({ auth: { verifier } })]),
  );
  const logger = new MemoryLogger();
  const endpoint = createEndpoint({ sockets, logger });
  await endpoint.listen({ port: 0, host: "127.0.0.1" });
  await endpoint.stop();
  expect(logger.lines.flatMap(({ fields }) => fields.fix ?? [])).toEqual([
    "use maxAgeSeconds",
    "use audience",
  ]);
});

describe("an unknown option of an engine", () => {
  it("is one warning when a mesh starts", async () => {
    const logger = new MemoryLogger();
    const options = {
      secret: "a secret of 16 bytes",
      peer: ["a:1"],
      listen: { host: "127.0.0.1", prot: 7_000 },
    };
    const endpoint = createEndpoint({ sockets: { "/socket": app }, pubsub: mesh(options), logger });
    await endpoint.listen({ port: 0, host: "127.0.0.1" });
    await endpoint.stop();
    expect(logger.at("warn")).toEqual(["mesh.peer is not an option", "mesh.listen.prot is not an option"]);
  });

  it("is one warning when a broker is used", () => {
    const logger = new MemoryLogger();
    const options = { prefx: "chat", prefix: "chat", url: "redis://127.0.0.1" };
    resolveBrokerOptions(options, { url: undefined }).reportUnknown("redis", logger);
    expect(logger.at("warn")).toEqual(["redis.prefx is not an option"]);
  });
});

it("options that `simurgh node` passes to an application cause no warning", () => {
  const node: Omit<NodeContext, "logger"> = {
    name: "n1@127.0.0.1",
    pubsub: local(),
    secretKeyBase: "a secret of at least 20 bytes",
    supervised: true,
    local: true,
  };
  expect(warningsOf(node)).toEqual([]);
});

it.each([{ socket: app }, { sockets: app }, { sockets: { "/socket": undefined } }, undefined])(
  "createEndpoint explains what sockets must be: %o",
  (options) => {
    const given = options && { ...options, logger: new MemoryLogger() };
    expect(() => createEndpoint(given as never)).toThrow(
      'endpoint_config_invalid: sockets must be sockets by path, such as { "/socket": app }',
    );
  },
);

it("listen accepts the port alone", async () => {
  const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: new MemoryLogger() });
  const port = await freePort();
  expect((await endpoint.listen(port)).port).toBe(port);
  await endpoint.stop();
});
