import { AsyncLocalStorage } from "node:async_hooks";
import { type RequestListener, Server } from "node:http";
import { describe, expect, it, onTestFinished } from "vitest";
import { socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { MemoryLogger } from "../support/channels/node.js";
import { ask } from "../support/http.js";

describe("an application's request listener", () => {
  const listen = useEndpoints();

  const crash = (): never => {
    throw new Error("no answer");
  };
  const listeners: [string, RequestListener][] = [
    ["throws", crash],
    ["rejects", async () => crash()],
    [
      "throws after it has set content-length",
      (_request, response) => {
        response.setHeader("content-length", 100);
        crash();
      },
    ],
  ];
  it.each(listeners)("that %s causes one 500 response and one log line", async (_how, http) => {
    const logger = new MemoryLogger();
    const { port } = await listen({ sockets: { "/socket": socket() }, http, logger });
    expect(await ask(port, "/page?secret=1")).toMatchObject({ status: 500, body: "" });
    expect(logger.lines.filter(({ level }) => level === "error")).toEqual([
      expect.objectContaining({
        message: "http listener crashed",
        fields: expect.objectContaining({ path: "/page" }),
      }),
    ]);
  });

  it("runs inside the `emit` of Node's servers, which OpenTelemetry wraps to make a span", async () => {
    const span = new AsyncLocalStorage<string>();
    const { emit } = Server.prototype;
    Reflect.set(Server.prototype, "emit", function (this: Server, event: string, ...args: unknown[]) {
      return span.run(event, () => Reflect.apply(emit, this, [event, ...args]));
    });
    onTestFinished(() => void Reflect.deleteProperty(Server.prototype, "emit"));

    const http: RequestListener = (_request, response) => response.end(span.getStore());
    const { port } = await listen({ sockets: { "/socket": socket() }, http });
    expect((await ask(port, "/page")).body).toBe("request");
  });

  it("can have its own `bind`, as in Express", async () => {
    const http = Object.assign(((_request, response) => response.end("page")) as RequestListener, {
      bind: crash,
    });
    const { port } = await listen({ sockets: { "/socket": socket() }, http });
    expect((await ask(port, "/page")).body).toBe("page");
  });

  it("that fails after it has started a response closes the connection", async () => {
    const http: RequestListener = async (_request, response) => {
      response.writeHead(200, { "content-length": 100 }).write("half");
      crash();
    };
    const { port } = await listen({ sockets: { "/socket": socket() }, http });
    await expect(ask(port)).rejects.toThrow();
  });
});
