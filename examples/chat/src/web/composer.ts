import { bodyCharsMax, countChars } from "../limits.js";
import { find } from "./dom.js";

/** The counter is visible below this number of remaining characters. */
const counterFrom = bodyCharsMax - 400;

/** The input field for messages. Each chat has its own draft. */
export class Composer {
  readonly #form = find("composer", HTMLFormElement);
  readonly #body = find("body", HTMLTextAreaElement);
  readonly #send = find("send", HTMLButtonElement);
  readonly #counter = find("counter", HTMLElement);
  /** The unsent texts of the other chats, by the chat's name. */
  readonly #drafts = new Map<string, string>();
  #chat: string | undefined;

  /** `send` is called with each valid message, `wrote` after each change of the text. */
  constructor(send: (body: string) => void, wrote: (isEmpty: boolean) => void) {
    this.#body.addEventListener("input", () => {
      this.#update();
      wrote(this.#body.value.trim() === "");
    });
    this.#body.addEventListener("keydown", (event) => {
      // In an input method editor, Enter has another meaning.
      if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
      event.preventDefault();
      this.#form.requestSubmit();
    });
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      const body = this.#body.value.trim();
      if (body === "" || countChars(body) > bodyCharsMax) return;
      this.#body.value = "";
      this.#update();
      this.#body.focus();
      wrote(true);
      send(body);
    });
    this.#update();
  }

  /** Puts the draft aside, and shows that of another chat. */
  show(chat: string): void {
    if (this.#chat !== undefined && this.#body.value !== "") this.#drafts.set(this.#chat, this.#body.value);

    this.#chat = chat;
    this.#body.value = this.#drafts.get(chat) ?? "";
    this.#drafts.delete(chat);
    this.#update();
  }

  /** Focuses the field, except on devices where that opens a keyboard. */
  focus(): void {
    if (matchMedia("(pointer: fine)").matches) this.#body.focus();
  }

  #update(): void {
    const count = countChars(this.#body.value.trim());
    this.#send.disabled = count === 0 || count > bodyCharsMax;
    this.#counter.hidden = count < counterFrom;
    this.#counter.classList.toggle("over", count > bodyCharsMax);
    this.#counter.textContent = `${count} of ${bodyCharsMax} characters`;
    // The field grows with its text, up to a maximum in the style sheet.
    this.#body.style.height = "auto";
    const { scrollHeight, offsetHeight, clientHeight } = this.#body;
    this.#body.style.height = `${scrollHeight + offsetHeight - clientHeight}px`;
  }
}
