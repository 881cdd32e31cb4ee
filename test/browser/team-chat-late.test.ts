/** What arrives late in the team chat must not disturb a user who has moved on. */
import { describe, expect, test } from "vitest";
import { requireChromium, requireServer } from "../support/servers.js";
import { useTeamChat } from "../support/team-chat/team-chat.js";
import { phone, TeamTab } from "../support/team-chat/team-tab.js";
import { connectAs, createChat, newName, say, storedLines } from "../support/team-chat/team-user.js";

const chromium = requireChromium();
const postgres = requireServer("pg_ctlcluster");

const soon = { timeout: 15_000 };

const untilAnswered = ({ page }: TeamTab) => page.locator("[aria-busy=true]").waitFor({ state: "detached" });

describe.skipIf(chromium.missing || postgres.missing)("the team chat on a slow connection", () => {
  const server = useTeamChat();

  /** Ada has Grace's chat "Launch" open. */
  async function openChat(device = {}) {
    const tab = await TeamTab.signIn(chromium.path, server.port, newName("ada"), { device });
    const grace = await connectAs(server.port, newName("grace"));
    const chatId = await createChat(grace, "Launch", [tab.user]);
    await tab.open("Launch");
    return { tab, grace, chatId };
  }

  test("leaves the focus in another field when a chat loads", async () => {
    const { tab } = await openChat();
    const release = tab.relay.stallAt("/socket");
    await tab.page.reload();
    await tab.page.getByLabel("New chat").click();
    await tab.page.keyboard.type("Secret ");

    release();
    await tab.composer.waitFor();
    await tab.page.keyboard.type("plans");
    expect(await tab.page.getByLabel("New chat").inputValue()).toBe("Secret plans");
  });

  test.each([
    ["Message", "for the launch"],
    ["New chat", "for the next chat"],
  ])("doesn't open a created chat while the user types in %s", async (label, text) => {
    const { tab, chatId } = await openChat();
    const field = tab.page.getByLabel(label, { exact: true });
    const release = tab.relay.stallAt("");
    await tab.submit("New chat", "Plans");
    await field.fill(text);

    release();
    await untilAnswered(tab);
    await tab.page.getByRole("link", { name: "Plans" }).waitFor();
    await tab.page.keyboard.type("!");
    expect(new URL(tab.page.url()).hash).toBe(`#${chatId}`);
    expect(await field.inputValue()).toBe(`${text}!`);
  });

  test.each(["the same", "a new"])("keeps what is typed in %s editor after Save", async (editor) => {
    const { tab, grace, chatId } = await openChat();
    await tab.say("Hello");
    const release = tab.relay.stallAt("");
    await tab.message("Hello").getByText("Edit").press("Enter");
    await tab.submit("New text", "First");

    if (editor === "a new") {
      await tab.page.keyboard.press("Escape");
      await tab.message("Hello").getByText("Edit").press("Enter");
    }
    await tab.page.getByLabel("New text").fill("Second");
    release();

    // Replies come in order.
    await tab.say("End");
    expect(await tab.page.getByLabel("New text").count()).toBe(1);
    await tab.page.getByLabel("New text").press("Enter");
    await expect.poll(() => storedLines(grace, chatId), soon).toContain(`${tab.user}: Second`);
  });

  test("doesn't mark messages as read behind a phone's list of members", async () => {
    const { tab, grace, chatId } = await openChat(phone);
    const sentEvents: string[] = [];
    tab.page.on("websocket", (socket) =>
      socket.on("framesent", ({ payload }) => sentEvents.push(String(payload))),
    );
    await tab.page.reload();
    await tab.click("Members");

    // The second message is a round trip behind any marker for the first.
    for (const [index, body] of ["One", "Two"].entries()) {
      await say(grace, chatId, body);
      await expect.poll(() => tab.unread(), soon).toEqual({ Launch: String(index + 1) });
    }
    expect(sentEvents.join()).not.toContain("mark_read");

    // A wide window shows the messages beside the members.
    await tab.page.setViewportSize({ width: 1_000, height: 640 });
    await expect.poll(() => tab.unread(), soon).toEqual({ Launch: "0" });
  });
});
