/** The main features, as a page uses them. */
import { Key } from "selenium-webdriver";
import { describe, expect, onTestFinished, test } from "vitest";
import { startChat } from "../support/chat/chat-fleet.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { browserNames, useBrowser } from "./browsers.js";
import { startSite } from "./site.js";
import { eventually, Tab } from "./tab.js";

describe.each(browserNames)("%s", (name) => {
  const browser = useBrowser(name);
  const open = (url: string) => Tab.open(browser(), url);

  test("the demo loses and repeats no message when its node is killed", async () => {
    const fleet = await startChat(["--nodes", "2", "--balancer", "embedded"]);
    onTestFinished(() => fleet.end());
    const ada = await open(`http://127.0.0.1:${fleet.port}/`);
    const bob = await open(`http://127.0.0.1:${fleet.port}/`);
    const node = `document.querySelector("#status.connected .node")?.title`;
    const bodies = `[...document.querySelectorAll(".message:not(.pending, .failed) .body")].map((body) => body.textContent)`;

    for (const tab of [ada, bob]) await tab.shows(`Boolean(${node})`, true);
    await ada.type("#body", "before", Key.ENTER);
    await bob.shows(bodies, ["before"]);

    process.kill(await pidOf(fleet, String(await ada.evaluate(node))), "SIGKILL");
    await ada.type("#body", "after", Key.ENTER);
    for (const tab of [ada, bob]) await tab.shows(bodies, ["before", "after"]);
  });

  test("a refused page learns the reason, and connects with other params", async () => {
    const { origin, socketUrl } = await startSite();
    const tab = await open(origin);

    await tab.start(`
      window.version = "old";
      window.client = connect("${socketUrl}", { params: () => ({ version }) });`);
    await tab.shows("[client.error?.isRefused, client.error?.reason]", [true, "outdated"]);

    await tab.evaluate(`window.version = "new"`);
    await tab.shows("client.status", "open");
  });

  test("the client falls back to long polling", async () => {
    const { origin, pollingUrl, events, endpoint } = await startSite();
    const tab = await open(origin);

    await tab.start(`
      const log = connect("${pollingUrl}", { longPollFallbackMs: 2500 }).channel("log");
      log.on("news", ({ body }) => log.push(body));
      await log.join();
      log.push("joined");`);
    await eventually(() => events).toEqual(["joined"]);

    endpoint.broadcast("log", "news", { body: "grüezi 🙂" });
    await eventually(() => events).toEqual(["joined", "grüezi 🙂"]);
  });

  test("a page that returns to a large room downloads only what has changed", async () => {
    const { origin, socketUrl, relay, endpoint } = await startSite();
    const tab = await open(origin);
    await tab.evaluate(`(window.board = connect("${socketUrl}").channel("board")).join()`);
    const joinBytes = relay.answeredBytes;
    const room = endpoint.room("board");

    relay.silence();
    await room.call("move", { id: 2_500 });
    relay.heal();

    await tab.shows("board.state.cards[2500].x", 100);
    expect(await tab.evaluate("board.state")).toEqual(await room.state());
    expect(relay.answeredBytes - joinBytes).toBeLessThan(joinBytes / 10);
  });

  test("a cursor moves in another window, and disappears with its page", async () => {
    const { origin, socketUrl } = await startSite();
    const [ada, bob] = [await open(origin), await open(origin)];
    const join = `(window.cursors = connect("${socketUrl}").channel("cursors")).join()`;
    const positions = "others.entries.map(({ meta }) => meta)";

    for (const tab of [ada, bob]) await tab.evaluate(join);
    await bob.evaluate("void (window.others = otherPresences(cursors))");
    await ada.evaluate(`addEventListener("pointermove", ({ x, y }) => setPresence(cursors, { x, y }))`);

    for (const x of [50, 150]) {
      await ada.movePointer(x, 100);
      await bob.shows(positions, [{ x, y: 100 }]);
    }

    await ada.leave(`document.querySelector("#next").click()`);
    await bob.shows(positions, []);
  });

  test("two windows edit a document, even through an outage", async () => {
    const { origin, socketUrl, relay, storedText } = await startSite();
    const [ada, bob] = [await open(origin), await open(origin)];
    const content = `document.querySelector("textarea").value`;
    for (const tab of [ada, bob]) await tab.evaluate(`edit("${socketUrl}")`);

    await ada.type("textarea", "hello");
    await bob.shows(content, "hello");

    relay.silence();
    await bob.type("textarea", " world");
    relay.heal();

    await ada.shows(content, "hello world");
    expect(await storedText()).toBe("hello world");
  });
});
