/** Changes that are made offline, and what happens to them when their page is left. */
import { describe, expect, test } from "vitest";
import { requestFleet } from "../../src/cli/control/client.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { untilGone } from "../support/fleet/fleet.js";
import { until } from "../support/wait.js";
import { startBoardSite } from "./board-site.js";
import { browserNames, useBrowser } from "./browsers.js";
import { startSite } from "./site.js";
import { eventually, Tab } from "./tab.js";

const titles = (tab: string, count: number) => Array.from({ length: count }, (_, index) => `${tab} ${index}`);
const add = (tab: Tab, cards: readonly string[]) => tab.evaluate(`add(${JSON.stringify(cards)})`);
const followLink = `document.querySelector("#next").click()`;

describe.each(browserNames)("%s", (name) => {
  const browser = useBrowser(name);

  test("stores the changes of a closed and a reloaded tab once, through a deploy and a kill", async () => {
    const { fleet, relay, origin, holdNode, storedCards } = await startBoardSite();
    const [closed, reloaded] = [await Tab.open(browser(), origin), await Tab.open(browser(), origin)];
    // More than a client sends without a reply.
    const [ofClosed, ofReloaded] = [titles("closed", 150), titles("reloaded", 150)];
    const tabs = [
      [closed, ofClosed],
      [reloaded, ofReloaded],
    ] as const;

    function expectAllOnce(cards: unknown): void {
      const stored = (cards as string[]).filter((title) => title !== "forbidden");

      expect(stored.filter((title) => title.startsWith("closed"))).toEqual(ofClosed);
      expect(stored.filter((title) => !title.startsWith("closed"))).toEqual(ofReloaded);
    }

    // Online, each tab makes one change.
    for (const [tab, cards] of tabs) {
      await tab.evaluate("navigator.serviceWorker.ready.then(() => true)");
      await tab.shows("board.status", "joined");
      await add(tab, cards.slice(0, 1));
    }
    for (const [tab] of tabs) await tab.shows("[board.state.cards.length, board.pendingCount]", [2, 0]);
    await reloaded.shows(`keptRows("actions")`, 0);

    // The next four are stored, but their replies are lost.
    relay.dropAnswers();
    for (const [tab, cards] of tabs) await add(tab, cards.slice(1, 5));
    await eventually(storedCards).toHaveLength(10);

    // The rest are made offline.
    relay.cut();
    relay.silence();
    await add(closed, ["forbidden"]);
    for (const [tab, cards] of tabs) await add(tab, cards.slice(5));
    for (const [tab] of tabs) await tab.shows("asksBeforeLeaving()", false);

    await closed.close();
    await reloaded.shows("heldLocks()", 1);
    await reloaded.leave("location.reload()");
    await reloaded.shows("shown.length > 0", true);
    expectAllOnce(await reloaded.evaluate("shown[0]"));
    expect(await reloaded.evaluate(`[shown[0].includes("forbidden"), reports()]`)).toEqual([true, []]);
    expect(await storedCards()).toHaveLength(10);

    // The deploy replaces one node, and then waits for the second new one.
    const oldPids = (await fleet.nodes()).flatMap(({ pid }) => pid ?? []);
    const releaseNode = holdNode("n5@127.0.0.1");
    const deployed = requestFleet(fleet.port, { command: "deploy", limitMs: 5_000, settleMs: 0 });
    deployed.catch(() => {}); // It's awaited below.
    await until(async () => (await fleet.nodes()).some((node) => node.name === "n5@127.0.0.1"), "n5 starts");

    // The network returns. The page's node dies after it has stored a part of the backlog, and before the page knows that.
    relay.delayMs = 500;
    relay.heal();
    relay.resetHalfOpen();
    await reloaded.evaluate(`dispatchEvent(new Event("online"))`);
    await until(async () => (await storedCards()).length > 10, "the backlog is being stored");
    relay.dropAnswers();
    expect(await reloaded.evaluate("board.pendingCount")).toBeGreaterThan(0);
    process.kill(await pidOf(fleet, String(await reloaded.evaluate("board.reply.node"))), "SIGKILL");

    relay.delayMs = 0;
    relay.heal();
    releaseNode();
    await deployed;
    await untilGone(oldPids);
    await reloaded.shows("board.pendingCount", 0);

    const cards = await storedCards();
    expectAllOnce(cards);
    expect(cards).not.toContain("forbidden");
    await reloaded.shows("board.state.cards", cards);
    for (const shown of (await reloaded.evaluate("shown")) as unknown[]) expectAllOnce(shown);

    // The next page has nothing left to send or to report.
    await reloaded.shows(`Promise.all([keptRows("actions"), heldLocks()])`, [0, 0]);
    await reloaded.leave("location.reload()");
    await reloaded.shows("[board.status, board.pendingCount, board.state?.cards]", ["joined", 0, cards]);
    expect(await reloaded.evaluate("reports()")).toEqual([
      {
        event: "add",
        payload: { title: "forbidden" },
        response: { reason: "not allowed" },
        mayHaveRun: false,
      },
    ]);
  });

  describe("leaving", () => {
    const withKeep = "{ keep: indexedDb({ onError: told }), onRefused: told }";
    const held = "Promise.all([asksBeforeLeaving(), unloadListeners.size, heldLocks()])";
    const nothingHeld = [false, 0, 0];
    const move = `void board.push("move", { id: 0 })`;

    async function openBoard(options: string) {
      const site = await startSite();
      const tab = await Tab.open(browser(), site.origin);

      async function join(): Promise<void> {
        await tab.start(`
          window.unloadListeners = watchUnloadListeners();
          window.problems = [];
          const told = (problem) => problems.push(String(problem.error ?? problem));
          window.client = connect("${site.socketUrl}");
          window.board = client.channel("board", ${options});
          await board.join();`);
        await tab.shows("window.board?.status", "joined");
      }

      async function goOffline(): Promise<void> {
        site.relay.cut();
        site.relay.silence();
        await tab.shows(`client.status === "open"`, false);
      }

      await join();
      const storedX = async () => Object(await site.endpoint.room("board").state()).cards[0].x;
      return { ...site, tab, join, goOffline, storedX };
    }

    test("asks only while an offline page has unsaved changes", async () => {
      const { tab, relay, goOffline, storedX } = await openBoard("{ timeoutMs: Infinity }");
      await goOffline();
      expect(await tab.evaluate(held)).toEqual(nothingHeld);

      await tab.evaluate(move);
      expect(await tab.evaluate(held)).toEqual([true, 1, 0]);

      relay.heal();
      await tab.shows("board.pendingCount", 0);
      expect(await tab.evaluate(held)).toEqual(nothingHeld);
      expect(await storedX()).toBe(100);
    });

    test("doesn't ask once the changes are kept, and holds a lock only until they're stored", async () => {
      const { tab, relay, goOffline, storedX } = await openBoard(withKeep);
      await goOffline();
      expect(await tab.evaluate(held)).toEqual(nothingHeld);

      expect(await tab.evaluate(`(${move}, asksBeforeLeaving())`)).toBe(true);
      await tab.shows(held, [false, 0, 1]);
      expect(await tab.evaluate("board.pendingCount")).toBe(1);

      relay.heal();
      await tab.shows(held, nothingHeld);
      expect(await storedX()).toBe(100);
      expect(await tab.evaluate("problems")).toEqual([]);
    });

    test("continues in a kept board after going back", async () => {
      const { tab, endpoint, join, storedX } = await openBoard(withKeep);
      await tab.evaluate(`board.push("move", { id: 0 })`);
      await tab.shows(held, nothingHeld);

      await tab.leave(followLink);
      await eventually(() => endpoint.stats().connections).toBe(0);
      await tab.leave("history.back()");

      // Firefox caches no page that has a WebSocket when the navigation starts.
      const isCached = name !== "Firefox";
      await tab.shows("wasRestored", isCached);
      if (!isCached) await join();

      await tab.evaluate(move);
      await eventually(storedX).toBe(200);
      await tab.shows(held, nothingHeld);
      expect(await tab.evaluate("[board.state.cards[0].x, problems]")).toEqual([200, []]);
    });
  });
});
