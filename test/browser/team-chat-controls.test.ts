/** The team chat with a mouse, a finger and a keyboard. */
import type { Locator } from "playwright-core";
import { describe, expect, onTestFinished, test } from "vitest";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { startBrowser } from "../support/browser/browser.js";
import { requireChromium, requireServer } from "../support/servers.js";
import { gestures } from "../support/team-chat/gestures.js";
import { expectReaderKeepsPlace } from "../support/team-chat/scroll-position.js";
import { useTeamChat } from "../support/team-chat/team-chat.js";
import { phone, TeamTab } from "../support/team-chat/team-tab.js";
import {
  connectAs,
  createChat,
  listChats,
  newName,
  numbered,
  password,
  postSignIn,
  storedLines,
} from "../support/team-chat/team-user.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const postgres = requireServer("pg_ctlcluster");

const soon = { timeout: 15_000 };

/** The focused element's label or text. */
function focusOf({ page }: TeamTab): Promise<unknown> {
  return page.evaluate(`(({ ariaLabel, name, tagName, textContent, firstChild }) =>
    ariaLabel || name || (tagName === "ARTICLE" ? firstChild.textContent : textContent))(document.activeElement)`);
}

async function press(tab: TeamTab, keys: string, focus: string): Promise<void> {
  for (const key of keys.split(" ")) await tab.page.keyboard.press(key);
  await expect.poll(() => focusOf(tab), soon).toBe(focus);
}

/** Whether all of the element is on the screen, and nothing covers it. */
function isUncovered(element: Locator): Promise<boolean> {
  return element.evaluate((element) => {
    const { x, width, top, bottom } = element.getBoundingClientRect();
    return [top + 1, bottom - 1].every((y) => element.contains(document.elementFromPoint(x + width / 2, y)));
  });
}

