import { createHash } from "node:crypto";
import { createPublisher } from "simurgh/publisher";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type Browser, startBrowser, type Tab } from "../support/browser/browser.js";
import { type ExampleFleet, startExample } from "../support/fleet/example-fleet.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const key = "key-of-at-least-20-bytes";

describe.skipIf(chromium.missing)("the AI chat in a browser", () => {
  let fleet: ExampleFleet;
  let browser: Browser;
  beforeAll(async () => {
    fleet = await startExample("ai-stream", 2, { SIMURGH_API_KEYS: key });
    await fleet.up.line("ready ");
    browser = await startBrowser(chromium.path);
  });
  afterAll(async () => {
    await browser?.close();
    await fleet?.end();
  });

  const wholeAnswer = /^Process \d+ writes (?!.*Process).* your approval\.$/;

  const button = ({ page }: Tab, name: string) => page.getByRole("button", { name });
  const textOf = async ({ page }: Tab) => (await page.locator(".assistant").textContent()) ?? "";
  const writerOf = async (tab: Tab) => Number(/^Process (\d+) /.exec(await textOf(tab))?.[1]);
  const untilLonger = (tab: Tab, length: number) =>
    until(async () => (await textOf(tab)).length > length, `more than ${length} characters`);

  async function open(url: string): Promise<Tab> {
    const tab = await browser.open(url);
    onTestFinished(() => tab.page.close());
    return tab;
  }

  async function ask(question: string): Promise<Tab> {
    const tab = await open(`http://localhost:${fleet.port}/`);
    await tab.page.getByLabel("Question").fill(question);
    await button(tab, "Ask").click();
    await untilLonger(tab, 20);
    return tab;
  }

  test("waits for an approval, also after a reload", async () => {
    const tab = await ask("Refund order 17");
    await tab.page.reload();
    await button(tab, "Approve").click();

    await tab.page.getByText("Is there anything else?").waitFor();
    expect(await textOf(tab)).toContain("Order 17 is refunded.");
    expect(tab.problems).toEqual([]);
  });

  test("can be stopped in another tab", async () => {
    const tab = await ask("Will you stop?");
    const second = await open(tab.page.url());
    await button(second, "Stop").click();

    await until(() => button(tab, "Stop").isDisabled(), "the answer has stopped");
    await until(async () => (await textOf(second)) === (await textOf(tab)), "both tabs show the same");
    expect(await textOf(tab)).not.toMatch(wholeAnswer);
    expect([...tab.problems, ...second.problems]).toEqual([]);
  });

  test("goes on while the page shows another chat", async () => {
    const tab = await ask("Will you wait?");
    await tab.page.evaluate(() => location.assign("#another"));
    await until(async () => (await tab.page.locator("article").count()) === 0, "the other chat is empty");

    await tab.page.goBack();
    await untilLonger(tab, (await textOf(tab)).length + 30);
    expect(tab.problems).toEqual([]);
  });

  test("continues after a reload and in a second tab, and begins again after its node was killed", async () => {
    const tab = await ask("Who are you?");
    await tab.page.reload();
    await untilLonger(tab, 60);
    const second = await open(tab.page.url());
    await untilLonger(second, 100);

    const killed = await writerOf(tab);
    process.kill(killed, "SIGKILL");

    for (const each of [tab, second]) {
      await until(async () => wholeAnswer.test(await textOf(each)), "the answer is complete", 30_000);
      expect(await writerOf(each)).not.toBe(killed);
    }
  }, 60_000);

  test("is completed without any page, although its node was killed", async () => {
    const tab = await ask("Are you alone?");
    const [url, writer] = [tab.page.url(), await writerOf(tab)];
    const secret = await tab.page.evaluate(() => localStorage.getItem("ai-secret") ?? "");
    await tab.page.close();

    process.kill(writer, "SIGKILL");

    const user = createHash("sha256").update(secret).digest("base64");
    const publisher = createPublisher({ url: `http://127.0.0.1:${fleet.healthPort}`, key });
    const room = publisher.room(`assistant:${user}:${url.split("#")[1]}`);
    await until(async () => Object(await room.state()).answer === "done", "the answer is complete", 40_000);
    expect(await textOf(await open(url))).toMatch(wholeAnswer);
  }, 60_000);
});
