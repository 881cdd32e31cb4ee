/** What the page does with messages, votes and drafts that haven't reached the server. */

import { describe, expect, test } from "vitest";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import type { ChatPage } from "../support/chat/chat-page.js";
import { type LocalChat, startLocalChat } from "../support/chat/local-chat.js";
import type { Relay } from "../support/relay.js";
import { requireChromium } from "../support/servers.js";
import { gestures } from "../support/team-chat/gestures.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

/** What the server has stored, as `name: body`. */
async function stored({ endpoint }: LocalChat, chatName: string): Promise<string[]> {
  const { messages } = await endpoint.history(`room:${chatName}`);
  return messages.map(({ payload }) => `${Object(payload).name}: ${Object(payload).body}`);
}

const chatNames = ({ page }: ChatPage) => page.locator(".chat-name").allTextContents();
const untilSent = (tab: ChatPage) =>
  until(async () => (await tab.bodies(".pending")).length === 0, "no message is waiting");

async function goOffline({ page }: ChatPage, relay: Relay): Promise<void> {
  const retry = page.waitForRequest("**/session");
  relay.cut();
  relay.silence();
  await retry;
}

describe.skipIf(chromium.missing)("a tab of the chat without a connection", () => {
  test("shows that its votes wait, and afterwards has the same order of messages as other tabs", async () => {
    const chat = await startLocalChat(chromium.path);
    const { tab, relay } = await chat.openRelayed();
    const other = await chat.open();
    await tab.page.locator("#poll").waitFor();

    relay.silence();
    await tab.say("typed first");
    await other.say("arrived first");
    await untilSent(other);
    await tab.page.getByRole("button", { name: "Tea" }).dblclick();
    await tab.page.locator("#poll-waiting", { hasText: "2" }).waitFor();

    relay.heal();
    await untilSent(tab);
    for (const each of [tab, other]) {
      await each.untilShown("typed first");
      expect(await each.bodies()).toEqual(["arrived first", "typed first"]);
      await each.page.getByRole("button", { name: "Tea 2 votes" }).waitFor();
    }
    await tab.page.locator("#poll-waiting:empty").waitFor({ state: "attached" });
  });

  test.each(["silence", "dropAnswers"] as const)(
    "sends the messages of a chat that it has left once, and then leaves (%s)",
    async (fault) => {
      const chat = await startLocalChat(chromium.path);
      const { tab, relay } = await chat.openRelayed("#left");
      const other = await chat.open("#left");
      const name = await tab.name();
      await until(async () => (await tab.people()).length === 2, "both tabs are in the chat");

      relay[fault]();
      for (const body of ["one", "two"]) await tab.say(body);
      await tab.page.getByLabel("Leave left").click();
      expect(await tab.page.textContent("#chat-title")).toBe("#lobby");
      expect(await tab.page.textContent(".leaving")).toContain("2");
      expect(await accessibilityViolations(tab.page)).toEqual([]);

      relay.heal();
      await until(async () => (await chatNames(tab)).length === 1, "the chat has left the list");
      await until(async () => (await other.people()).length === 1, "the tab has left the chat");
      expect(await stored(chat, "left")).toEqual([`${name}: one`, `${name}: two`]);
      expect(await stored(chat, "lobby")).toEqual([]);
    },
  );

  test("keeps a chat and its waiting message if the user returns to it, also under a new name", async () => {
    const chat = await startLocalChat(chromium.path);
    const { tab, relay } = await chat.openRelayed("#back");

    relay.silence();
    await tab.say("still waiting");
    await tab.page.getByLabel("Leave back").click();
    await tab.enter("back");
    expect(await tab.bodies(".pending")).toEqual(["still waiting"]);
    await tab.rename("Hudhud");

    relay.heal();
    await untilSent(tab);
    expect(await stored(chat, "back")).toEqual(["Hudhud: still waiting"]);
    expect(await chatNames(tab)).toEqual(["lobby", "back"]);
  });

  test("sends its waiting message to a server that no longer accepts its token", async () => {
    const [before, after] = [await startLocalChat(chromium.path), await startLocalChat(chromium.path)];
    const { tab, relay } = await before.openRelayed();
    const name = await tab.name();

    relay.silence();
    await tab.say("across a restart");
    relay.target = `127.0.0.1:${after.port}`;
    relay.heal();

    await untilSent(tab);
    expect(await stored(after, "lobby")).toEqual([`${name}: across a restart`]);
  });

  test("keeps the order of its messages around a rename", async () => {
    const chat = await startLocalChat(chromium.path);
    const { tab, relay } = await chat.openRelayed();

    await goOffline(tab, relay);
    await tab.say("one");
    await tab.rename("Hudhud");
    await tab.say("two");

    relay.heal();
    await untilSent(tab);
    expect(await stored(chat, "lobby")).toEqual(["Hudhud: one", "Hudhud: two"]);
  });

  test("stores a message once if its reply is lost before a rename", async () => {
    const chat = await startLocalChat(chromium.path);
    const { tab, relay } = await chat.openRelayed();
    const name = await tab.name();

    relay.dropAnswers();
    await tab.say("one");
    await until(async () => (await stored(chat, "lobby")).length === 1, "the message is stored");
    await goOffline(tab, relay);
    await tab.rename("Hudhud");

    relay.heal();
    await tab.say("two");
    await untilSent(tab);
    expect(await stored(chat, "lobby")).toEqual([`${name}: one`, "Hudhud: two"]);
  });

  test("repeats only an unsent vote for a server that no longer accepts its token", async () => {
    const chat = await startLocalChat(chromium.path);
    const { tab, relay } = await chat.openRelayed();
    await tab.page.locator("#poll").waitFor();

    // The page's next token is a new guest's, as after the old one has expired.
    const response = await tab.page.request.post(`http://127.0.0.1:${chat.port}/session`, { data: {} });
    await tab.page.route("**/session", (route) => route.fulfill({ response }));

    relay.silence();
    await tab.page.getByRole("button", { name: "Coffee" }).click();
    await goOffline(tab, relay);
    await tab.page.getByRole("button", { name: "Tea" }).click();
    relay.heal();

    await tab.page.locator("#poll-status:not(:empty)").waitFor();
    expect(await tab.page.textContent("#poll-status")).toMatch(/Coffee may not .*: your session has ended/);
    await tab.page.getByRole("button", { name: "Tea 1 vote" }).waitFor();
    await tab.page.getByRole("button", { name: "Coffee 0 votes" }).waitFor();
  });

  test("asks before a reload from the moment that a message waits", async () => {
    const { tab, relay } = await (await startLocalChat(chromium.path)).openRelayed();
    const asks = () => tab.page.evaluate(`!dispatchEvent(new Event("beforeunload", { cancelable: true }))`);
    // The client itself asks only once a reply is overdue.
    await tab.page.clock.setFixedTime(Date.now());

    relay.silence();
    await tab.say("one");
    expect(await asks()).toBe(true);

    relay.heal();
    await untilSent(tab);
    await until(async () => !(await asks()), "the page may be left");
  });
});

