import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { answerOf, useOfficialClients } from "../support/chat/chat-client.js";
import { picture } from "../support/chat/chat-pictures.js";
import { useChatTabs } from "../support/chat/chat-tabs.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

const phone = { width: 390, height: 844 };

/** How much wider or higher than the screen the page is. */
const overflow = (page: Page) =>
  page.evaluate(() => {
    const { scrollWidth, clientWidth, scrollHeight, clientHeight } = document.documentElement;
    return scrollWidth - clientWidth + scrollHeight - clientHeight;
  });

describe.skipIf(chromium.missing)("the page of the chat", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "2", "--balancer", "embedded"]);

  const connect = useOfficialClients();

  /** Opens two tabs with a conversation and other people. Returns the first tab. */
  async function openConversation(chatName: string) {
    const { fleet, open } = chat();
    const [tab, other] = [await open(`#${chatName}`), await open(`#${chatName}`)];
    await tab.page.fill("#chat-input", "valley of love");
    await tab.page.press("#chat-input", "Enter");
    await tab.page.goBack();
    const enter = async (name: string, device: string) => {
      const channel = (await connect(fleet.port)).channel(`room:${chatName}`, { name, device });
      expect((await answerOf(channel.join())).status).toBe("ok");
      return channel;
    };
    const typingPerson = await enter("Attar", "phone");
    for (const [name, device] of [
      ["Hudhud", "desktop"],
      ["Hudhud", "phone"],
      ["A guest with the longest possible name x", "desktop"],
    ] as const) {
      await enter(name, device);
    }
    const lines = [
      [other, "The valley of the quest is behind us. Is anyone here?"],
      [tab, "Here! On another node, by the look of the badge."],
      [other, "Me too. Thirty of us set out, didn't we?"],
      [other, `I count two. ${"Averyveryverylongword".repeat(8)}`],
      [tab, "Then let us see what happens\nwhen one of them is gone."],
    ] as const;
    for (const [from, body] of lines) {
      await from.say(body);
      for (const at of [tab, other]) await at.untilShown(body);
    }
    expect((await answerOf(typingPerson.push("typing", { typing: true }))).status).toBe("ok");
    await until(
      async () => (await tab.page.textContent("#typing")) === "Attar is typing…",
      "Attar is shown as typing",
    );
    return tab;
  }

  test("has no accessibility violations on a wide screen", async () => {
    const { page } = await openConversation("wide");
    // The picture shows that another person is typing.
    await picture(page, "wide");
    await page.emulateMedia({ colorScheme: "dark" });
    await picture(page, "wide-dark");
    expect(await overflow(page)).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("fits a phone, where a button opens the panel with the chats", async () => {
    const tab = await openConversation("phone");
    const { page } = tab;
    await page.setViewportSize(phone);
    // The panel closes after each change of the width.
    await page.locator("#chat-input").waitFor({ state: "hidden" });
    await picture(page, "phone");
    await page.emulateMedia({ colorScheme: "dark" });
    await picture(page, "phone-dark");
    await page.emulateMedia({ colorScheme: "light" });
    expect(await overflow(page)).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.fill("#body", "from a phone");
    await page.click("#send");
    await tab.untilShown("from a phone");

    await page.click("#panel-open");
    await page.locator("#chat-input").waitFor();
    await until(
      () => page.evaluate(() => document.activeElement?.id === "panel-close"),
      "the focus is in the panel",
    );
    await until(async () => (await page.locator("#panel").boundingBox())?.x === 0, "the panel is open");
    expect(await accessibilityViolations(page)).toEqual([]);
    await picture(page, "phone-panel");
    await page.keyboard.press("Escape");
    await until(
      () => page.evaluate(() => document.activeElement?.id === "panel-open"),
      "the focus is on the button again",
    );
    await page.locator("#chat-input").waitFor({ state: "hidden" });
  });

  test("fits a phone with many messages and text of twice the size", async () => {
    const tab = await chat().open("#large");
    const { page } = tab;
    await page.setViewportSize(phone);
    for (let line = 1; line <= 20; line++) await tab.say(`line ${line}`);
    await tab.untilShown("line 20");
    expect(await overflow(page)).toBe(0);
    await page.evaluate(() => {
      document.documentElement.style.fontSize = "200%";
    });
    expect(await overflow(page)).toBe(0);
    expect((await page.locator("#body").boundingBox())?.width).toBeGreaterThan(300);
  });

  test("can be used with the keyboard only", async () => {
    const { page } = await chat().open("#keys");
    const focused = () => page.evaluate(() => document.activeElement?.id ?? "");
    await page.locator("#poll").waitFor();
    const ring: string[] = [];
    for (let step = 0; step < 15; step += 1) {
      await page.keyboard.press("Tab");
      ring.push(await focused());
    }
    expect(ring).toEqual(
      expect.arrayContaining(["chat:lobby", "chat-input", "name-input", "kill", "messages", "body"]),
    );
    await page.focus("#chat\\:lobby");
    await page.keyboard.press("Enter");
    expect(await page.textContent("#chat-title")).toBe("#lobby");
    await page.keyboard.type("two");
    await page.keyboard.press("Shift+Enter");
    await page.keyboard.type("lines");
    await page.keyboard.press("Enter");
    await page.locator(".own", { hasText: "two\nlines" }).waitFor();
  });

  test("sends pending messages after it reconnects, and misses none after all nodes were killed", async () => {
    const tab = await openConversation("away");
    const { page } = tab;
    const { browser, fleet } = chat();
    const node = await tab.untilConnected();
    await browser.context.setOffline(true);
    // Without a network there is no change to notice, so the test sends the event.
    await page.evaluate(() => dispatchEvent(new Event("offline")));
    await page.locator("#offline", { hasText: "This device is offline" }).waitFor({ timeout: 2_000 });
    for (const { pid } of await fleet.nodes()) if (pid !== null) process.kill(pid, "SIGKILL");
    await page.locator("#status.reconnecting").waitFor();
    await tab.say("Is anybody there?");
    await page.locator(".own.pending", { hasText: "Is anybody there?" }).waitFor();
    expect(await page.isDisabled("#kill")).toBe(true);
    await page.locator("#offline", { hasText: "What you write now is sent when it is back" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await picture(page, "reconnecting");

    await until(async () => (await fleet.nodes()).every((row) => row.ready), "both nodes are ready again");
    await browser.context.setOffline(false);
    await tab.untilReconnects(1);
    await page.locator(".own:not(.pending)", { hasText: "Is anybody there?" }).waitFor();
    expect((await tab.reconnects()).map(([from]) => from)).toEqual([node]);
    expect(await page.locator(".note").allTextContents()).toEqual([
      expect.stringMatching(/^Lost n\d, back on n\d after [\d.]+ s\./),
    ]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await picture(page, "back");
    // The browser reports each failed request while it is offline, and the client that it cannot connect.
    const expected =
      /WebSocket connection to .* failed|Failed to load resource: net::ERR_INTERNET_DISCONNECTED|cannot connect/;
    for (const { problems } of chat().tabs()) {
      expect(problems.filter((problem) => !expected.test(problem))).toEqual([]);
      problems.length = 0;
    }
  });
});
