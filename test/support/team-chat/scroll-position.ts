/** The team chat's scroll position, checked in the same way under Playwright and WebDriver. */
import { expect } from "vitest";
import { connectAs, createChat, newName, numbered, say } from "./team-user.js";

export interface ScriptedPage {
  goto(url: string): Promise<unknown>;
  /** Evaluates an expression in the page, and awaits its value. */
  evaluate(expression: string): Promise<unknown>;
}

const list = `document.querySelector("[role=log]")`;
const withText = (selector: string, text: string) =>
  `[...document.querySelectorAll("${selector}")].find((one) => ${text}.test(one.textContent))`;
const message = (body: string) => withText("article p", `/^${body}$/`);
const jumpButton = withText("button", "/new message/");
/** Scroll events and resize observers run before the next frame. */
const nextFrames = "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))";

export async function expectReaderKeepsPlace(page: ScriptedPage, port: number): Promise<void> {
  const shows = (expression: string, expected: unknown = true) =>
    expect.poll(() => page.evaluate(expression), { timeout: 15_000, interval: 50 }).toEqual(expected);
  const isInView = (body: string) => `(() => {
    const [row, frame] = [${message(body)}, ${list}].map((one) => one?.getBoundingClientRect());
    return row?.top >= frame.top && row?.bottom <= frame.bottom;
  })()`;

  const [ada, grace] = [await connectAs(port, newName("ada")), await connectAs(port, newName("grace"))];
  const chatId = await createChat(grace, "Launch", [ada.name]);
  const ids: string[] = [];
  for (const body of numbered(70)) ids.push(await say(grace, chatId, body));
  const change = (number: number, body: string | null) =>
    grace.inbox.push("edit", { chatId, id: ids[number - 1], body });

  await page.goto(`http://127.0.0.1:${port}/`);
  await page.evaluate(`sessionStorage.setItem("session", ${JSON.stringify(JSON.stringify(ada.session))})`);
  await page.goto(`http://127.0.0.1:${port}/index.html`);
  await shows(`!!${withText("nav span", "/Launch/")}`);
  await page.evaluate(`${withText("nav span", "/Launch/")}.click()`);
  await shows(`!!${message("Message 70")}`);
  await shows(isInView("Message 70"));

  async function readPlace(): Promise<number> {
    await page.evaluate(nextFrames);
    return Number(await page.evaluate(`${message("Message 45")}.getBoundingClientRect().top`));
  }
  await page.evaluate(`${message("Message 45")}.scrollIntoView({ block: "center" })`);
  let place = await readPlace();

  const long = "word ".repeat(100).trim();
  const showOlder = () => page.evaluate(`${withText("button", "/Show older/")}.click()`);
  const changes = [
    ["a new message", () => say(grace, chatId, "One"), `!!${message("One")}`],
    ["another new message", () => say(grace, chatId, "Two"), `!!${message("Two")}`],
    ["a longer message above", () => change(23, long), `!!${message(long)}`],
    ["a deletion above", () => change(24, null), `!${message("Message 24")}`],
    ["a longer message below", () => change(68, `${long} too`), `!!${message(`${long} too`)}`],
    ["a deletion below", () => change(69, null), `!${message("Message 69")}`],
    ["an older page", showOlder, `!!${message("Message 1")}`],
  ] as const;

  for (const [what, cause, hasHappened] of changes) {
    await cause();
    await shows(hasHappened);

    // Rows have fractional heights, and some browsers scroll by whole pixels.
    const before = place;
    place = await readPlace();
    expect(Math.abs(place - before), `pixels moved by ${what}`).toBeLessThan(2);
  }

  await shows(`${jumpButton}?.textContent.split(" ")[0]`, "2");
  await page.evaluate(`${jumpButton}.click()`);
  await shows(isInView("Two"));
  await shows(`!${jumpButton}`);

  // At the end, the list follows new messages.
  await say(grace, chatId, `${long} again`);
  await say(grace, chatId, "Three");
  await shows(isInView("Three"));
  await shows(`!${jumpButton}`);
}
