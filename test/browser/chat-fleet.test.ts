import { describe, expect, test } from "vitest";
import { openOnThreeNodes, pidOf } from "../support/chat/chat-nodes.js";
import type { ChatPage } from "../support/chat/chat-page.js";
import { useChatTabs } from "../support/chat/chat-tabs.js";
import { isRunning } from "../support/program.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

/** The maximum time in which a tab reconnects after its node was killed. */
const reconnectMsMax = 10_000;

describe.skipIf(chromium.missing)("three tabs on three nodes", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "3", "--balancer", "embedded"]);

  const openThree = () => openOnThreeNodes(chat());
  const pidOfNode = (node: string | undefined) => pidOf(chat().fleet, node);

  test("are connected to different nodes, and receive each other's messages", async () => {
    const { tabs, nodes } = await openThree();
    for (const [index, tab] of tabs.entries()) await tab.say(`from tab ${index}`);
    const bodies = tabs.map((_tab, index) => `from tab ${index}`);
    for (const tab of tabs) {
      for (const [index, body] of bodies.entries()) {
        await tab.untilShown(body);
        expect(await tab.nodeOf(body)).toBe(nodes[index]);
      }
      expect(await tab.bodies()).toHaveLength(3);
    }
  });

  test("lose and repeat no messages if a node is killed", async () => {
    const { tabs, nodes } = await openThree();
    const [one, victim, other] = tabs;
    const sending = startSending(tabs);
    await until(() => sending.sent > 15, "more than 15 messages are sent");
    const pid = await pidOfNode(nodes[1]);
    process.kill(pid, "SIGKILL");
    await victim.untilReconnects(1, reconnectMsMax);
    for (const tab of tabs) await tab.untilConnected(reconnectMsMax);
    const sentBefore = sending.sent;
    await until(() => sending.sent > sentBefore + 15, "15 more messages are sent");
    await sending.stop();

    // The client sends unconfirmed messages again.
    for (const tab of tabs) {
      await until(
        async () => (await tab.bodies(".own.pending, .own.failed")).length === 0,
        "all messages are sent",
      );
    }
    await victim.say("the last word");
    for (const tab of tabs) await tab.untilShown("the last word");
    for (const tab of tabs) {
      const bodies = await tab.bodies();
      // No message is lost or repeated.
      expect(new Set(bodies).size).toBe(bodies.length);
      for (const index of tabs.keys()) expect(ofTab(bodies, index)).toEqual(sending.of(index));
    }
    for (const tab of [one, other]) expect(await tab.reconnects()).toEqual([]);
    expect((await victim.reconnects()).map(([from]) => from)).toEqual([nodes[1]]);
  });

  test("show the same people after a node was killed, and remove no name in between", async () => {
    const { tabs, nodes } = await openThree();
    const [, victim] = tabs;
    await untilAgreed(tabs);
    const removed = await recordRemovedNames(victim);
    process.kill(await pidOfNode(nodes[1]), "SIGKILL");
    await victim.untilReconnects(1);
    await untilAgreed(tabs);
    expect(await removed()).toEqual([]);
  });

  test("receive new messages after one of them has killed its own node", async () => {
    const { tabs, nodes } = await openThree();
    const [killer, ...others] = tabs;
    const pid = await pidOfNode(nodes[0]);
    await killer.page.click(`text="Kill ${nodes[0]?.split("@")[0]}"`);
    await until(() => !isRunning(pid), "the node has stopped");
    await killer.untilReconnects(1, reconnectMsMax);
    expect((await killer.reconnects()).map(([from]) => from)).toEqual([nodes[0]]);
    await killer.say("back again");
    for (const tab of others) {
      await tab.untilShown("back again");
      expect(await tab.reconnects()).toEqual([]);
    }
    await until(async () => (await pidOfNode(nodes[0])) !== pid, "the node has restarted");
  });
});

/** Waits until each tab lists all tabs once, with their current nodes. */
async function untilAgreed(tabs: readonly ChatPage[]): Promise<void> {
  await until(
    async () => {
      const entries = tabs.map(
        async (tab) => `${await tab.name()} ${(await tab.untilConnected()).split("@", 1)[0]}`,
      );
      const expected = (await Promise.all(entries)).sort();
      for (const tab of tabs) expect(await tab.people()).toEqual(expected);
      return true;
    },
    "all pages show the same people",
    20_000,
  );
}

/** Records names that disappear from the list of people, even for a moment. */
async function recordRemovedNames({ page }: ChatPage): Promise<() => Promise<string[]>> {
  await page.evaluate(() => {
    const list = document.getElementById("people");
    const names = () => Array.from(list?.querySelectorAll(".person-name") ?? [], (item) => item.textContent);
    const removed: (string | null)[] = [];
    let before = names();
    const compare = () => {
      const now = names();
      removed.push(...before.filter((name) => !now.includes(name)));
      before = now;
    };
    if (list !== null) new MutationObserver(compare).observe(list, { childList: true });
    Reflect.set(window, "removedNames", removed);
  });
  return () => page.evaluate(() => Reflect.get(window, "removedNames"));
}

/** The messages that one tab has sent in {@link startSending}, in order. */
const ofTab = (bodies: readonly string[], index: number) =>
  bodies.filter((body) => body.startsWith(`tab ${index},`));

/** Sends messages in each tab, one after the other, until `stop` is called. */
function startSending(tabs: readonly ChatPage[]) {
  const bodies: string[] = [];
  let running = true;
  const run = async (tab: ChatPage, index: number) => {
    for (let count = 1; running; count += 1) {
      const body = `tab ${index}, message ${count}`;
      await tab.say(body);
      bodies.push(body);
    }
  };
  const runs = Promise.all(tabs.map(run));
  return {
    get sent() {
      return bodies.length;
    },
    of: (index: number) => ofTab(bodies, index),
    stop: async () => {
      running = false;
      await runs;
    },
  };
}
