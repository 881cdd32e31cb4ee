import { expect, it } from "vitest";
import { channel, createEndpoint, local, mesh, type NodeContext, socket } from "../../src/index.js";
import { jwt } from "../../src/jwt.js";
import { MemoryLogger } from "../support/channels/node.js";
import { freePort } from "../support/http.js";

const app = socket().channel(
  "room:*",
  channel().join(() => {}),
);

function create(options: object): string[] {
  const logger = new MemoryLogger();
  createEndpoint({ sockets: { "/socket": app }, ...options, logger });
  return logger.at("warn");
}

const mounted = (settings: object) => ({ sockets: { "/socket": { socket: app, ...settings } } });

it("an object with a class can have private fields that its callbacks use", () => {
  class Users {
    readonly #names = new Map([["1", "Ada"]]);
    connect() {
      return { name: this.#names.get("1") };
    }
  }
  expect(create(mounted({ socket: socket(new Users()) }))).toEqual([]);
});

it("an empty url.host is named in the error", () => {
  expect(() => create({ url: { host: "" } })).toThrow("url.host");
});

it.each([{ url: { host: null } }, { api: null }, { pubsub: false }, { outbox: "" }, { presence: null }])(
  "an option without a value has its default: %j",
  (options) => expect(create(options)).toEqual([]),
);

it.each([
  [{ pubsub: mesh }, "pubsub must be a PubSub engine, such as mesh({ … })"],
  [{ outbox: "postgresql://127.0.0.1" }, "outbox must be postgres({ … })"],
  [{ http: { fetch: () => {} } }, "http must be a request listener: app.routing for Fastify"],
  [mounted({ socket: socket({ auth: { verifier: jwt } } as never) }), "auth.verifier of /socket must be"],
])("a value that cannot be used is refused, with what to pass: %o", (options, message) => {
  expect(() => create(options)).toThrow(message);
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

it("options that `simurgh node` passes to an application cause no warning", () => {
  const node: Omit<NodeContext, "logger"> = {
    name: "n1@127.0.0.1",
    pubsub: local(),
    secretKeyBase: "a secret of at least 20 bytes",
    supervised: true,
    local: true,
  };
  expect(create(node)).toEqual([]);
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
