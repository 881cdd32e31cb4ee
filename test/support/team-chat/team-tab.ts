import type { BrowserContext, BrowserContextOptions, Locator, Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { startBrowser } from "../browser/browser.js";
import { Relay } from "../relay.js";
import { password } from "./team-user.js";

export const phone = { viewport: { width: 360, height: 640 }, hasTouch: true, isMobile: true };

interface Options {
  readonly device?: BrowserContextOptions;
  /** Runs before each page's own script. */
  readonly initScript?: string;
}

/** A signed-in tab of the team chat, behind a relay that can take it offline. */
export class TeamTab {
  user: string;
  readonly page: Page;
  /** All frames that the tab has received. */
  readonly frames: string[] = [];
  /** The node of its latest connection. */
  node: string | undefined;
  readonly relay: Relay;

  private constructor(user: string, page: Page, relay: Relay) {
    this.user = user;
    this.page = page;
    this.relay = relay;
  }

  /** Signs in with a new browser profile. */
  static async signIn(chromium: string, port: number, user: string, options: Options = {}): Promise<TeamTab> {
    const browser = await startBrowser(chromium, options.device);
    onTestFinished(() => browser.close());
    if (options.initScript) await browser.context.addInitScript(options.initScript);

    return TeamTab.#open(browser.context, await Relay.start(`127.0.0.1:${port}`), user);
  }

  /** Another tab of the same browser, which shares this one's storage and relay. */
  newTab(user = this.user): Promise<TeamTab> {
    return TeamTab.#open(this.page.context(), this.relay, user);
  }

  /** The test fails if the page throws. */
  static async #open(context: BrowserContext, relay: Relay, user: string): Promise<TeamTab> {
    const page = await context.newPage();
    const tab = new TeamTab(user, page, relay);

    const exceptions: Error[] = [];
    page.on("pageerror", (error) => exceptions.push(error));
    onTestFinished(() => expect(exceptions).toEqual([]));

    const devTools = await context.newCDPSession(page);
    devTools.on("Network.webSocketFrameReceived", ({ response }) => tab.frames.push(response.payloadData));
    devTools.on("Network.webSocketHandshakeResponseReceived", ({ response }) => {
      tab.node = new Headers(response.headers).get("x-simurgh-node") ?? undefined;
    });
    await devTools.send("Network.enable");

    await page.goto(`http://${relay.address}/`);
    await tab.signInAs(user);
    return tab;
  }

  async signInAs(user: string): Promise<void> {
    this.user = user;
    await this.page.getByLabel("Name").fill(user);
    await this.submit("Password (at least 8 characters)", password);
    await this.untilConnected();
  }

  get composer(): Locator {
    return this.page.getByLabel("Message", { exact: true });
  }

  untilConnected(): Promise<void> {
    return this.page.getByRole("status").getByText(this.user).waitFor();
  }

  async goOffline(): Promise<void> {
    this.relay.cut();
    this.relay.silence();
    await this.page.getByText("Connecting…").waitFor();
  }

  goOnline(): void {
    this.relay.heal();
  }

  /** Playwright keeps every tab visible, so this tells the page what a browser would. */
  setHidden(value: boolean): Promise<void> {
    return this.page.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, value);
  }

  async submit(label: string, text: string): Promise<void> {
    const input = this.page.getByLabel(label, { exact: true });
    await input.fill(text);
    await input.press("Enter");
  }

  click(name: string, within: Page | Locator = this.page): Promise<void> {
    return within.getByRole("button", { name, exact: true }).click();
  }

  /** Leaves the new chat open. */
  async createChat(title: string, members: readonly string[]): Promise<void> {
    await this.submit("New chat", title);
    await this.page.getByRole("heading", { name: title }).waitFor();

    for (const name of members) await this.addMember(name);
  }

  async addMember(name: string): Promise<void> {
    await this.submit("New member", name);
    await this.member(name).waitFor();
    await this.page.locator("[aria-busy=true]").waitFor({ state: "detached" });
  }

  async open(title: string): Promise<void> {
    await this.page.getByRole("navigation").getByText(title).click();
    await this.page.getByRole("heading", { name: title }).waitFor();
    await this.page.getByText("Loading…").waitFor({ state: "detached" });
  }

  /** Sends a message, and waits until it's marked as sent. */
  async say(body: string): Promise<void> {
    await this.submit("Message", body);
    await this.message(body).getByText("Sent ").waitFor();
  }

  async edit(body: string, newBody: string): Promise<void> {
    await this.click("Edit", this.message(body));
    await this.submit("New text", newBody);
    await this.message(newBody).getByText("(edited)").waitFor();
  }

  async delete(body: string): Promise<void> {
    await this.click("Delete", this.message(body));
    await this.message(body).waitFor({ state: "detached" });
  }

  scrollToEnd(): Promise<void> {
    return this.page.getByRole("log").evaluate((list) => list.scrollTo({ top: list.scrollHeight }));
  }

  async isInView(body: string): Promise<boolean> {
    const box = await this.message(body).boundingBox();
    return box !== null && box.y >= 0 && box.y < Number(this.page.viewportSize()?.height);
  }

  message(body: string): Locator {
    return this.page.locator("article", { has: this.page.getByText(body, { exact: true }) });
  }

  member(name: string): Locator {
    return this.page.getByRole("listitem").filter({ hasText: name });
  }

  /** The open chat's messages as `author: body`. Those that the server hasn't confirmed are `unsent: body`. */
  messages(): Promise<string[]> {
    const read = (articles: Element[], user: string) =>
      articles.map((article) => {
        const author = article.matches(".unsent")
          ? "unsent"
          : (article.querySelector("b")?.textContent ?? user);
        return `${author}: ${article.querySelector("p")?.textContent}`;
      });
    return this.page.locator("article").evaluateAll(read, this.user);
  }

  /** The unread counts, by the titles of the chats. */
  async unread(): Promise<Record<string, string>> {
    const read = (links: Element[]) =>
      links.map((link) => [link.firstChild?.textContent, link.querySelector("b")?.textContent ?? "0"]);
    return Object.fromEntries(await this.page.locator("nav > a").evaluateAll(read));
  }
}
