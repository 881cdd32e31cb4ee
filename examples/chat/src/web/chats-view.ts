import type { Chat } from "./chat.js";
import { button, find, make } from "./dom.js";
import { hereText, numberText } from "./people-view.js";

/** The actions for chats. */
export interface ChatsActions {
  open(name: string): void;
  leave(name: string): void;
}

const unreadShownMax = 99;

/** The list of joined chats, with a field to join others. */
export class ChatsView {
  readonly #list = find("chats", HTMLUListElement);
  readonly #title = find("chat-title", HTMLElement);
  readonly #elsewhere = find("unread-elsewhere", HTMLElement);
  readonly #actions: ChatsActions;

  constructor(actions: ChatsActions) {
    this.#actions = actions;
    const input = find("chat-input", HTMLInputElement);
    find("chat-form", HTMLFormElement).addEventListener("submit", (event) => {
      event.preventDefault();
      const name = toChatName(input.value);
      if (name === "") return input.focus();
      input.value = "";
      actions.open(name);
    });
  }

  /** Updates only the number of people in a chat, because it changes often. */
  showPeople(chat: Chat): void {
    const mark = document.getElementById(hereId(chat));
    if (mark !== null) fillHere(mark, chat);
  }

  /** Shows all chats. The first one cannot be left. */
  show(chats: readonly Chat[], current: Chat): void {
    const focused = this.#list.contains(document.activeElement) ? document.activeElement?.id : undefined;
    this.#title.replaceChildren(make("span", { className: "hash", textContent: "#" }), current.name);
    this.#list.replaceChildren(...chats.map((chat, index) => this.#item(chat, chat === current, index > 0)));
    if (focused !== undefined)
      (document.getElementById(focused) ?? document.getElementById(openId(current)))?.focus();

    const unread = chats.reduce((sum, chat) => sum + chat.unread, 0);
    const unreadElsewhere = unread - current.unread;
    this.#elsewhere.hidden = unreadElsewhere === 0;
    document.title = `${unread > 0 ? `(${unread}) ` : ""}#${current.name} · Simurgh chat`;
  }

  #item(chat: Chat, isCurrent: boolean, mayLeave: boolean): HTMLLIElement {
    const hash = make("span", { className: "hash", textContent: "#" });
    const label = make("span", { className: "chat-name", textContent: chat.name });
    const open = button({ className: "chat", id: openId(chat) }, () => this.#actions.open(chat.name));
    open.append(hash, label);
    if (isCurrent) open.setAttribute("aria-current", "true");
    if (chat.isLeaving) {
      const waiting = `leaving, ${numberText(chat.outbox.count("waiting"))} to send`;
      open.append(make("span", { className: "leaving", textContent: waiting }));
      return make("li", {}, open);
    }

    const here = make("span", { className: "here", id: hereId(chat) });
    fillHere(here, chat);
    open.append(here);
    if (chat.unread > 0) {
      const count = chat.unread > unreadShownMax ? `${unreadShownMax}+` : String(chat.unread);
      const unseen = make("span", { className: "unseen", textContent: " unread" });
      open.append(make("span", { className: "count", textContent: count }), unseen);
    }

    const item = make("li", {}, open);
    if (mayLeave) {
      const look = { className: "quiet leave", textContent: "✕", ariaLabel: `Leave ${chat.name}` };
      item.append(button({ ...look, id: `leave:${chat.name}` }, () => this.#actions.leave(chat.name)));
    }
    return item;
  }
}

const openId = (chat: Chat): string => `chat:${chat.name}`;
const hereId = (chat: Chat): string => `here:${chat.name}`;

function fillHere(mark: HTMLElement, chat: Chat): void {
  const { count } = chat.people;
  mark.hidden = count === 0;
  mark.title = hereText(count);
  mark.replaceChildren(numberText(count), make("span", { className: "unseen", textContent: " here" }));
}

const chatNameMax = 64;

/** Converts text to the name of a chat. Empty: it has no valid characters. */
export function toChatName(text: string): string {
  const name = text.trim().replace(/^#/, "").trim().replace(/\s+/g, "-");
  return Array.from(name).slice(0, chatNameMax).join("");
}
