/** Browsers differ most in what they do to a connection when its page is left. */
import { describe, test } from "vitest";
import { browserNames, useBrowser } from "./browsers.js";
import { startSite } from "./site.js";
import { eventually, Tab } from "./tab.js";

const follow = (link: string) => `document.querySelector("#${link}").click()`;
const ways = { "a reload": "location.reload()", "a link": follow("next") };
const isSaved = "provider.isSynced && !provider.hasUnsavedChanges";

describe.each(browserNames)("%s", (name) => {
  const browser = useBrowser(name);

  /** Opens a document, and then slows the link down. */
  async function openEditor(transport = "a WebSocket") {
    const site = await startSite();
    const tab = await Tab.open(browser(), site.origin);

    if (transport === "a WebSocket") await tab.evaluate(`edit("${site.socketUrl}")`);
    else await tab.evaluate(`edit("${site.pollingUrl}", { longPollFallbackMs: 2500 })`);
    site.relay.delayMs = 200;
    return { ...site, tab };
  }

  describe.each(["a WebSocket", "long polling"])("over %s", (transport) => {
    test.each(Object.entries(ways))("stores the last edits before %s", async (_way, leave) => {
      const { tab, storedText } = await openEditor(transport);

      await tab.leave(`await type("hello"); ${leave}`);
      await eventually(storedText).toBe("hello");
    });

    test("delivers a push from `beforeunload`", async () => {
      const { tab, events } = await openEditor(transport);
      await tab.evaluate(`(window.log = client.channel("log")).join()`);

      await tab.leave(`addEventListener("beforeunload", () => void log.push("bye")); ${follow("next")}`);
      await eventually(() => events).toEqual(["bye"]);
    });
  });

  test("stores edits over long polling while a beacon uses up the allowance for keepalive", async () => {
    const { tab, storedText, answerSlowPage } = await openEditor("long polling");
    await tab.evaluate(`(window.log = client.channel("log")).join()`);

    await tab.evaluate(`navigator.sendBeacon("/slow", "x".repeat(65_530))`);
    await tab.evaluate(`log.push("beside the beacon").then(() => type("hello"))`);
    await eventually(storedText).toBe("hello");
    answerSlowPage();
  });

  test("stores an edit of the script that leaves the page", async () => {
    const { tab, storedText } = await openEditor();

    await tab.leave(`text.insert(0, "hello"); location.reload()`);
    await eventually(storedText).toBe("hello");
  });

  test("stores what is typed while the next page is slow to answer", async () => {
    const { tab, storedText, answerSlowPage } = await openEditor();

    // Firefox reconnects meanwhile, which `whenSaved` waits for. A driver may hold its answer until the navigation has ended.
    const started = tab.start(`
      await type("a");
      ${follow("slow")};
      await type("b");
      await provider.whenSaved();
      await type("cd");`);
    try {
      await eventually(storedText).toMatch(/^abc/);
    } finally {
      answerSlowPage();
      await started;
    }
    await tab.shows("[location.pathname, document.readyState]", ["/slow", "complete"]);
    await eventually(storedText).toBe("abcd");
  });

  test.each([
    ["a response without content", "empty"],
    ["a download", "file"],
  ])("keeps working after a navigation ends in %s", async (_end, link) => {
    const { tab, storedText, requests } = await openEditor();

    await tab.start(`await type("hello"); ${follow(link)}`);
    await eventually(() => requests).toContain(`/${link}`);
    await eventually(storedText).toBe("hello");
    await tab.shows(isSaved, true);

    await tab.leave(`await type(" again"); ${follow("next")}`);
    await eventually(storedText).toBe("hello again");
  });

  test("continues in a saved document after going back", async () => {
    const { tab, storedText, endpoint, socketUrl } = await openEditor();
    await tab.evaluate(`type("hello").then(provider.whenSaved)`);

    await tab.leave(follow("next"));
    await eventually(() => endpoint.stats().connections).toBe(0);
    await tab.leave("history.back()");

    // Firefox caches no page that has a WebSocket when the navigation starts, whoever has opened it.
    const isCached = name !== "Firefox";
    await tab.shows("wasRestored", isCached);
    if (!isCached) await tab.evaluate(`edit("${socketUrl}")`);

    await tab.evaluate(`type(" again")`);
    await eventually(storedText).toBe("hello again");
  });

  test("keeps a page for the back button while its client waits for a token", async () => {
    const { origin, socketUrl } = await startSite();
    const tab = await Tab.open(browser(), origin);
    await tab.evaluate(`void (window.token = new Promise((resolve) => (window.signIn = resolve)))`);
    await tab.evaluate(`void edit("${socketUrl}", { token: () => token })`);

    await tab.leave(follow("next"));
    await tab.leave("history.back()");
    await tab.shows("wasRestored", true);

    await tab.evaluate("signIn(null)");
    await tab.shows(isSaved, true);
  });
});