describe.skipIf(chromium.missing)("the page of the chat", () => {
  test("keeps each draft with its chat, and leaves only one chat for a double click", async () => {
    const tab = await (await startLocalChat(chromium.path)).open();
    const { page } = tab;

    await page.fill("#body", "for the lobby");
    for (const name of ["first", "second"]) {
      await tab.enter(name);
      expect(await page.inputValue("#body")).toBe("");
      expect(await page.isDisabled("#send")).toBe(true);
      await page.fill("#body", `for the ${name}`);
    }
    await page.goBack();
    expect(await page.inputValue("#body")).toBe("for the first");

    await page.getByLabel("Leave first").dblclick();
    expect(await chatNames(tab)).toEqual(["lobby", "second"]);
    expect(await page.inputValue("#body")).toBe("for the lobby");
    await tab.enter("first");
    expect(await page.inputValue("#body")).toBe("for the first");
  });

  test("leaves only one chat for a slow double tap", async () => {
    const tab = await (await startLocalChat(chromium.path)).open();
    for (const name of ["a", "b", "c"]) await tab.enter(name);
    const devTools = await tab.page.context().newCDPSession(tab.page);
    await devTools.send("Emulation.setTouchEmulationEnabled", { enabled: true });

    await gestures["a double tap"]?.(tab.page.getByLabel("Leave a"), "✕");
    await tab.enter("d");
    expect(await chatNames(tab)).toEqual(["lobby", "b", "c", "d"]);
  });

  test("keeps a chat with a refused message until the user has hidden the message", async () => {
    const tab = await (await startLocalChat(chromium.path)).open("#refused");
    const { page } = tab;
    // The server refuses an empty body, which the page itself never sends.
    await page.evaluate(() => {
      const { send } = WebSocket.prototype;
      WebSocket.prototype.send = function (data) {
        send.call(this, String(data).replace("unwanted", ""));
      };
    });

    await tab.say("unwanted");
    await page.locator(".failed").waitFor();
    await page.getByLabel("Leave refused").click();
    await tab.enter("refused");
    expect(await tab.bodies(".failed")).toEqual(["unwanted"]);
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.locator(".failed button").last().press("Enter");
    expect(await page.evaluate(() => document.activeElement?.id)).toBe("messages");
    await page.getByLabel("Leave refused").press("Enter");
    expect(await chatNames(tab)).toEqual(["lobby"]);
  });

  test("says that no older messages are kept only if it has loaded all that are", async () => {
    const { open, endpoint } = await startLocalChat(chromium.path);
    const tab = await open();

    for (const [count, notice] of [
      [0, "empty"],
      [49, "kept"],
      [51, "latest"],
    ] as const) {
      for (let line = 1; line <= count; line++)
        await endpoint.broadcast(`room:of-${count}`, "new_msg", { body: `line ${line}` });
      await tab.enter(`of-${count}`);
      if (count > 0) await tab.untilShown(`line ${count}`);

      await tab.page.locator(`#${notice}`).waitFor();
      expect(await tab.page.locator(":is(#empty, #kept, #latest):visible").count()).toBe(1);
    }
  });
});
