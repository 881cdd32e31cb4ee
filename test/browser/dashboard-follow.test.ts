/** The dashboard of one node of the chat example: its token, and what it shows of messages. */

import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { dashboardToken, type LocalChat, startLocalChat } from "../support/chat/local-chat.js";
import { openWire, sendJson } from "../support/clients/wire-client.js";
import { requireChromium } from "../support/servers.js";

const chromium = requireChromium();

async function followLobby({ browser, dashboardUrl }: LocalChat) {
  const tab = await browser.open(`${dashboardUrl}#token=${dashboardToken}`);
  await follow(tab.page, "room:lobby");
  return { ...tab, frames: tab.page.locator("#frames") };
}

async function follow(page: Page, topic: string): Promise<void> {
  await page.fill("#follow-name", topic);
  await page.press("#follow-name", "Enter");
  await page.locator("#follow-end:enabled").waitFor();
}

/** Waits until the node has confirmed the change. */
async function showPayloads(page: Page, isShown: boolean): Promise<void> {
  const before = (await page.textContent("#follow-state")) ?? "";
  await page.setChecked("#follow-payloads", isShown);
  await page.getByText(before, { exact: true }).waitFor({ state: "detached" });
}

describe.skipIf(chromium.missing)("an open page of the dashboard", () => {
  test("uses a new token in its address, and keeps nothing of the old one", async () => {
    const chat = await startLocalChat(chromium.path);
    const { page, frames } = await followLobby(chat);
    await chat.endpoint.broadcast("room:lobby", "confidential", {});
    await frames.getByText("confidential").waitFor();

    for (const wrong of ["not-the-right-token", encodeURIComponent("🐦")]) {
      await Promise.all([page.waitForEvent("load"), page.goto(`${chat.dashboardUrl}#token=${wrong}`)]);
      await page.locator("#sign-in").waitFor();
      expect(await page.textContent("main")).not.toMatch(/confidential|n1@test/);
      expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
    }

    await page.goto(`${chat.dashboardUrl}#token=${dashboardToken}`);
    await page.locator("#status.connected").waitFor();
    expect(page.url()).toBe(chat.dashboardUrl);
  });

  test("shows and hides payloads during a follow, and keeps the earlier messages", async () => {
    const chat = await startLocalChat(chromium.path);
    const { page, frames } = await followLobby(chat);

    async function publish(word: string): Promise<void> {
      await chat.endpoint.broadcast("room:lobby", word, { body: `${word} payload` });
      await frames.getByText(word, { exact: true }).waitFor();
    }

    await publish("before");
    await showPayloads(page, true);
    await publish("during");
    expect(await frames.locator("code").allTextContents()).toEqual(['{"body":"during payload"}']);

    await showPayloads(page, false);
    await publish("after");
    expect(await frames.locator("code").count()).toBe(0);
    expect(await frames.locator("strong").allTextContents()).toEqual(["before", "during", "after"]);
  });

  test("shows odd broadcasts and frames within a phone's width, and disconnects a client by the id shown", async () => {
    const chat = await startLocalChat(chromium.path);
    const { page, frames, problems } = await followLobby(chat);
    await page.setViewportSize({ width: 360, height: 640 });
    await showPayloads(page, true);

    const huge = "x".repeat(20_000);
    const unprintable = { toString: 1, valueOf: 1 };
    for (const payload of [{}, new Uint8Array(3), { body: huge }, unprintable, { body: "<img src=x>" }])
      await chat.endpoint.broadcast("room:lobby", "new_msg", payload);
    await chat.endpoint.broadcast("room:lobby", huge, {});

    const client = await openWire(chat.port, "/socket/websocket?vsn=2.0.0");
    await sendJson(client, ["1", "1", "room:lobby", "phx_join", {}]);
    const idButton = frames.getByRole("button").first();
    const id = (await idButton.textContent()) ?? "";
    expect(await frames.locator("img").count()).toBe(0);
    expect((await frames.innerHTML()).length).toBeLessThan(huge.length);

    await idButton.click();
    await page.locator("#follow-state", { hasText: id }).waitFor();
    for (const odd of [null, 7, [], unprintable, huge]) {
      await sendJson(client, ["1", "2", odd, "ping", {}]);
      await sendJson(client, ["1", "3", "room:lobby", "ping", odd]);
    }
    await sendJson(client, ["1", "4", "room:lobby", "ping", "the last"]);
    await frames.getByText("the last").first().waitFor();
    expect((await frames.innerHTML()).length).toBeLessThan(huge.length);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);

    page.on("dialog", (dialog) => dialog.accept());
    const form = page.locator("form:has([data-action=disconnect])");
    await form.getByRole("textbox").fill(id);
    await form.getByRole("button").click();
    await form.locator("output", { hasText: "1 client" }).waitFor();
    expect(problems).toEqual([]);
  });
});
