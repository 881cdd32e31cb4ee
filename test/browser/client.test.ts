import { createServer, type Server } from "node:http";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { channel, createEndpoint, type Endpoint, socket } from "simurgh";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { silentLogger } from "../../src/system/logger.js";
import { type Browser, startBrowser } from "../support/browser/browser.js";
import { freePort } from "../support/http.js";
import { requireChromium } from "../support/servers.js";

const chromium = requireChromium();

/** What a page or a worker does with the client. The result is posted to the page. */
const program = `
  import { connect } from "./client.ts";
  globalThis.run = async (path, options) => {
    const client = connect(path, options);
    const room = client.channel("room:1");
    await room.join();
    const said = new Promise((resolve) => room.on("said", resolve));
    const bytes = await room.push("double", Uint8Array.of(1, 2));
    await room.push("say", { body: "hello" });
    const result = { status: client.status, bytes: [...new Uint8Array(bytes.bytes ?? bytes)], said: await said };
    client.disconnect();
    return result;
  };
  globalThis.fail = async (path) => {
    const client = connect(path);
    await new Promise((resolve) => client.onStatus(() => client.error && resolve()));
    return client.error.message;
  };
  if (typeof document === "undefined") globalThis.run("/socket").then(postMessage);
`;

const room = channel<{ said: { body: string } }>()
  .join(() => {})
  // Long polling has no binary replies.
  .on("double", (ch, payload) => {
    const bytes = [...(payload as Uint8Array)].map((byte) => 2 * byte);
    return ch.socket.transport === "longpoll" ? { bytes } : Uint8Array.from(bytes);
  })
  .on("say", (ch, payload) => ch.broadcast("said", payload as { body: string }));

describe.skipIf(chromium.missing)("the client in a browser", () => {
  let browser: Browser;
  let endpoint: Endpoint;
  let server: Server;
  let origin = "";

  beforeAll(async () => {
    const { outputFiles } = await build({
      stdin: { contents: program, resolveDir: fileURLToPath(new URL("../../src", import.meta.url)) },
      bundle: true,
      format: "esm",
      write: false,
    });
    server = createServer((request, response) => {
      const isScript = request.url === "/client.js";
      response.setHeader("content-type", isScript ? "text/javascript" : "text/html");
      response.end(isScript ? outputFiles[0]?.text : '<script type="module" src="/client.js"></script>');
    });
    const mount = { socket: socket().channel("room:*", room), longpoll: true };
    endpoint = createEndpoint({
      sockets: { "/socket": mount },
      logger: silentLogger,
      secretKeyBase: "a".repeat(64),
    });
    await endpoint.attach(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    origin = `http://127.0.0.1:${typeof address === "object" ? address?.port : ""}`;
    browser = await startBrowser(chromium.path);
  });
  afterAll(async () => {
    await browser?.close();
    await endpoint?.stop();
    server?.close();
  });

  const expected = { status: "open", bytes: [2, 4], said: { body: "hello" } };

  test("works in a page, in a frame without an address, in a worker, and over long polling", async () => {
    const { page, problems } = await browser.open(origin);
    expect(await page.evaluate("run('/socket')")).toEqual(expected);
    const frame = `new Promise((resolve) => {
      globalThis.answer = resolve;
      const srcdoc = "<script type=module>import '/client.js'; run('/socket').then(parent.answer);</script>";
      document.body.append(Object.assign(document.createElement("iframe"), { srcdoc }));
    })`;
    expect(await page.evaluate(frame)).toEqual(expected);
    const worker =
      "new Promise((resolve) => { new Worker('/client.js', { type: 'module' }).onmessage = ({ data }) => resolve(data); })";
    expect(await page.evaluate(worker)).toEqual(expected);
    const blocked =
      "{ longPollFallbackMs: 2000, transport: class { constructor() { throw new Error('blocked'); } } }";
    expect(await page.evaluate(`run('/socket', ${blocked})`)).toEqual(expected);
    expect(problems).toEqual([]);
  });

  test("says why it cannot connect, on the page and once in the console", async () => {
    const { page, problems } = await browser.open(origin);
    const url = `ws://127.0.0.1:${await freePort()}/socket`;
    const message = await page.evaluate(`fail('${url}')`);
    expect(message).toMatch(new RegExp(`^cannot connect to ${url}/websocket .*checkOrigin`));
    expect(problems.filter((problem) => problem.includes("simurgh"))).toEqual([
      `warning: simurgh: ${message}`,
    ]);
  });
});
