import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import app, { type App } from "../../create-simurgh/template/src/server.js";
import { fileStore } from "../../src/index.js";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { type Browser, startBrowser, type Tab } from "../support/browser/browser.js";
import { picture } from "../support/chat/chat-pictures.js";
import { freePort } from "../support/http.js";
import { root } from "../support/package/installed-package.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

/** A module with a client of its own, which Vite replaces in the open page when the file changes. */
const hotModule = (version: number) => `
import { createElement, StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { connect } from "simurgh/client";
import { useChannel } from "simurgh/react";

const client = connect("/socket");
const Page = () => useChannel(client, "poll:lunch").status + " ${version}";
const { data } = import.meta.hot;
data.root ??= createRoot(document.body);
data.root.render(createElement(StrictMode, null, createElement(Page)));
import.meta.hot.accept();
`;

describe.skipIf(chromium.missing)("the pages of create-simurgh on Vite's development server", () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-vite-"));
  const hotPath = "src/web/hot.js";
  const hotFile = join(folder, hotPath);
  let reportEdit: () => void;
  let endpoint: App;
  let browser: Browser;
  let vite: {
    readonly resolvedUrls: { readonly local: string[] } | null;
    readonly middlewares: Parameters<typeof app>[1];
    readonly moduleGraph: { invalidateAll(): void };
    close(): Promise<void>;
  };

  beforeAll(async () => {
    cpSync(join(root, "create-simurgh/template"), folder, { recursive: true });
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    writeFileSync(
      join(folder, "hot.html"),
      '<link rel="icon" href="data:," /><body><script type="module" src="/src/web/hot.js"></script>',
    );
    writeFileSync(hotFile, hotModule(0));
    // Vite has types for newer versions of Node only.
    const { createServer } = await import("vite");
    const server = await createServer({
      configFile: false,
      root: folder,
      cacheDir: join(folder, "cache"),
      logLevel: "error",
      // The test reports its edits itself: the watcher would drop one that follows another within 50 ms.
      server: { host: "127.0.0.1", port: 0, fs: { strict: false }, watch: null },
    });
    vite = server;
    reportEdit = () => server.watcher.emit("change", join(server.config.root, hotPath));
    endpoint = app({ secretKeyBase: "a secret only for this test" }, server.middlewares);
    if (server.httpServer instanceof Server) await endpoint.attach(server.httpServer);
    await server.listen();
    browser = await startBrowser(chromium.path);
  });
  afterAll(async () => {
    await browser?.close();
    await endpoint?.stop();
    await vite?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const open = (page = "") => browser.open(`${vite.resolvedUrls?.local[0]}${page}`);

  /** Takes pictures of a page on a wide screen and on a phone, and checks that it is accessible. */
  async function look({ page }: Tab, name: string): Promise<void> {
    for (const [width, height] of [
      [390, 844],
      [1280, 800],
    ] as const) {
      await page.setViewportSize({ width, height });
      expect(await accessibilityViolations(page)).toEqual([]);
      for (const colorScheme of ["dark", "light"] as const) {
        await page.emulateMedia({ colorScheme });
        await picture(page, `template-${name}-${width}-${colorScheme}`);
      }
    }
  }

  test("show the same votes with and without React, also after a reload", async () => {
    const tabs = [await open(), await open("plain.html")];

    for (const [index, tab] of tabs.entries()) {
      await tab.page.getByRole("button", { name: `sushi ${index}` }).click();
      await look(tab, `poll-${index}`);
    }
    for (const { page } of tabs) {
      await page.getByRole("button", { name: "sushi 2" }).waitFor();
      await page.reload();
      await page.getByRole("button", { name: "sushi 2" }).waitFor();
    }

    // StrictMode mounts each component twice.
    expect(endpoint.stats().joins_total).toBe(4);
    expect(tabs.flatMap(({ problems }) => problems)).toEqual([]);
  });

  test("leave no connections behind when a file is edited", async () => {
    const before = endpoint.stats().connections;
    const { page, problems } = await open("hot.html");
    await page.getByText("joined 0").waitFor();
    for (const version of [1, 2, 3]) {
      writeFileSync(hotFile, hotModule(version));
      reportEdit();
      await page.getByText(`joined ${version}`).waitFor();
    }
    await until(() => endpoint.stats().connections === before + 1, "only the latest client is connected");
    expect(problems).toEqual([]);
  });

  test("offer a reload after a migration, and then show the migrated votes", async () => {
    function edit(file: string, before: string, after: string): void {
      const path = join(folder, file);
      writeFileSync(path, readFileSync(path, "utf8").replaceAll(before, after));
    }

    // The server has a port of its own, because Vite would reload the pages if its own server restarted.
    const port = await freePort();
    async function start(createApp: typeof app): Promise<App> {
      const store = fileStore({ folder: join(folder, "rooms") });
      const started = createApp({ secretKeyBase: "a secret only for this test", store }, vite.middlewares);
      onTestFinished(() => started.stop());
      await started.listen({ port, host: "127.0.0.1" });
      return started;
    }

    const oldRelease = await start(app);
    const url = `http://127.0.0.1:${port}`;
    const tabs = [await browser.open(url), await browser.open(`${url}/plain.html`)];
    for (const [index, { page }] of tabs.entries()) {
      await page.getByRole("button", { name: `tacos ${index}` }).click();
      await page.getByRole("button", { name: `tacos ${index + 1}` }).waitFor();
      expect(await page.getByRole("alert").count()).toBe(0);
    }

    const files = ["src/poll.ts", "src/web/poll.tsx", "src/web/main.ts", "plain.html"];
    for (const file of files) edit(file, "tacos", "burritos");
    const migrate = "({ tacos, ...others }) => ({ ...others, burritos: tacos })";
    edit("src/poll.ts", "burritos: 0 })", `burritos: 0 }), { version: 2, migrate: ${migrate} }`);
    vite.moduleGraph.invalidateAll();
    await oldRelease.stop();
    await start((await import(join(folder, "src/server.ts"))).default);

    for (const [index, tab] of tabs.entries()) {
      const { page } = tab;
      await page.getByRole("alert").getByText("This page is out of date.").waitFor();
      expect(await page.getByRole("button").allTextContents()).toEqual(["Reload"]);
      await look(tab, `outdated-${index}`);

      await page.getByRole("button", { name: "Reload" }).click();
      await page.getByRole("button", { name: `burritos ${index + 2}` }).click();
      await page.getByRole("button", { name: `burritos ${index + 3}` }).waitFor();
      expect(await page.getByRole("alert").count()).toBe(0);
    }
  });
});
