import type { Chat, Entry } from "./chat.js";
import { find } from "./dom.js";
import { entryLine, type OutgoingActions, outgoingLine } from "./lines.js";

/** The list scrolls to new messages if its end is closer than this. */
const nearEndPx = 60;

/** Shows the messages of the current chat, and below them those that this tab is still sending. */
export class MessagesView {
  readonly #box = find("messages", HTMLElement);
  readonly #list = find("list", HTMLOListElement);
  readonly #outbox = find("outbox", HTMLOListElement);
  readonly #empty = find("empty", HTMLElement);
  readonly #kept = find("kept", HTMLElement);
  readonly #latest = find("latest", HTMLElement);
  readonly #jump = find("jump", HTMLButtonElement);
  readonly #actions: OutgoingActions;
  #followsEnd = true;
  #missed = 0;
  #isScrollDue = false;

  constructor(actions: OutgoingActions) {
    this.#actions = actions;
    this.#box.addEventListener("scroll", () => this.#scrolled());
    this.#jump.addEventListener("click", () => {
      this.toEnd();
      // The button is now hidden.
      this.#box.focus();
    });
    // The list shrinks when the keyboard of a phone opens. Its end stays visible.
    new ResizeObserver(() => {
      if (this.#followsEnd) this.toEnd();
    }).observe(this.#box);
  }

  /** Shows another chat. */
  show(chat: Chat): void {
    const { entries } = chat;
    this.#list.replaceChildren(...entries.map((entry, index) => entryLine(entry, entries[index - 1])));
    this.showOutbox(chat);
    this.toEnd();
  }

  /** Says what precedes the first message. */
  showStart({ isQuiet, extent }: Chat): void {
    this.#empty.hidden = !isQuiet;
    this.#kept.hidden = isQuiet || extent !== "all";
    this.#latest.hidden = extent !== "latest";
  }

  showOutbox(chat: Chat): void {
    const hadFocus = this.#outbox.contains(document.activeElement);
    this.#outbox.replaceChildren(...chat.outbox.messages.map((one) => outgoingLine(one, this.#actions)));
    if (hadFocus) this.#box.focus();

    this.showStart(chat);
    if (this.#followsEnd) this.toEnd();
  }

  /** Adds the line of a chat's newest entry. */
  added(chat: Chat, entry: Entry): void {
    this.#list.append(entryLine(entry, chat.entries.at(-2)));
    this.showStart(chat);
    if (this.#followsEnd) {
      this.toEnd();
      return;
    }

    if (entry.kind === "message" && !entry.own) this.#missed += 1;
    this.#showJump();
  }

  /** Removes the oldest line. */
  dropped(): void {
    this.#list.firstElementChild?.remove();
    // The next line is now the first of its group.
    this.#list.firstElementChild?.classList.remove("together");
  }

  #scrolled(): void {
    // New lines have moved the end, and the list is about to follow.
    if (this.#isScrollDue) return;

    const { scrollHeight, scrollTop, clientHeight } = this.#box;
    this.#followsEnd = scrollHeight - scrollTop - clientHeight < nearEndPx;
    if (this.#followsEnd) this.#missed = 0;
    this.#showJump();
  }

  /** Scrolls to the end, and follows it from now on. */
  toEnd(): void {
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
