import { By, type WebDriver } from "selenium-webdriver";
import { expect, onTestFinished } from "vitest";

export const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 15_000, interval: 50 });

/** A window of a browser. A driver controls one window at a time, so await each call before the next. */
export class Tab {
  readonly #browser: WebDriver;
  readonly #handle: string;
  #isClosed = false;

  private constructor(browser: WebDriver, handle: string) {
    this.#browser = browser;
    this.#handle = handle;
  }

  /** The tab closes at the end of the test. */
  static async open(browser: WebDriver, url: string): Promise<Tab> {
    const previous = await browser.getWindowHandle();
    await browser.switchTo().newWindow("window");
    const tab = new Tab(browser, await browser.getWindowHandle());

    onTestFinished(async () => {
      await tab.close();

      // The test may have closed the previous tab.
      if ((await browser.getAllWindowHandles()).includes(previous)) await browser.switchTo().window(previous);
    });
    await browser.get(url);
    return tab;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;

    await this.#select();
    await this.#browser.close();
  }

  /** Evaluates an expression in the page, and awaits its value. */
  async evaluate(expression: string): Promise<unknown> {
    await this.#select();
    return this.#browser.executeScript(`return ${expression}`);
  }

  /** Runs statements in a later task, so that they may leave the page. */
  async start(statements: string): Promise<void> {
    await this.evaluate(`void setTimeout(async () => { ${statements} })`);
  }

  /** Runs statements that leave the page, and waits for the next one. A driver can fail to close a window that is loading. */
  async leave(statements: string): Promise<void> {
    const left = await this.evaluate("pageId");

    await this.start(statements);
    await this.shows(`pageId !== "${left}" && document.readyState`, "complete");
  }

  async type(selector: string, ...keys: string[]): Promise<void> {
    await this.#select();
    await this.#browser.findElement(By.css(selector)).sendKeys(...keys);
  }

  async movePointer(x: number, y: number): Promise<void> {
    await this.#select();
    await this.#browser.actions().move({ x, y, duration: 0 }).perform();
  }

  /** Waits until an expression has this value. */
  async shows(expression: string, expected: unknown): Promise<void> {
    await eventually(() => this.evaluate(expression)).toEqual(expected);
  }

  #select(): Promise<void> {
    return this.#browser.switchTo().window(this.#handle);
  }
}
