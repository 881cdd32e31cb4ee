import { describe, expect, test } from "vitest";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { openOnThreeNodes, pidOf } from "../support/chat/chat-nodes.js";
import type { ChatPage } from "../support/chat/chat-page.js";
import { picture } from "../support/chat/chat-pictures.js";
import { useChatTabs } from "../support/chat/chat-tabs.js";
import { untilGone } from "../support/fleet/fleet.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

const buttonOf = ({ page }: ChatPage, choice: string) => page.locator("#poll button", { hasText: choice });
const votesFor = async (tab: ChatPage, choice: string) =>
  Number((await buttonOf(tab, choice).locator("strong").textContent())?.replace(/\D/g, ""));

describe.skipIf(chromium.missing)("the poll of the chat", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "3", "--balancer", "embedded"]);

  test("can be used on a phone and with the keyboard, in light and dark", async () => {
    const tab = await chat().open();
    const { page } = tab;
    await page.setViewportSize({ width: 390, height: 844 });
    await page.locator("#poll").waitFor({ state: "hidden" });
    await page.click("#panel-open");

    await buttonOf(tab, "Juice").click();
    await page.getByRole("button", { name: "Juice 1 vote" }).waitFor();
    // The button keeps the focus when its count changes.
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: "Juice 2 votes" }).waitFor();

    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await accessibilityViolations(page)).toEqual([]);
      await picture(page, `poll-${colorScheme}`);
    }
  });

  test("loses and doubles no vote of two tabs while each node is killed in turn", async () => {
    const { fleet } = chat();
    const { tabs, nodes } = await openOnThreeNodes(chat());
    const [ada, bob, watcher] = tabs;
    const voters = [startVoting(ada, "Tea"), startVoting(bob, "Coffee")];

    async function untilMoreVotes(): Promise<void> {
      for (const { choice } of voters) {
        const before = await votesFor(watcher, choice);
        await until(async () => (await votesFor(watcher, choice)) > before + 2, `more votes for ${choice}`);
      }
    }

    try {
      for (const node of nodes) {
        await untilMoreVotes();
        const pid = await pidOf(fleet, node);
        process.kill(pid, "SIGKILL");
        await untilGone([pid]);

        const isBack = async () =>
          (await fleet.nodes()).some((row) => row.name === node && row.pid !== pid && row.ready);
        await until(isBack, `${node} has restarted`, 30_000);
      }
      await untilMoreVotes();
    } finally {
      await Promise.all(voters.map(({ stop }) => stop()));
    }

    // The actions of a client keep their order, so all its votes are counted when its last one is.
    const juice = await votesFor(watcher, "Juice");
    for (const tab of [ada, bob]) await buttonOf(tab, "Juice").click();

    for (const tab of [...tabs, await chat().open()]) {
      await until(async () => (await votesFor(tab, "Juice")) === juice + 2, "the last votes are shown");
      for (const { choice, clicks } of voters) expect(await votesFor(tab, choice)).toBe(clicks);
      expect(await tab.page.textContent("#poll-status")).toBe("");
    }
    for (const tab of tabs) expect(await tab.reconnects()).not.toEqual([]);
  });
});

describe.skipIf(chromium.missing)("the chat without a shared store", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "1", "--balancer", "embedded", "--store", "memory"]);

  test("works, and hides the poll without a warning", async () => {
    const tabs = [await chat().open(), await chat().open()] as const;
    await tabs[0].say("no poll here");

    for (const tab of tabs) {
      await tab.untilShown("no poll here");
      expect(await tab.page.isHidden("#poll")).toBe(true);
    }
    expect(chat().fleet.up.stderr).not.toMatch(/WARN.*(poll|store)/);
  });
});

/** Clicks a choice again and again, without waiting for the server, until `stop` is called. */
function startVoting(tab: ChatPage, choice: string) {
  let isRunning = true;
  const voter = { choice, clicks: 0, stop };

  async function run(): Promise<void> {
    while (isRunning) {
      await buttonOf(tab, choice).click();
      voter.clicks += 1;
    }
  }
  const running = run();

  async function stop(): Promise<void> {
    isRunning = false;
    await running;
  }
  return voter;
}