describe.skipIf(chromium.missing || postgres.missing)("the team chat's page", () => {
  const server = useTeamChat();

  /** Ada has her chat "Launch" open. */
  async function openChat(bodies: string[] = [], members: string[] = [], device = {}) {
    const ada = await connectAs(server.port, newName("ada"));
    await Promise.all(members.map((name) => postSignIn(server.port, name, password)));
    const chatId = await createChat(ada, "Launch", members, bodies);

    const tab = await TeamTab.signIn(chromium.path, server.port, ada.name, { device });
    await tab.open("Launch");
    return { tab, ada, chatId };
  }

  interface Rows {
    readonly tab: TeamTab;
    /** Another row's button takes the place of this one. */
    readonly button: Locator;
    /** Checks that only one row was affected. It first sends a message, which follows any wrong push. */
    check(): Promise<void>;
  }

  const buttonIn = (row: Locator, name: string) => row.getByRole("button", { name });
  const touch = { hasTouch: true };

  const rows: Record<string, () => Promise<Rows>> = {
    async Delete() {
      const { tab, ada, chatId } = await openChat(["One", "Two", "Six"], [], touch);

      async function check(): Promise<void> {
        await tab.say("End");
        expect(await storedLines(ada, chatId)).toEqual(
          ["One", "Two", "End"].map((body) => `${ada.name}: ${body}`),
        );
      }
      return { tab, button: buttonIn(tab.message("Six"), "Delete"), check };
    },

    async Remove() {
      const { tab, ada } = await openChat([], ["bob", "cat"], touch);

      async function check(): Promise<void> {
        await tab.say("End");
        expect(await listChats(ada)).toMatchObject([{ members: [{ name: ada.name }, { name: "cat" }] }]);
      }
      return { tab, button: buttonIn(tab.member("bob"), "Remove"), check };
    },

    async Discard() {
      const { tab } = await openChat([], [], touch);
      await tab.goOffline();
      for (const body of ["One", "Two", "Six"]) await tab.submit("Message", body);

      async function check(): Promise<void> {
        await tab.submit("Message", "End");
        await expect.poll(() => tab.messages(), soon).toEqual(["unsent: One", "unsent: Two", "unsent: End"]);
      }
      return { tab, button: buttonIn(tab.message("Six"), "Discard"), check };
    },

    async Retry() {
      const ada = await connectAs(server.port, newName("ada"));
      const chatId = await createChat(ada, "Launch");
      const tab = await TeamTab.signIn(chromium.path, server.port, newName("grace"), { device: touch });
      const member = { chatId, name: tab.user };
      await ada.inbox.push("add_member", member);
      await tab.open("Launch");

      // The server refuses both messages, and would accept them afterwards.
      const release = tab.relay.stallAt("");
      for (const body of ["One", "Six"]) await tab.submit("Message", body);
      await ada.inbox.push("remove_member", member);
      release();
      await buttonIn(tab.message("Six"), "Retry").waitFor();
      await tab.page.getByRole("heading", { name: "You aren't in this chat" }).waitFor();
      await ada.inbox.push("add_member", member);
      await tab.page.getByRole("heading", { name: "Launch" }).waitFor();
      await tab.open("Launch");

      async function check(): Promise<void> {
        await tab.say("End");
        expect(await tab.messages()).toEqual([`${tab.user}: Six`, `${tab.user}: End`, "unsent: One"]);
      }
      return { tab, button: buttonIn(tab.message("Six"), "Retry"), check };
    },
  };

  describe.each(Object.entries(rows))("%s", (name, prepare) => {
    test.each(Object.entries(gestures))("affects one row after %s", async (_gesture, perform) => {
      const { tab, button, check } = await prepare();
      await perform(button, name);
      const focus = await tab.page.evaluate("document.activeElement.tagName");
      await check();

      // The focus was neither lost nor on another row's button.
      expect(focus).not.toMatch(/BODY|BUTTON/);
    });
  });

  test("accepts a later click in the same place", async () => {
    const { tab } = await openChat(["One", "Two"]);
    await tab.delete("Two");

    await until(async () => {
      await tab.page.mouse.down();
      await tab.page.mouse.up();
      return (await tab.messages()).length === 0;
    }, "a click has deleted the other message");
  });

  test("doesn't delete a message after Edit, Tab and a space", async () => {
    const { tab, ada, chatId } = await openChat(["Hello"]);

    await tab.click("Edit");
    await tab.page.keyboard.press("Tab");
    await tab.page.keyboard.type(" and some more words ");

    await tab.say("End");
    expect(await storedLines(ada, chatId)).toEqual([`${ada.name}: Hello`, `${ada.name}: End`]);
  });

  test("works by keyboard alone, and never drops the focus", async () => {
    const { tab, ada } = await openChat(numbered(52), ["bob"]);
    const { keyboard } = tab.page;
    await tab.click("Sign out");

    await expect.poll(() => focusOf(tab), soon).toBe("name");
    await keyboard.type(ada.name);
    await press(tab, "Tab", "password");
    await keyboard.type(`${password}\n`);
    await tab.page.getByRole("link").waitFor();
    await press(tab, "Tab Tab Tab Tab", "Launch");
    await press(tab, "Enter", "Message");
    await tab.message("Message 52").waitFor();

    // The messages add no Tab stops.
    await press(tab, "Shift+Tab Shift+Tab Shift+Tab", "Close");
    await press(tab, "Tab Tab Enter", "Messages");
    await tab.message("Message 1").waitFor({ state: "attached" });
    await press(tab, "Tab", "Message");
    await keyboard.type("Typo\n");
    await tab.message("Typo").getByText("Sent ").waitFor();

    await press(tab, "Shift+Tab ArrowUp", "Typo");
    await press(tab, "Tab Enter", "New text");
    await press(tab, "x Escape", "Typo");
    await press(tab, "Tab Enter x Tab Tab Enter", "Typo");
    await press(tab, "Tab Enter End s Enter", "Typos");
    await press(tab, "ArrowUp ArrowUp ArrowDown", "Message 52");
    await press(tab, "Tab Tab Enter", "Messages");
    expect((await tab.messages()).slice(-2)).toEqual([`${ada.name}: Message 51`, `${ada.name}: Typos`]);

    await tab.page.getByLabel("Remove bob").focus();
    await press(tab, "Enter", "Members");
    await tab.page.getByText("Close").focus();
    await press(tab, "Enter", "Launch");
    await press(tab, "Shift+Tab Shift+Tab a Enter", "Message");
  });

  test("keeps the place of a reader who has scrolled back", async () => {
    const browser = await startBrowser(chromium.path);
    onTestFinished(() => browser.close());
    await expectReaderKeepsPlace(await browser.context.newPage(), server.port);
  });

  test("has the open chat in its address", async () => {
    const { tab, chatId } = await openChat(["Hello"]);
    expect(new URL(tab.page.url()).hash).toBe(`#${chatId}`);

    await tab.page.reload();
    await tab.message("Hello").waitFor();
    await tab.createChat("Lunch", []);
    await tab.page.goBack();
    await tab.message("Hello").waitFor();

    await tab.page.goto(new URL("#%nonsense", tab.page.url()).href);
    await tab.page.getByRole("heading", { name: "You aren't in this chat" }).waitFor();
    await tab.click("Close");
    expect(new URL(tab.page.url()).hash).toBe("");
  });

  test("fits a phone, with targets of at least 44 px", async () => {
    const members = Array.from({ length: 12 }, (_, index) => `member${index}`);
    const { tab } = await openChat(numbered(52), members, phone);

    async function expectUsable(): Promise<void> {
      const small = await tab.page
        .locator("a:visible, button:visible, input:visible")
        .evaluateAll((controls) =>
          controls
            .filter(
              (control) =>
                Math.min(control.getBoundingClientRect().width, control.getBoundingClientRect().height) < 44,
            )
            .map(({ outerHTML }) => outerHTML),
        );
      expect(small).toEqual([]);
      expect(await tab.page.evaluate("document.documentElement.scrollWidth")).toBe(360);
      expect(await accessibilityViolations(tab.page)).toEqual([]);
    }

    await tab.click("Edit", tab.message("Message 52"));
    await tab.submit("New text", " ");
    await expect.poll(() => isUncovered(tab.page.getByRole("alert")), soon).toBe(true);
    await expectUsable();
    await tab.page.keyboard.press("Escape");

    await tab.click("Members");
    expect(await isUncovered(tab.page.getByLabel("New member"))).toBe(true);
    await tab.submit("New member", "nobody");
    expect(await isUncovered(tab.page.getByRole("alert"))).toBe(true);
    await expectUsable();

    await tab.click("Close");
    await expectUsable();
    await tab.page.getByText("Sign out").press("Enter");
    await expectUsable();
  });

  test("says what's wrong with an input or the connection", async () => {
    const { tab, ada } = await openChat(["Hello"]);
    const passwordField = "Password (at least 8 characters)";

    async function expectProblem(label: string, text: string, problem: RegExp): Promise<void> {
      await tab.submit(label, text);
      const form = tab.page.locator("form", { has: tab.page.getByLabel(label, { exact: true }) });
      await expect.poll(() => form.getByRole("alert").textContent(), soon).toMatch(problem);
    }

    await expectProblem("New chat", "  ", /not only spaces/);
    await expectProblem("New chat", "a\u0007", /control character/);
    await expectProblem("New member", "Grace Hopper", /letters.*digits/);
    await expectProblem("New member", "nobody", /Nobody has signed in/);
    await tab.click("Edit");
    await expectProblem("New text", " ", /not only spaces/);

    await tab.click("Sign out");
    await tab.page.getByLabel("Name").fill("Ada Lovelace");
    await expectProblem(passwordField, password, /letters.*digits/);
    await tab.page.getByLabel("Name").fill(ada.name);
    await expectProblem(passwordField, "short", /at least 8/);
    await expectProblem(passwordField, "x".repeat(5_000), /shorter/);
    await expectProblem(passwordField, "another password", /password is wrong/);

    tab.relay.close();
    await expectProblem(passwordField, password, /can't be reached.*try again/);
  });
});
