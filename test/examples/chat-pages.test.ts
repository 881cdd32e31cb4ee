import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { servePages } from "../../examples/chat/src/pages.js";
import { ask } from "../support/http.js";

describe("the web server of the chat example", () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-pages-"));
  let server: Server;
  let port = 0;

  beforeAll(async () => {
    const web = join(folder, "web");
    mkdirSync(web);
    writeFileSync(join(folder, "secret.txt"), "secret");
    writeFileSync(join(web, ".hidden"), "secret");
    writeFileSync(join(web, "index.html"), "<!doctype html><title>Chat</title>");
    writeFileSync(join(web, "main-2XJ4QK7A.js"), "export {};");
    writeFileSync(join(web, "robots.txt"), "none");
    server = createServer(servePages(web)).listen(0, "127.0.0.1");
    await once(server, "listening");
    // A TCP server has an AddressInfo.
    ({ port } = server.address() as AddressInfo);
  });

  afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  test("serves index.html at / with security headers and without caching", async () => {
    const { status, headers, body } = await ask(port, "/");
    expect({ status, body }).toEqual({ status: 200, body: "<!doctype html><title>Chat</title>" });
    expect(headers).toMatchObject({
      "content-type": "text/html; charset=utf-8",
      "cache-control": "no-store",
      "content-security-policy": expect.stringContaining("default-src 'none'"),
      "x-content-type-options": "nosniff",
    });
  });

  test("lets browsers cache only files with a hash in their name", async () => {
    const main = await ask(port, "/main-2XJ4QK7A.js");
    expect(main.headers).toMatchObject({
      "content-type": "text/javascript; charset=utf-8",
      "cache-control": "public, max-age=31536000, immutable",
    });
    expect((await ask(port, "/robots.txt")).headers).toMatchObject({ "cache-control": "no-store" });
  });

  test.each([
    "/nothing",
    "/.hidden",
    "/../secret.txt",
    "/..%2fsecret.txt",
    "/%2e%2e/secret.txt",
    "/..\\secret.txt",
    "//secret.txt",
    "/%",
    "/%00",
    "/main-2XJ4QK7A.js/",
  ])("responds with 404 to %s", async (path) => {
    const { status, body, headers } = await ask(port, path);
    expect({ status, body }).toEqual({ status: 404, body: "Not Found\n" });
    expect(headers).toMatchObject({ "content-security-policy": expect.any(String) });
  });

  test("accepts only GET and HEAD", async () => {
    expect((await ask(port, "/", { method: "POST", body: "x" })).status).toBe(404);
    expect((await ask(port, "/", { method: "HEAD" })).status).toBe(200);
  });

  test("ignores an invalid range", async () => {
    const { status, body } = await ask(port, "/robots.txt", { headers: { range: "bytes=5-2" } });
    expect({ status, body }).toEqual({ status: 200, body: "none" });
  });

  test("throws an error with the build command if there are no pages", () => {
    expect(() => servePages(join(folder, "nowhere"))).toThrow("npm run build");
  });
});
