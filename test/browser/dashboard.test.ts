import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { type Browser, startBrowser, type Tab } from "../support/browser/browser.js";
import { answerOf, useOfficialClients } from "../support/chat/chat-client.js";
import { startChat } from "../support/chat/chat-fleet.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { picture } from "../support/chat/chat-pictures.js";
import type { Fleet } from "../support/fleet/fleet.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const phone = { width: 390, height: 844 };

describe.skipIf(chromium.missing)("the page of the dashboard", () => {
  let fleet: Fleet;
  let browser: Browser;
  let url = "";
  const connect = useOfficialClients();
  beforeAll(async () => {
    fleet = await startChat(["--nodes", "3", "--balancer", "embedded"]);
    browser = await startBrowser(chromium.path);
    url = (await fleet.up.line("dashboard http://localhost")).split(" ")[1] ?? "";
  });
  afterAll(async () => {
    await browser?.close();
    await fleet?.end();
  });

  async function openPage(address = url): Promise<Tab> {
    const tab = await browser.open(address);
    await tab.page.getByText(/^Live, served by/).waitFor();
    return tab;
  }
  const rows = (page: Page) => page.locator("#nodes > li");

  test("shows all nodes, reports a killed one, and continues if its own node is killed", async () => {
    const { page, problems } = await openPage();
    expect(page.url()).not.toContain("token");
    await rows(page).filter({ hasText: /up \d/ }).nth(2).waitFor();
    expect(await rows(page).count()).toBe(3);
    expect(await accessibilityViolations(page)).toEqual([]);
    const served = (await page.textContent("#status"))?.split("served by ")[1];
    const victim = (await fleet.nodes()).find(({ name }) => name !== served)?.name ?? "";
    process.kill(await pidOf(fleet, victim), "SIGKILL");
    await page.locator("#changes", { hasText: `${victim} is gone` }).waitFor();
    await picture(page, "dashboard-killed");
    await page.locator("#changes", { hasText: `${victim} has joined` }).waitFor({ timeout: 30_000 });
    expect(problems).toEqual([]);
    process.kill(await pidOf(fleet, served), "SIGKILL");
    await until(async () => {
      const state = await page.textContent("#status");
      return state?.startsWith("Live") && !state.endsWith(String(served));
    }, "another node serves the page");
    await page.close();
  });

  test("shows the messages of a topic live, with payloads only on request", async () => {
    const { page } = await openPage();
    const channel = (await connect(fleet.port)).channel("room:watched", { name: "Attar" });
    expect((await answerOf(channel.join())).status).toBe("ok");
    await page.getByRole("button", { name: "Follow room:watched" }).click();
    await page.getByText("Follows topic room:watched.").waitFor();
    channel.push("new_msg", { body: "thirty birds" });
    const frames = page.locator("#frames");
    await frames.getByText("all clients").first().waitFor();
    expect(await frames.textContent()).not.toContain("thirty birds");
    await page.check("#follow-payloads");
    await page.click("#follow-form button[type=submit]");
    await page.getByText("Follows topic room:watched.").waitFor();
    channel.push("new_msg", { body: "thirty birds" });
    await frames.getByText("thirty birds").first().waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await picture(page, "dashboard-follow");
    await page.close();
  });

  test("tells how many clients an action has reached, beside its form", async () => {
    const { page } = await openPage();
    page.on("dialog", (dialog) => dialog.accept());
    const channel = (await connect(fleet.port)).channel("room:reached", { name: "Attar" });
    expect((await answerOf(channel.join())).status).toBe("ok");
    const result = async (action: string, fields: Readonly<Record<string, string>>) => {
      const form = page.locator(`form:has([data-action=${action}])`);
      for (const [name, value] of Object.entries(fields)) await form.locator(`[name=${name}]`).fill(value);
      await form.getByRole("button").click();
      await form.locator("output", { hasText: /\w/, hasNotText: "No answer yet" }).waitFor();
      return form.locator("output").textContent();
    };
    expect(await result("disconnect", { id: "user:none" })).toBe("No client has the socket id user:none.");
    expect(await result("revoke", { user: "none" })).toContain(
      "No client is connected with a token of none.",
    );
    const message = { topic: "room:reached", event: "news", payload: "{}" };
    expect(await result("publish", message)).toBe("Published to 1 client.");
    expect(await result("publish", { payload: "{body}" })).toContain("The payload is not JSON");
    await page.close();
  });

  test("fits a phone, and drains and resumes a node after a confirmation", async () => {
    const { page } = await openPage();
    await page.setViewportSize(phone);
    await rows(page).nth(2).waitFor();
    const overflow = () => document.documentElement.scrollWidth - document.documentElement.clientWidth;
    expect(await page.evaluate(overflow)).toBe(0);
    // A wide screen at 200 and 400 % has this width.
    for (const width of [640, 320]) {
      await page.setViewportSize({ width, height: 400 });
      expect(await page.evaluate(overflow), `overflow at ${width} px`).toBe(0);
    }
    await page.setViewportSize(phone);
    expect(await accessibilityViolations(page)).toEqual([]);
    const answered = new Promise<string>((resolve) => {
      page.once("dialog", async (dialog) => {
        await dialog.accept();
        resolve(dialog.message());
      });
    });
    await page.getByRole("button", { name: "Drain n2" }).focus();
    await page.keyboard.press("Enter");
    expect(await answered).toContain("Drain n2@127.0.0.1?");
    await page.getByRole("button", { name: "Resume n2" }).click();
    await page.getByRole("button", { name: "Drain n2" }).waitFor();
    await picture(page, "dashboard-phone");
    await page.close();
  });

  test("breaks no short topic at any width, and keeps a long topic within its card", async () => {
    const { page } = await openPage();
    const shortTopics = ["room:lobby", "room:announcements"];
    const socket = await connect(fleet.port);
    for (const topic of [...shortTopics, `room:${"long".repeat(25)}`]) {
      expect((await answerOf(socket.channel(topic).join())).status).toBe("ok");
      await page.getByRole("rowheader", { name: topic }).waitFor();
    }

    const linesOf = (topic: string) =>
      page.getByRole("rowheader", { name: topic }).evaluate((cell) => {
        const text = document.createRange();
        text.selectNodeContents(cell);
        return text.getClientRects().length;
      });
    const overflowingCards = () =>
      page
        .locator(".card")
        .evaluateAll((cards) => cards.filter((card) => card.scrollWidth > card.clientWidth).length);

    for (const width of [
      390, 430, 480, 600, 720, 768, 920, 1_024, 1_280, 1_366, 1_400, 1_440, 1_536, 1_920,
    ]) {
      await page.setViewportSize({ width, height: 800 });
      for (const topic of shortTopics)
        expect(await linesOf(topic), `lines of ${topic} at ${width} px`).toBe(1);
      expect(await overflowingCards(), `cards that overflow at ${width} px`).toBe(0);
    }
    await page.close();
  });

  test("requires a valid token, and reports that the connection is lost", async () => {
    const address = url.split("#")[0] ?? "";
    const { page } = await browser.open(address);
    await page.fill("#token", "not the right token");
    await page.keyboard.press("Enter");
    await page.getByText(/^The server refused the connection/).waitFor();
    expect(await page.locator("#figures").isVisible()).toBe(false);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.fill("#token", url.split("token=")[1] ?? "");
    await page.keyboard.press("Enter");
    await page.getByText(/^Live, served by/).waitFor();
    await fleet.end();
    await page.getByText(/^Connection lost/).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await picture(page, "dashboard-lost");
    await page.close();
  });
});
