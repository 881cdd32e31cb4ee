import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { requestFleet } from "../../src/cli/control/client.js";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { type Browser, startBrowser } from "../support/browser/browser.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { type ExampleFleet, startExample } from "../support/fleet/example-fleet.js";
import { untilGone } from "../support/fleet/fleet.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

const textOf = async (page: Page, selector: string) => (await page.locator(selector).textContent()) ?? "";
const shows = (page: Page, text: string) => page.getByText(text).waitFor();
const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const handOf = (page: Page) => page.locator("#hand button").allTextContents();
const cardsIn = (frames: string[]) => new Set(frames.join().match(/\w+♥/g));

async function enterCode(page: Page, code: string): Promise<void> {
  await page.getByLabel("Table code").fill(code);
  await click(page, "Join");
}

async function expectAccessible(page: Page): Promise<void> {
  expect(await accessibilityViolations(page)).toEqual([]);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(page.viewportSize()?.width);
}

/** Plays a card, and expects it on the table before any reply can have arrived. */
async function play(page: Page, opponent: Page): Promise<void> {
  const highest = page.locator("#hand button:enabled").last();
  const { card, shown } = await highest.evaluate((button: HTMLElement) => {
    button.click();
    return { card: button.textContent, shown: document.getElementById("your-card")?.textContent };
  });

  expect(shown).toBe(card);
  await until(
    async () => (await textOf(opponent, "#their-card")) === card,
    "the opponent sees the card",
    20_000,
  );
}

describe.skipIf(chromium.missing)("the card game on three nodes", () => {
  let fleet: ExampleFleet;
  let browser: Browser;
  const exceptions: Error[] = [];

  beforeAll(async () => {
    fleet = await startExample("cards", 3, {});
    await fleet.up.line("ready ");
    browser = await startBrowser(chromium.path);
  });
  afterAll(async () => {
    await browser?.close();
    await fleet?.end();
  });

  /** Opens the lobby as a new player, and records all frames that the tab receives. */
  async function open(width: number): Promise<[Page, string[]]> {
    const page = await browser.context.newPage();
    const frames: string[] = [];
    page.on("websocket", (socket) =>
      socket.on("framereceived", ({ payload }) => frames.push(String(payload))),
    );
    page.on("pageerror", (error) => exceptions.push(error));

    await page.setViewportSize({ width, height: 800 });
    await page.goto(`http://localhost:${fleet.port}/`);
    return [page, frames];
  }

  test("goes on through a reload, a kill and a deploy, until a closed tab forfeits", async () => {
    const [ann, annFrames] = await open(1280);
    const [bob, bobFrames] = await open(360);
    const [cy, cyFrames] = await open(1280);

    await click(ann, "Open a table");
    await shows(ann, "Waiting for an opponent");
    const code = await textOf(ann, "#code");
    await enterCode(bob, "typo");
    await shows(bob, "No table has this code");
    await expectAccessible(bob);

    await bob.getByRole("link", { name: `Join ${code}` }).click();
    await shows(ann, "Your turn");
    await shows(bob, "’s turn");
    const [annDealt, bobDealt] = [await handOf(ann), await handOf(bob)];
    await cy.locator("#tables li").waitFor({ state: "detached" });
    await enterCode(cy, code.toLowerCase());
    await shows(cy, "already has two players");

    /** Each tab has received its own cards, the opponent's played cards, and no others. */
    async function expectHiddenHands(): Promise<void> {
      const [annHeld, bobHeld] = [await handOf(ann), await handOf(bob)];
      const dealt = [...annDealt, ...bobDealt];
      expect(cardsIn(annFrames)).toEqual(new Set(dealt.filter((card) => !bobHeld.includes(card))));
      expect(cardsIn(bobFrames)).toEqual(new Set(dealt.filter((card) => !annHeld.includes(card))));
    }

    await bob.reload();
    await shows(bob, "’s turn");
    expect(await handOf(bob)).toEqual(bobDealt);
    await expectHiddenHands();

    // Ann plays while her node is dead.
    const pid = await pidOf(fleet, `${await textOf(ann, "#status .node")}@127.0.0.1`);
    process.kill(pid, "SIGKILL");
    await play(ann, bob);
    await expectHiddenHands();
    await expectAccessible(bob);

    const isWhole = async () => (await fleet.nodes()).every((node) => node.ready && node.pid !== pid);
    await until(isWhole, "the killed node is back", 20_000);
    const oldPids = (await fleet.nodes()).flatMap((node) => node.pid ?? []);
    await requestFleet(fleet.port, { command: "deploy", limitMs: 5_000, settleMs: 0 });
    await untilGone(oldPids);

    // After a slow deploy, the timer has played for Bob.
    if ((await textOf(bob, "#headline")) === "Your turn") await play(bob, ann);
    else await play(ann, bob);
    await expectHiddenHands();
    await expectAccessible(ann);
    expect(await textOf(ann, "#time-left")).toMatch(/^[1-9]\d? s left$/);

    // A turn lasts longer than a player may be away, so a wrong forfeit would come before the timer's card.
    const cardsSeen = () => cardsIn(annFrames).size + cardsIn(bobFrames).size;
    const seenBefore = cardsSeen();
    await until(() => cardsSeen() > seenBefore, "the timer plays a card", 30_000);
    for (const page of [ann, bob]) {
      expect(await textOf(page, "#headline")).toMatch(/ turn$/);
      expect(await page.locator("#away").isHidden()).toBe(true);
    }
    // The two tabs get that card at different moments.
    await vi.waitFor(expectHiddenHands, 5_000);

    const result = `${await textOf(ann, "#name")} beat ${await textOf(bob, "#name")} by forfeit`;
    const bobSecret = await bob.evaluate<string>("sessionStorage.secret");
    const bobHeld = await handOf(bob);
    await bob.close();
    await shows(ann, "is away");
    await shows(ann, "You win by forfeit");
    await shows(cy, result);
    await expectAccessible(ann);

    // The timer may have played Bob's lowest card meanwhile.
    const lastPlayed = await textOf(ann, "#their-card");
    expect(bobHeld.filter((card) => card !== lastPlayed && cardsIn(annFrames).has(card))).toEqual([]);
    expect(cardsIn(cyFrames)).toEqual(new Set());
    expect([...annFrames, ...cyFrames].join()).not.toContain(bobSecret);

    // The next game ends with the button.
    await ann.getByRole("link", { name: "Back to the lobby" }).click();
    await click(cy, "Open a table");
    await shows(cy, "Waiting for an opponent");
    await expectAccessible(ann);
    await ann.getByRole("link", { name: "Join" }).click();
    await click(ann, "Resign");
    await shows(ann, "You lose by forfeit");
    await shows(cy, "You win by forfeit");
    expect(exceptions).toEqual([]);
  }, 180_000);
});
