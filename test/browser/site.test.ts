/** Builds the site of the manual, which fails for a broken page or a dead link, and opens the first page of each section, or all. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readSections } from "../../docs/.vitepress/pages.mjs";
import { type Browser, startBrowser } from "../support/browser/browser.js";
import { root, runIn } from "../support/package/installed-package.js";
import { isThorough } from "../support/rounds.js";
import { requireChromium } from "../support/servers.js";

const chromium = requireChromium();
const docs = join(root, "docs");
/** The installation and the build take about a minute. */
const buildMsMax = 600_000;

const sections = readSections(readFileSync(join(docs, "README.md"), "utf8"));
const opened = sections.flatMap(({ items }) => (isThorough ? items : items.slice(0, 1)));
const paths = ["", ...opened.map(({ link }) => link.replace(/\.md$/, ""))];

const queriesByPage = {
  "/deploy": ["how to deploy", "deployment", "deploying"],
  "/guides/sign-in": ["log in", "signin", "Login"],
  "/auth": ["logout"],
  "/start": ["getting started"],
  "/testing": ["how do I test a channel"],
  "/guides/scaling": ["how to scale"],
  "/guides/kubernetes": ["k8s"],
  "/guides/platforms": ["hosting"],
  "/limits": ["rate limiting"],
  "/reference/frameworks": ["useChannel"],
};

async function npm(...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await runIn(docs, "npm", args);
  expect(code, stdout + stderr).toBe(0);
}

describe.skipIf(chromium.missing)("the site of the manual", () => {
  let site = "";
  let browser: Browser;

  beforeAll(async () => {
    site = mkdtempSync(join(tmpdir(), "simurgh-site-"));
    await npm("install");
    await npm("run", "prestart");
    await npm("exec", "--", "vitepress", "build", "--outDir", site);

    browser = await startBrowser(chromium.path);
    await browser.context.route("http://localhost/**", (route) => {
      const file = new URL(route.request().url()).pathname.replace(/\/$/, "/index");
      return route.fulfill({ path: join(site, extname(file) === "" ? `${file}.html` : file) });
    });
  }, buildMsMax);

  afterAll(async () => {
    await browser?.close();
    rmSync(site, { recursive: true, force: true });
  });

  test.each(paths)("shows /%s with a title, its callouts and whole headings", async (path) => {
    const { page, problems } = await browser.open(`http://localhost/${path}`);
    await page.waitForFunction("document.querySelector('#app').__vue_app__");

    expect(await page.locator("h1").count()).toBe(1);
    expect(await page.locator(".vp-doc").textContent()).not.toContain("[!");

    const cutOff = await page
      .locator(".VPDocAsideOutline .outline-link")
      .evaluateAll((links) =>
        links.filter((link) => link.scrollWidth > link.clientWidth).map((link) => link.textContent),
      );
    expect(cutOff).toEqual([]);
    expect(problems).toEqual([]);
    await page.close();
  });

  test("finds the page for a query first", async () => {
    const { page, problems } = await browser.open("http://localhost/start");
    await page.waitForFunction("document.querySelector('#app').__vue_app__");
    await page.getByRole("button", { name: "Search" }).click();
    const firstResult = page.locator(".VPLocalSearchBox a.result").first();

    for (const [path, queries] of Object.entries(queriesByPage)) {
      for (const query of queries) {
        await page.fill("#localsearch-input", "");
        await firstResult.waitFor({ state: "detached" });
        await page.fill("#localsearch-input", query);
        expect.soft((await firstResult.getAttribute("href"))?.split("#")[0], query).toBe(path);
      }
    }
    expect(problems).toEqual([]);
    await page.close();
  });
});
