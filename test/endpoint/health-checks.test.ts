import { describe, expect, it } from "vitest";
import { socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { askRaw } from "../support/http.js";

describe("the port of an endpoint", () => {
  const start = useEndpoints();

  it.each([
    ["HAProxy with httpchk GET /ready HTTP/1.1", "GET /ready HTTP/1.1\r\n\r\n"],
    ["HAProxy by default", "GET /ready HTTP/1.0\r\n\r\n"],
    ["a check with HEAD", "HEAD /ready HTTP/1.1\r\nhost: 10.0.0.1:4000\r\nconnection: close\r\n\r\n"],
    ["a check with an empty host", "GET /health HTTP/1.1\r\nhost:\r\nconnection: close\r\n\r\n"],
    ["a check with a full address", "GET http://10.0.0.1:4000/ready HTTP/1.1\r\nhost: x\r\n\r\n"],
    [
      "a check that offers other protocols",
      "GET /ready HTTP/1.1\r\nhost: x\r\nconnection: upgrade, http2-settings\r\nupgrade: h2c\r\nhttp2-settings: AAMAAABk\r\n\r\n",
    ],
    [
      "a check with a body and odd headers",
      "GET /ready HTTP/1.1\r\nHOST: x\r\nuser-agent:\r\nx-odd: \xe9\r\ncontent-length: 2\r\n\r\nhi",
    ],
  ])("answers %s with 200", async (_who, text) => {
    const { port } = await start({ sockets: { "/socket": socket() } });
    expect(await askRaw(port, text)).toMatch(/^HTTP\/1\.1 200 OK\r\n.*content-length: \d/is);
  });

  it("answers other requests without a host with 400", async () => {
    const { port } = await start({
      sockets: { "/socket": socket() },
      http: (_request, response) => response.end(),
    });
    expect(await askRaw(port, "GET / HTTP/1.1\r\n\r\n")).toMatch(/^HTTP\/1\.1 400 Bad Request\r\n/);
    expect(await askRaw(port, "GET / HTTP/1.0\r\n\r\n")).toMatch(/^HTTP\/1\.1 200 OK\r\n/);
  });

  it("gives a client with too large headers the whole response, although it still sends", async () => {
    const { port, endpoint } = await start({ sockets: { "/socket": socket() } });
    for (let n = 0; n < 20; n++) {
      const answer = await askRaw(port, `GET / HTTP/1.1\r\nhost: x\r\nx: ${"y".repeat(1_000_000)}\r\n\r\n`);
      expect(answer).toMatch(/^HTTP\/1\.1 431 Request Header Fields Too Large\r\n/);
    }
    expect(endpoint.stats().limits.headerBytesMax).toBe(20);
  });
});
