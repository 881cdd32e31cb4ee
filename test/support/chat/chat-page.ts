import type { Page } from "playwright-core";
import type { Browser, Tab } from "../browser/browser.js";
import { until } from "../wait.js";

/** A tab that shows the chat. */
export class ChatPage {
  readonly page: Page;
  readonly problems: string[];

  constructor({ page, problems }: Tab) {
    this.page = page;
    this.problems = problems;
  }

  /** Opens a tab and waits until it is connected. */
  static async open(browser: Browser, url: string): Promise<ChatPage> {
    const chat = new ChatPage(await browser.open(url));
    await chat.untilConnected();
    return chat;
  }

  /** Resolves with the full name of the node. */
  async untilConnected(timeout = 30_000): Promise<string> {
    const badge = this.page.locator("#status.connected .node");
    await badge.waitFor({ timeout });
    return (await badge.getAttribute("title")) ?? "";
  }

  async say(body: string): Promise<void> {
    await this.page.fill("#body", body);
    await this.page.press("#body", "Enter");
  }

  async enter(chatName: string): Promise<void> {
    await this.page.fill("#chat-input", chatName);
    await this.page.press("#chat-input", "Enter");
  }

  /** Bodies of the messages on the page, oldest first. */
  bodies(selector = ".message"): Promise<string[]> {
    return this.page.locator(`${selector} .body`).allTextContents();
  }

  /** The full name of the node that a message came through. */
  async nodeOf(body: string): Promise<string | null> {
    return this.page.locator(".message", { hasText: body }).locator(".node").getAttribute("title");
  }

  async untilShown(body: string): Promise<void> {
    await until(async () => (await this.bodies()).includes(body), `the page shows "${body}"`);
  }

  /** The users on the page without those who are away, sorted: `Attar ×2 n1 n3`. */
  async people(): Promise<string[]> {
    const people = await this.page.locator("#people .person:not(.away)").evaluateAll((items) =>
      items.map((item) => {
        const texts = [...item.querySelectorAll(".person-name, .sessions, .node")];
        return texts.map(({ textContent }) => textContent).join(" ");
      }),
    );
    return people.sort();
  }

  async untilPeople(expected: readonly string[], timeoutMs = 30_000): Promise<void> {
    const wanted = JSON.stringify(expected.toSorted());
    const has = async () => JSON.stringify(await this.people()) === wanted;
    await until(has, `the page shows ${wanted}`, timeoutMs).catch(async (error: unknown) => {
      throw new Error(`the page shows ${JSON.stringify(await this.people())}`, { cause: error });
    });
  }

  /** The user name of this tab. */
  async name(): Promise<string> {
    const input = this.page.locator("#name-input");
    return (await input.inputValue()) || ((await input.getAttribute("placeholder")) ?? "");
  }

  async rename(name: string): Promise<void> {
    await this.page.fill("#name-input", name);
    await this.page.press("#name-input", "Enter");
  }

  /** The nodes in the notes about reconnects: `["n1@…", "n2@…"]` is from n1 to n2. */
  async reconnects(): Promise<[from: string, to: string][]> {
    const notes = (await this.page.locator(".note").allTextContents()).join("\n");
    const moves = notes.matchAll(/Lost (\w+), back on (\w+)/g);
    return [...moves].map(([, from, to]) => [`${from}@127.0.0.1`, `${to}@127.0.0.1`]);
  }

  async untilReconnects(count: number, timeoutMs = 30_000): Promise<void> {
    const has = async () => (await this.reconnects()).length >= count;
    await until(has, `the page shows ${count} reconnects`, timeoutMs);
    await this.untilConnected();
  }
}
