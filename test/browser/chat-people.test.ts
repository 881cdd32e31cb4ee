import { describe, expect, test } from "vitest";
import { answerOf, useOfficialClients } from "../support/chat/chat-client.js";
import type { ChatPage } from "../support/chat/chat-page.js";
import { useChatTabs } from "../support/chat/chat-tabs.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

describe.skipIf(chromium.missing)("people in the chat", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "1", "--balancer", "embedded"]);
  const connect = useOfficialClients();

  /** Joins a chat with a `phoenix` client. */
  async function enter(chatName: string, params: { readonly name: string; readonly device?: string }) {
    const socket = await connect(chat().fleet.port);
    const channel = socket.channel(`room:${chatName}`, params);
    expect((await answerOf(channel.join())).status).toBe("ok");
    return { channel, socket };
  }

  const untilTyping = ({ page }: ChatPage, text: string) =>
    until(async () => (await page.textContent("#typing")) === text, `the page shows "${text}"`);

  test("are counted, and listed with devices and nodes, the own name first", async () => {
    const tab = await chat().open("#list");
    const { page } = tab;
    await enter("list", { name: "Attar", device: "phone" });
    await enter("list", { name: "Attar" });
    await enter("list", { name: "<b>Bold</b>", device: "toaster" });
    const me = await tab.name();
    await tab.untilPeople(["<b>Bold</b> n1", "Attar ×2 n1", `${me} n1`]);
    const names = page.locator("#people .person-name");
    expect(await names.allTextContents()).toEqual([me, "<b>Bold</b>", "Attar"]);
    expect(await page.locator(".person", { hasText: "Attar" }).locator(".device").count()).toBe(2);
    expect(await page.textContent("#chat-here")).toBe("3 people here");
    expect(await page.getByTitle("3 people here").textContent()).toBe("3 here");
  });

  test("are also counted in chats that are not open", async () => {
    const { page } = await chat().open("#shown");
    const count = page.locator('[id="here:lobby"]');
    await until(async () => (await count.textContent()) === "1 here", "this tab is in the lobby");
    await enter("lobby", { name: "Hudhud" });
    await until(async () => (await count.textContent()) === "2 here", "two people are in the lobby");
    expect(await page.textContent("#chat-here")).toBe("1 person here");
  });

  test("are listed up to 40, also after they were only counted", async () => {
    const tab = await chat().open("#large");
    const { page } = tab;
    const untilCounted = (text: string) =>
      until(async () => (await page.textContent("#chat-here")) === text, text);
    const enterAll = (names: readonly string[]) => Promise.all(names.map((name) => enter("large", { name })));
    const names = Array.from({ length: 120 }, (_, index) => `bird-${index}`);
    // The server sends no list of more than 100 people.
    const [few, many] = [await enterAll(names.slice(0, 60)), await enterAll(names.slice(60))];
    await untilCounted("121 people here");
    expect(await tab.people()).toHaveLength(40);
    expect(await page.locator("#people .person-name").first().textContent()).toBe(await tab.name());
    expect(await page.textContent("#people-more")).toBe("and 81 more");
    for (const { socket } of [...many, ...few.slice(2)]) socket.disconnect();
    await untilCounted("3 people here");
    expect(await tab.people()).toHaveLength(3);
    expect(await page.isHidden("#people-more")).toBe(true);
  });

  test("are shown as typing until they send the text, delete it or leave", async () => {
    const [tab, other] = [await chat().open("#typing"), await chat().open("#typing")];
    const name = await tab.name();
    await tab.page.locator("#body").pressSequentially("Hm");
    await untilTyping(other, `${name} is typing…`);
    await untilTyping(tab, "");
    await tab.page.press("#body", "Enter");
    await untilTyping(other, "");
    await tab.page.locator("#body").pressSequentially("or not");
    await untilTyping(other, `${name} is typing…`);
    await tab.page.fill("#body", "");
    await untilTyping(other, "");
    await tab.page.locator("#body").pressSequentially("and");
    await untilTyping(other, `${name} is typing…`);
    await tab.page.close();
    await untilTyping(other, "");
  });

  test("are no longer shown as typing when their phone hides the page", async () => {
    const [tab, other] = [await chat().open("#phone"), await chat().open("#phone")];
    await tab.page.locator("#body").pressSequentially("Hm");
    await untilTyping(other, `${await tab.name()} is typing…`);
    await tab.page.evaluate(() => {
      Object.defineProperty(document, "hidden", { value: true });
      document.dispatchEvent(new Event("visibilitychange"));
      // Phones stop the timers of hidden pages.
      for (let timer = 1; timer < 10_000; timer++) clearTimeout(timer);
    });
    await untilTyping(other, "");
  });

  test("are counted once while they change their name or load the page again", async () => {
    const [tab, other] = [await chat().open("#once"), await chat().open("#once")];
    await tab.untilPeople([`${await tab.name()} n1`, `${await other.name()} n1`]);
    await other.rename("Attar");
    await tab.untilPeople([`${await tab.name()} n1`, "Attar n1"]);
    expect(await tab.page.textContent("#chat-here")).toBe("2 people here");
    // Each count that the page shows from now on.
    await tab.page.evaluate(() => {
      const here = document.getElementById("chat-here");
      const counts: (string | null)[] = [];
      new MutationObserver(() => counts.push(here?.textContent ?? null)).observe(here as Node, {
        childList: true,
      });
      Object.assign(window, { counts });
    });
    await other.page.evaluate(() => localStorage.clear());
    await other.page.reload();
    await other.untilConnected();
    await tab.untilPeople([`${await tab.name()} n1`, `${await other.name()} n1`]);
    await until(async () => (await tab.page.locator(".person.away").count()) === 0, "only two are listed");
    const counts = await tab.page.evaluate(() => Reflect.get(window, "counts") as string[]);
    expect(new Set(["2 people here", ...counts])).toEqual(new Set(["2 people here"]));
    // Nothing was said in this chat yet.
    expect(await tab.page.locator("#empty").isVisible()).toBe(true);
    expect(await tab.page.locator("#kept").isVisible()).toBe(false);
    await tab.say("hello");
    await other.untilShown("hello");
    expect(await other.page.locator("#empty").isVisible()).toBe(false);
    expect(await other.page.locator("#kept").textContent()).toContain("Older messages are not kept");
  });

  test("are shown as typing by name if there are at most three", async () => {
    const tab = await chat().open("#many");
    const texts = [
      "Ada is typing…",
      "Ada and Bahram are typing…",
      "Ada, Bahram and Cyrus are typing…",
      "Several people are typing…",
    ];
    for (const [index, name] of ["Ada", "Bahram", "Cyrus", "Dara"].entries()) {
      const { channel } = await enter("many", { name });
      expect((await answerOf(channel.push("typing", { typing: true }))).status).toBe("ok");
      await untilTyping(tab, texts[index] ?? "");
    }
  });

  test("are announced to screen readers when they join and leave", async () => {
    const { page } = await chat().open("#announced");
    const announcement = page.locator("#announcement");
    await page.locator("#people .person").waitFor();
    const entered = await Promise.all(["Ada", "Bahram"].map((name) => enter("announced", { name })));
    await until(
      async () => (await announcement.textContent())?.endsWith("came. 3 people here."),
      "the joins are announced",
    );
    expect((await announcement.textContent())?.replace(/^Bahram, Ada/, "Ada, Bahram")).toBe(
      "Ada, Bahram came. 3 people here.",
    );
    entered[0]?.socket.disconnect();
    await until(
      async () => (await announcement.textContent()) === "Ada left. 2 people here.",
      "the leave is announced",
    );
  });
});
