import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chromium as launcher } from "playwright-core";
import { channel, socket } from "simurgh";
import { createServer as createViteServer } from "vite";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type Browser, startBrowser } from "../support/browser/browser.js";
import { clientModule, servePages } from "../support/browser/client-page.js";
import { Relay } from "../support/relay.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

/** A server that records the events of its clients. */
async function serve() {
  const events: string[] = [];
  const room = channel()
    .join(() => {})
    .onOther((_ch, event) => void events.push(event));
  const mount = { socket: socket().channel("room:*", room), longpoll: true, checkOrigin: false };
  return { events, ...(await servePages({ sockets: { "/socket": mount } })) };
}

const longPolling =
  "{ longPollFallbackMs: 2000, transport: class { constructor() { throw new Error('blocked'); } } }";

/** Joins, then adds the listeners with which a page saves its state. */
const saveWhenLeft = (options = "{}") => `(async () => {
  globalThis.client = simurgh.connect("/socket", ${options});
  globalThis.room = client.channel("room:1");
  await room.join();
  addEventListener("pagehide", () => room.push("pagehide"));
  document.addEventListener("visibilitychange", () => document.hidden && room.push("hidden"));
})()`;

describe.skipIf(chromium.missing)("the client in the life of a page", () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startBrowser(chromium.path);
  });
  afterAll(() => browser?.close());

  test.each([
    ["a WebSocket", "{}"],
    ["long polling", longPolling],
  ])("sends the pushes of a page that follows a link, over %s", async (_transport, options) => {
    const { origin, events } = await serve();
    const { page } = await browser.open(origin);
    await page.evaluate(saveWhenLeft(options));

    await page.click("a");
    await until(() => events.length === 2, "both pushes arrive", 10_000);
    expect(events.sort()).toEqual(["hidden", "pagehide"]);
  });

  test("pushes over long polling while another script's beacon uses up the allowance for keepalive", async () => {
    const { origin, events } = await serve();
    const collector = createServer(() => {}).listen(0, "127.0.0.1");
    onTestFinished(() => void collector.close().closeAllConnections());
    await once(collector, "listening");
    const { page } = await browser.open(origin);
    await page.evaluate(saveWhenLeft(longPolling));

    const beacon = `navigator.sendBeacon("http://127.0.0.1:${Object(collector.address()).port}", "x".repeat(65_530))`;
    expect(await page.evaluate(beacon)).toBe(true);
    await page.evaluate(`room.push("beside the beacon")`);
    expect(events).toEqual(["beside the beacon"]);
    await page.close();
  });

  test("lets the browser keep such a page for the back button, and continues there", async () => {
    const { origin, events, endpoint } = await serve();
    // Playwright and the headless shell both switch this cache off.
    const caching = await launcher.launch({
      executablePath: chromium.path,
      args: ["--no-sandbox", "--disable-gpu", "--enable-bfcache"],
      ignoreDefaultArgs: ["--disable-back-forward-cache"],
    });
    onTestFinished(() => caching.close());
    const page = await caching.newPage();
    await page.goto(origin);
    await page.evaluate(saveWhenLeft());
    await page.evaluate(
      `addEventListener("pageshow", ({ persisted }) => persisted && room.push("restored"))`,
    );

    await page.click("a");
    await until(() => events.length === 2 && endpoint.stats().connections === 0, "the page is left", 10_000);
    await page.evaluate("setTimeout(() => history.back())");
    await until(() => events.includes("restored"), "the same page pushes again", 10_000);
    expect(events.sort()).toEqual(["hidden", "pagehide", "restored"]);
  });

  test("notices a dead link after the event `offline`, and returns after `online`", async () => {
    const { origin } = await serve();
    const relay = await Relay.start(new URL(origin).host);
    const { page } = await browser.open(`http://${relay.address}`);
    await page.evaluate(saveWhenLeft());

    relay.silence();
    await browser.context.setOffline(true);
    onTestFinished(() => browser.context.setOffline(false));
    // Without a reason to check, it takes 44 seconds.
    await until(() => page.evaluate("client.status === 'connecting'"), "the client has noticed", 20_000);

    relay.heal();
    await browser.context.setOffline(false);
    await until(() => page.evaluate("room.status === 'joined'"), "the topic is joined again");
  });

  test("says once what to do if each render calls `connect`", async () => {
    const { origin } = await serve();
    const { page, problems } = await browser.open(origin);
    await page.evaluate("for (let render = 0; render < 25; render++) simurgh.connect('/socket')");

    await until(() => problems.length > 0, "the hint", 10_000);
    expect(problems).toEqual([expect.stringContaining("call connect() once, outside of components")]);
    await page.close();
  });

  test("has one connection after Vite has reloaded its module four times", async () => {
    const { origin, endpoint, events } = await serve();
    const root = mkdtempSync(join(tmpdir(), "simurgh-vite-"));
    onTestFinished(() => rmSync(root, { recursive: true }));

    const edit = (version: number) => {
      const text = `import { connect } from "simurgh/client";
        export const room = connect("${origin}/socket").channel("room:1");
        room.join().then(() => room.push("version ${version}"));`;
      writeFileSync(join(root, "room.js"), text);
    };
    edit(0);
    // It accepts updates as a component does.
    writeFileSync(join(root, "main.js"), 'import "./room.js"; import.meta.hot.accept();');
    writeFileSync(join(root, "index.html"), '<script type="module" src="/main.js"></script>');

    const vite = await createViteServer({
      root,
      configFile: false,
      logLevel: "silent",
      resolve: { alias: { "simurgh/client": clientModule } },
      // The test reports its edits itself: the watcher would drop one that follows another within 50 ms.
      server: { host: "127.0.0.1", port: 0, fs: { strict: false }, watch: null },
    });
    onTestFinished(() => vite.close());
    await vite.listen();
    const { page } = await browser.open(vite.resolvedUrls?.local[0] ?? "");
    await page.evaluate("globalThis.isSamePage = true");
    await until(() => events.includes("version 0"), "the page has joined");

    for (const version of [1, 2, 3, 4]) {
      edit(version);
      vite.watcher.emit("change", join(vite.config.root, "room.js"));
      await until(() => events.includes(`version ${version}`), "the module has run again");
    }
    await until(() => endpoint.stats().connections === 1, "the old clients are gone", 10_000);
    expect(await page.evaluate("isSamePage")).toBe(true);
  });
});
