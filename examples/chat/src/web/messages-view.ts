import type { Chat, Entry, MessageEntry } from "./chat.js";
import { find, make, timeElement } from "./dom.js";
import { nodeBadge } from "./node-badge.js";

/** Messages of one person within this time are grouped under one name. */
const togetherMs = 120_000;
/** The list scrolls to new messages if its end is closer than this. */
const nearEndPx = 60;

/** Shows the messages of the current chat. */
export class MessagesView {
  readonly #box = find("messages", HTMLElement);
  readonly #list = find("list", HTMLOListElement);
  readonly #empty = find("empty", HTMLElement);
  readonly #kept = find("kept", HTMLElement);
  readonly #jump = find("jump", HTMLButtonElement);
  readonly #items = new Map<string, HTMLLIElement>();
  readonly #retry: (entry: MessageEntry) => void;
  #last: Entry | undefined;
  #followsEnd = true;
  #missed = 0;
  #isScrollDue = false;

  /** `retry` is called to send a message again. */
  constructor(retry: (entry: MessageEntry) => void) {
    this.#retry = retry;
    this.#box.addEventListener("scroll", () => this.#scrolled());
    this.#jump.addEventListener("click", () => this.#toEnd());
    // The list shrinks when the keyboard of a phone opens. Its end stays visible.
    new ResizeObserver(() => {
      if (this.#followsEnd) this.#toEnd();
    }).observe(this.#box);
  }

  /** Shows another chat. */
  show(chat: Chat): void {
    this.#list.replaceChildren();
    this.#items.clear();
    this.#last = undefined;
    for (const entry of chat.entries) this.#append(entry);
    this.loaded(chat);
    this.#toEnd();
  }

  /** Shows whether there are earlier messages, as soon as it is known. */
  loaded({ isQuiet }: Chat): void {
    this.#empty.hidden = isQuiet !== true;
    this.#kept.hidden = isQuiet !== false;
  }

  /** Adds a line. */
  added(entry: Entry): void {
    this.#append(entry);
    this.#empty.hidden = true;
    this.#kept.hidden = false;
    const isOwn = entry.kind === "message" && entry.own;
    if (this.#followsEnd || isOwn) {
      this.#toEnd();
      return;
    }
    if (entry.kind === "message") this.#missed += 1;
    this.#showJump();
  }

  /** Updates a line. */
  changed(entry: Entry): void {
    const item = this.#items.get(entry.id);
    if (item === undefined || entry.kind !== "message") return;
    this.#fill(item, entry);
    if (this.#followsEnd) this.#toEnd();
  }

  /** Removes a line. */
  dropped(entry: Entry): void {
    const item = this.#items.get(entry.id);
    // The next line is now the first of its group.
    item?.nextElementSibling?.classList.remove("together");
    item?.remove();
    this.#items.delete(entry.id);
  }

  #append(entry: Entry): void {
    const item = make("li");
    if (entry.kind === "note") {
      item.className = "note";
      item.append(make("span", { textContent: entry.text }), timeElement(entry.at, true));
    } else {
      item.className = "message";
      item.classList.toggle("together", isTogether(this.#last, entry));
      this.#fill(item, entry);
    }
    this.#last = entry;
    this.#items.set(entry.id, item);
    this.#list.append(item);
  }

  #fill(item: HTMLLIElement, entry: MessageEntry): void {
    item.classList.toggle("own", entry.own);
    item.classList.toggle("pending", entry.status === "pending");
    item.classList.toggle("failed", entry.status === "failed");
    const sender = make("p", { className: "sender", textContent: entry.own ? "You" : entry.name });
    const body = make("p", { className: "body", textContent: entry.body });
    item.replaceChildren(make("div", { className: "bubble" }, sender, body, this.#foot(entry)));
  }

  #foot(entry: MessageEntry): HTMLElement {
    const foot = make("p", { className: "foot" });
    if (entry.status === "failed") {
      const again = make("button", { type: "button", className: "link", textContent: "Send again" });
      again.addEventListener("click", () => this.#retry(entry));
      foot.append(make("span", { textContent: `Not sent: ${entry.fault}.` }), again);
      return foot;
    }
    if (entry.status === "pending")
      foot.append(make("span", { className: "sending", textContent: "sending" }));
    if (entry.node !== undefined) foot.append(nodeBadge(entry.node));
    foot.append(timeElement(entry.at));
    return foot;
  }

  #scrolled(): void {
    // New lines have moved the end, and the list is about to follow.
    if (this.#isScrollDue) return;

    const { scrollHeight, scrollTop, clientHeight } = this.#box;
    this.#followsEnd = scrollHeight - scrollTop - clientHeight < nearEndPx;
    if (this.#followsEnd) this.#missed = 0;
    this.#showJump();
  }

  #toEnd(): void {
    this.#followsEnd = true;
    this.#missed = 0;
    this.#showJump();
    if (this.#isScrollDue) return;

    // Once per frame, because reading the height lays out the whole list.
    this.#isScrollDue = true;
    requestAnimationFrame(() => {
      this.#isScrollDue = false;
      this.#box.scrollTop = this.#box.scrollHeight;
    });
  }

  #showJump(): void {
    this.#jump.hidden = this.#followsEnd;
    const news = this.#missed === 1 ? "1 new message" : `${this.#missed} new messages`;
    this.#jump.textContent = this.#missed === 0 ? "↓ To the latest" : `↓ ${news}`;
  }
}

function isTogether(before: Entry | undefined, entry: MessageEntry): boolean {
  if (before?.kind !== "message" || before.own !== entry.own || before.name !== entry.name) return false;
  return entry.at.getTime() - before.at.getTime() < togetherMs;
}
