import { describe, expect, test } from "vitest";
import { socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { ask, sendRaw } from "../support/http.js";
import { handshakeText } from "../support/transports/raw-websocket.js";

describe("an endpoint on Node or Bun", () => {
  const start = useEndpoints();
  const sockets = { "/socket": socket() };
  const withoutHost = handshakeText("/socket/websocket?vsn=2.0.0").replace("host: 127.0.0.1\r\n", "");

  test.each([
    ["without Host", withoutHost],
    ["without Host in HTTP/1.0", withoutHost.replace("HTTP/1.1", "HTTP/1.0")],
    ["with two Host headers", withoutHost.replace("\r\n", "\r\nhost: a\r\nHost: b\r\n")],
  ])("refuses a WebSocket request %s", async (_name, request) => {
    const { port } = await start({ sockets });

    expect(await sendRaw(port, request)).toMatch(/^HTTP\/1.1 400/);
  });

  test("answers a health check in HTTP/1.0 without Host, as HAProxy sends it", async () => {
    const { port } = await start({ sockets });

    expect(await sendRaw(port, "GET /ready HTTP/1.0\r\n\r\n")).toMatch(/^HTTP\/1.\d 200/);
  });

  test("answers a POST that offers h2c", async () => {
    const { port } = await start({ sockets, http: (request, response) => void request.pipe(response) });
    const headers = { connection: "Upgrade", upgrade: "h2c" };

    const answer = await ask(port, "/echo", { method: "POST", headers, body: "body" });

    expect(answer).toMatchObject({ status: 200, body: "body" });
  });
});
