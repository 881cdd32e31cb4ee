import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Socket } from "phoenix";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { type Browser, startBrowser, type Tab } from "../support/browser/browser.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { collect, disconnect, joinTopic, outcome } from "../support/clients/phoenix-clients.js";
import { type ExampleFleet, startExample } from "../support/fleet/example-fleet.js";
import { isRunning, runSimurgh } from "../support/program.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const dashboardToken = "token-of-at-least-20-bytes";

describe.skipIf(chromium.missing)("the auction on three nodes", () => {
  let fleet: ExampleFleet;
  let browser: Browser;

  beforeAll(async () => {
    fleet = await startExample("auction", 3, { SIMURGH_DASHBOARD_TOKEN: dashboardToken });
    await fleet.up.line("ready ");
    browser = await startBrowser(chromium.path);
  });
  afterAll(async () => {
    await browser?.close();
    await fleet?.end();
  });

  const textOf = async ({ page }: Tab, selector: string) =>
    (await page.locator(selector).textContent()) ?? "";
  const click = ({ page }: Tab, name: string) => page.getByRole("button", { name, exact: true }).click();

  async function joinAsPlainClient(name: string) {
    const socket = new Socket(`ws://127.0.0.1:${fleet.port}/socket`, { transport: WebSocket });
    socket.connect();
    onTestFinished(() => disconnect(socket));

    const channel = await joinTopic(socket, "auction:1", { name });
    return { name, channel, sold: collect(channel, "sold"), errors: collect(channel, "phx_error") };
  }

  test("has one winner for pages and plain clients, although a page kills its node", async () => {
    const url = `http://localhost:${fleet.port}/`;
    const [first, second] = [await browser.open(url), await browser.open(url)];
    await second.page.setViewportSize({ width: 320, height: 640 });
    await until(async () => (await textOf(first, "#status")).startsWith("connected"), "the page has joined");
    const node = await textOf(first, "#status .node");
    const pid = await pidOf(fleet, `${node}@127.0.0.1`);
    const bidders = await Promise.all(["Ada", "Bob", "Cy"].map(joinAsPlainClient));

    await click(first, "Bid 10");
    await until(async () => (await textOf(first, "#price")) === "10", "the first bid has counted");

    // The same amount at the same time: only one of them can have it.
    const replies = await Promise.all(
      bidders.map(({ channel }) => outcome(channel.push("bid", { amount: 50 }))),
    );
    expect(replies.map(([status]) => status).toSorted()).toEqual(["error", "error", "ok"]);
    const winner = bidders[replies.findIndex(([status]) => status === "ok")]?.name;

    await click(first, `Kill ${node}`);
    await until(() => !isRunning(pid), "the node is dead");

    for (const tab of [first, second]) {
      const showsWinner = async () => (await textOf(tab, "#leader")) === `Sold to ${winner}`;
      await until(showsWinner, "the page shows the winner", 30_000);
      expect(await tab.page.locator("#bids strong").allTextContents()).toEqual(["50", "10"]);
    }

    // A client of the killed node may have been away at that moment.
    const stayed = bidders.filter(({ errors }) => errors.length === 0);
    expect(stayed).not.toEqual([]);
    await until(() => stayed.every(({ sold }) => sold.length > 0), "the plain clients hear of the sale");
    for (const { sold } of stayed) expect(sold).toEqual([{ amount: 50, by: winner }]);

    expect(await accessibilityViolations(second.page)).toEqual([]);
    expect(await second.page.evaluate("document.documentElement.scrollWidth")).toBe(320);

    const metrics = await (await fetch(`http://127.0.0.1:${fleet.healthPort}/metrics`)).text();
    expect(metrics).toMatch(/^simurgh_rooms_open\{.*\} 1$/m);
    expect(metrics).toMatch(/^simurgh_rooms_late_timers_total\{.*\} \d+$/m);

    const dashboard = await browser.open(`${url}simurgh/dashboard#token=${dashboardToken}`);
    await until(
      async () => /Rooms in use1$/.test(await textOf(dashboard, "#summary")),
      "the dashboard has the room",
    );
    expect(await textOf(dashboard, "#totals")).toMatch(
      /Rooms.*conflicts.*late timers|Rooms.*late timers.*conflicts/,
    );
    expect(await textOf(dashboard, "#largest-rooms")).toMatch(/^auction:1\d+$/);
    expect(await accessibilityViolations(dashboard.page)).toEqual([]);
    await dashboard.page.close();

    await click(first, "Next lot");
    await click(first, "Bid 10");
    await until(
      async () => (await textOf(first, "#leader")) === "Highest bid by you",
      "the next lot has a bid",
    );
  });

  test("shows what an operator sets, and nothing of a lot that was erased", async () => {
    const tab = await browser.open(`http://localhost:${fleet.port}/#9`);
    const shows = (text: string) => until(async () => (await textOf(tab, "#leader")) === text, text);
    const rooms = (...args: string[]) =>
      runSimurgh(["rooms", ...args, "--store", "files"], { SIMURGH_STORE_FOLDER: fleet.storeFolder });
    await shows("No bids yet");

    const file = join(fleet.storeFolder, "state.json");
    writeFileSync(
      file,
      JSON.stringify({ bids: [{ amount: 77, by: "Ada" }], closesAtMs: null, isSold: false }),
    );
    expect(await rooms("set", "auction:9", file)).toMatchObject({ code: 0 });
    await shows("Highest bid by Ada");

    expect(await rooms("erase", "auction:9")).toMatchObject({ code: 0 });
    await shows("No bids yet");
  });
});
