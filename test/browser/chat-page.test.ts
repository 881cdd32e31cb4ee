import { describe, expect, test } from "vitest";
import { answerOf, useOfficialClients } from "../support/chat/chat-client.js";
import type { ChatPage } from "../support/chat/chat-page.js";
import { useChatTabs } from "../support/chat/chat-tabs.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

describe.skipIf(chromium.missing)("the page of the chat", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "1", "--balancer", "embedded"]);
  const connect = useOfficialClients();

  /** Joins a chat with a `phoenix` client. */
  async function enter(chatName: string, name = "Guest") {
    const channel = (await connect(chat().fleet.port)).channel(`room:${chatName}`, { name });
    expect((await answerOf(channel.join())).status).toBe("ok");
    return channel;
  }

  /** Sends messages from another client, and waits for the last one. */
  async function fill(tab: ChatPage, chatName: string, count: number) {
    const guest = await enter(chatName);
    for (let index = 1; index <= count; index += 1) guest.push("new_msg", { body: `line ${index}` });
    await tab.untilShown(`line ${count}`);
    return guest;
  }

  test("shows names and messages as text, not as HTML", async () => {
    const tab = await chat().open("#markup");
    const body = '<img src="x" onerror="document.title=1"> <script>document.title=1</script> &amp; \u202e';
    const guest = await enter("markup", "<b>Bold</b>");
    await answerOf(guest.push("new_msg", { body }));
    await tab.untilShown(body);
    expect(await tab.page.locator(".sender").allTextContents()).toEqual(["<b>Bold</b>"]);
    expect(await tab.page.locator("#list :is(img, script, b)").count()).toBe(0);
    expect(await tab.page.title()).toBe("#markup · Simurgh chat");
  });

  test("shows messages of others with name, time and node, and own messages separately", async () => {
    const tab = await chat().open("#apart");
    await tab.say("mine");
    await until(async () => (await tab.bodies(".own:not(.pending)")).length === 1, "the own message is sent");
    const guest = await enter("apart", "Attar");
    guest.push("new_msg", { body: "theirs" });
    await tab.untilShown("theirs");
    expect(await tab.bodies(".own")).toEqual(["mine"]);
    const theirs = tab.page.locator(".message:not(.own)");
    expect(await theirs.locator(".sender").textContent()).toBe("Attar");
    expect(await theirs.locator(".node").textContent()).toBe("n1");
    expect(await theirs.locator("time").textContent()).toMatch(/\d\d:\d\d/);
  });

  test("does not send an empty or too long message, and shows its length", async () => {
    const { page } = await chat().open();
    expect(await page.isDisabled("#send")).toBe(true);
    await page.fill("#body", " \n ");
    expect(await page.isDisabled("#send")).toBe(true);
    await page.fill("#body", "x".repeat(4_001));
    expect(await page.isDisabled("#send")).toBe(true);
    expect(await page.textContent("#counter")).toBe("4001 of 4000 characters");
    await page.fill("#body", "x".repeat(4_000));
    expect(await page.isDisabled("#send")).toBe(false);
  });

  test("keeps the name and the open chats after a reload", async () => {
    const tab = await chat().open();
    const { page } = tab;
    await page.fill("#name-input", " Hudhud ");
    await page.press("#name-input", "Enter");
    await page.fill("#chat-input", "valley of love");
    await page.press("#chat-input", "Enter");
    expect(await page.textContent("#chat-title")).toBe("#valley-of-love");
    expect(new URL(page.url()).hash).toBe("#valley-of-love");
    await page.reload();
    await tab.untilConnected();
    expect(await page.textContent("#chat-title")).toBe("#valley-of-love");
    expect(await page.locator(".chat-name").allTextContents()).toEqual(["lobby", "valley-of-love"]);
    expect(await page.inputValue("#name-input")).toBe("Hudhud");
    const other = await chat().open("#valley-of-love");
    await tab.say("here I am");
    await other.untilShown("here I am");
    expect(await other.page.locator(".sender").allTextContents()).toEqual(["Hudhud"]);
    await page.evaluate(() => localStorage.clear());
  });

  test("counts unread messages in other chats, and switches between chats", async () => {
    const tab = await chat().open("#first");
    const { page } = tab;
    await page.fill("#chat-input", "second");
    await page.press("#chat-input", "Enter");
    await page.getByRole("button", { name: "first", exact: false }).first().waitFor();
    const guest = await enter("first");
    for (const body of ["one", "two"]) guest.push("new_msg", { body });
    await page.locator(".count", { hasText: "2" }).waitFor();
    expect(await page.title()).toBe("(2) #second · Simurgh chat");
    expect(await tab.bodies()).toEqual([]);
    await page.goBack();
    expect(await page.textContent("#chat-title")).toBe("#first");
    expect(await tab.bodies()).toEqual(["one", "two"]);
    expect(await page.locator(".count").count()).toBe(0);
    await page.click('[aria-label="Leave first"]');
    expect(await page.textContent("#chat-title")).toBe("#lobby");
  });

  test("keeps the scroll position if the user has scrolled up, and counts new messages", async () => {
    const tab = await chat().open("#long");
    const { page } = tab;
    const guest = await fill(tab, "long", 40);
    const scrollTop = () => page.locator("#messages").evaluate((box) => Math.round(box.scrollTop));
    const distanceToEnd = () =>
      page.locator("#messages").evaluate(async (box) => {
        // What the next frame shows.
        await new Promise(requestAnimationFrame);
        return box.scrollHeight - box.clientHeight - box.scrollTop;
      });
    expect(await distanceToEnd()).toBeLessThan(2);
    expect(await page.isHidden("#jump")).toBe(true);
    await page.locator("#messages").evaluate((box) => box.scrollTo(0, 100));
    await page.locator("#jump").waitFor();
    guest.push("new_msg", { body: "news" });
    await page.locator("#jump", { hasText: "1 new message" }).waitFor();
    expect(await scrollTop()).toBe(100);
    await page.click("#jump");
    await until(async () => (await distanceToEnd()) < 2, "the list is at its end");
    expect(await page.isHidden("#jump")).toBe(true);
  });

  test("keeps only the last 500 messages", async () => {
    const tab = await chat().open("#bounded");
    await fill(tab, "bounded", 620);
    const bodies = await tab.bodies();
    expect(bodies).toHaveLength(500);
    expect(bodies[0]).toBe("line 121");
    expect([await tab.page.isVisible("#kept"), await tab.page.isVisible("#latest")]).toEqual([false, true]);
  });

  test("shows earlier messages after a reload and in a second tab", async () => {
    const tab = await chat().open("#kept");
    const bodies = ["one", "two", "three"];
    for (const body of bodies) await tab.say(body);
    await until(async () => (await tab.bodies(".own.pending")).length === 0, "all messages are sent");
    await tab.page.reload();
    await tab.untilShown("three");
    expect(await tab.bodies(".own")).toEqual(bodies);
    const second = await chat().open("#kept");
    await second.untilShown("three");
    expect(await second.bodies(":not(.own).message")).toEqual(bodies);
    expect(await second.page.title()).toBe("#kept · Simurgh chat");
    await tab.say("four");
    await second.untilShown("four");
    expect(await second.bodies()).toEqual([...bodies, "four"]);
  });

  test("uses long poll if the browser has no WebSocket", async () => {
    const { browser, url } = chat();
    const page = await browser.context.newPage();
    await page.addInitScript(() => Reflect.deleteProperty(window, "WebSocket"));
    await page.goto(`${url}#polling`);
    await page.locator("#connection-detail", { hasText: "long polling" }).waitFor();
    await page.fill("#body", "by poll");
    await page.press("#body", "Enter");
    await page.locator(".own:not(.pending)", { hasText: "by poll" }).waitFor();
    await page.close();
  });
});
