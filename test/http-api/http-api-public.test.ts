import { createServer } from "node:http";
import { channel, createEndpoint, socket } from "simurgh";
import { afterEach, describe, expect, it } from "vitest";
import { lineLogger, silentLogger } from "../../src/system/logger.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { connectChannels } from "../support/clients/channel-client.js";
import { ask } from "../support/http.js";

const app = socket().channel(
  "room:*",
  channel<{ news: { n: number } }>().join(() => {}),
);
const key = "key-of-at-least-20-bytes";
const message = (topic: string) =>
  JSON.stringify({ messages: [{ topic, event: "news", payload: { n: 1 } }] });

describe("the HTTP API beside the sockets", () => {
  const start = useEndpoints();
  const ends: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0)) await end();
  });

  /** Tokens such as `ada` are those of users. */
  const api = {
    path: "/realtime/api/",
    keys: [key],
    authorize: async (token: string) => {
      if (token === "crash") throw new Error("no database");
      return token === "ada"
        ? {
            token: { subject: "ada", issuedAtS: undefined, claims: {} },
            actions: ["broadcast"] as const,
            topics: ["room:ada"],
          }
        : undefined;
    },
  };
  const call = async (port: number, token: string, body: string, path = "/realtime/api/broadcast") => {
    const headers = { authorization: `Bearer ${token}`, origin: "https://other.example" };
    const answer = await ask(port, path, { method: "POST", headers, body });
    return { ...answer, error: answer.body === "" ? undefined : JSON.parse(answer.body).error };
  };

  it("lets users do what `authorize` returns, and servers what their keys allow", async () => {
    const { port } = await start({ sockets: { "/socket": app }, api });
    const client = await connectChannels(port);
    await client.join("room:ada");
    expect(await call(port, "ada", message("room:ada"))).toMatchObject({ status: 202 });
    expect(await client.next()).toEqual([null, null, "room:ada", "news", { n: 1 }]);
    expect(await call(port, "ada", message("room:bob"))).toMatchObject({ status: 403, error: "forbidden" });
    const ended = JSON.stringify({ id: "user:bob" });
    expect(await call(port, "ada", ended, "/realtime/api/disconnect")).toMatchObject({ status: 403 });
    expect(await call(port, key, ended, "/realtime/api/disconnect")).toMatchObject({ status: 202 });
    expect(await call(port, "bob", message("room:ada"))).toMatchObject({
      status: 401,
      error: "unauthorized",
    });
    expect(await call(port, "", message("room:ada"))).toMatchObject({ status: 401 });
    expect(await call(port, "crash", message("room:ada"))).toMatchObject({ status: 500, error: "failed" });
    const large = { status: 413, error: "body_too_large" };
    expect(await call(port, "ada", "x".repeat(1_000_001))).toMatchObject(large);
  });

  it("gives users their own rights, also if their client sends the key of the project", async () => {
    const { port } = await start({ sockets: { "/socket": app }, api });
    const send = async (token: string) => {
      const headers = { authorization: `Bearer ${token}`, apikey: key };
      const options = { method: "POST", headers, body: message("room:bob") };
      return (await ask(port, "/realtime/api/broadcast", options)).status;
    };
    expect([await send("ada"), await send("expired"), await send(key)]).toEqual([403, 401, 202]);
  });

  it("names api.path when it hides a route of the application", async () => {
    const lines: string[] = [];
    const logger = lineLogger({ level: "warn", write: (line) => lines.push(line) });
    const { port } = await start({ sockets: { "/socket": app }, api: { keys: [key] }, logger });
    const hint = expect.stringContaining("api.path");

    const own = await call(port, "wrong", "{}", "/api/broadcast");
    expect(own).toMatchObject({ status: 401, body: expect.not.stringContaining("api.path") });
    expect(lines).not.toContainEqual(hint);

    for (const path of ["/api/orders", "/api/rooms/17", "/api"]) {
      expect(await call(port, "", "{}", path)).toMatchObject({
        status: 401,
        error: "unauthorized",
        body: hint,
      });
      expect(await call(port, key, "{}", path)).toMatchObject({
        status: 404,
        error: "not_found",
        body: hint,
      });
    }
    expect(lines.filter((line) => line.includes("api.path"))).toHaveLength(1);
  });

  it("can be called by pages of other origins", async () => {
    const { port } = await start({ sockets: { "/socket": app }, api });
    const headers = {
      "access-control-request-headers": "authorization,content-type",
      origin: "https://other.example",
    };
    const preflight = await ask(port, "/realtime/api/broadcast", { method: "OPTIONS", headers });
    expect(preflight).toMatchObject({
      status: 204,
      headers: {
        "access-control-allow-origin": "*",
        "access-control-allow-headers": "authorization,content-type",
        "access-control-allow-methods": "GET, POST",
      },
    });
    for (const token of ["ada", "bob"])
      expect((await call(port, token, message("room:ada"))).headers["access-control-allow-origin"]).toBe("*");
  });

  it("leaves all other paths to the application", async () => {
    const { port } = await start({
      sockets: { "/socket": app },
      api: { keys: [key] },
      http: (_request, response) => void response.end("page"),
    });
    expect((await ask(port, "/apis")).body).toBe("page");
    expect((await ask(port, "/api/nodes")).status).toBe(401);
    const server = createServer((_request, response) => void response.end("other"));
    const endpoint = createEndpoint({
      sockets: { "/socket": app },
      api: { keys: [key] },
      logger: silentLogger,
    });
    ends.push(
      () => endpoint.stop(),
      () => server.close(),
    );
    await endpoint.attach(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port: attached } = Object(server.address());
    expect((await ask(attached, "/")).body).toBe("other");
    expect((await ask(attached, "/api/nodes", { headers: { apikey: key } })).status).toBe(200);
  });

  it("refuses invalid options", () => {
    const create = (api: object) => () => createEndpoint({ sockets: { "/socket": app }, api });
    expect(create({ path: "/" })).toThrow("api.path");
    expect(create({ keys: ["short"] })).toThrow("api.keys[0]");
  });
});

describe("the option `http`", () => {
  const ends: (() => unknown)[] = [];
  afterEach(() => Promise.all(ends.splice(0).map((end) => end())));

  it("is a method of the endpoint, with its types", async () => {
    const endpoint = createEndpoint({
      sockets: { "/socket": app },
      logger: silentLogger,
      http(_request, response) {
        this.broadcast("room:1", "news", { n: 1 });
        // @ts-expect-error: the payload has a number
        void (() => this.broadcast("room:1", "news", { n: "1" }));
        response.end(this.name);
      },
    });
    ends.push(() => endpoint.stop());
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const client = await connectChannels(port);
    await client.join("room:1");
    expect((await ask(port, "/any")).body).toBe(endpoint.name);
    expect(await client.next()).toEqual([null, null, "room:1", "news", { n: 1 }]);
  });
});
