import { find } from "./dom.js";
import { hereText } from "./people-view.js";

/** Changes within this time are announced together. */
const gatherMs = 3_000;
/** Maximum number of announced names. More are a number. */
const namesToldMax = 3;

/** Announces joins and leaves to screen readers, in few sentences. */
export class Announcer {
  readonly #region = find("announcement", HTMLElement);
  #chat: string | undefined;
  /** Undefined until the first list of people is known. */
  #told: ReadonlySet<string> | undefined;
  #names: ReadonlySet<string> = new Set();
  #timer: number | undefined;

  /** Sets the people in the current chat. Undefined: too many to announce. */
  show(chat: string, names: readonly string[] | undefined): void {
    if (chat !== this.#chat || names === undefined) {
      this.#chat = chat;
      this.#told = undefined;
      clearTimeout(this.#timer);
      this.#timer = undefined;
    }
    if (names === undefined) return;
    this.#names = new Set(names);
    if (this.#told !== undefined) this.#timer ??= setTimeout(() => this.#tell(), gatherMs);
    else if (names.length > 0) this.#told = this.#names;
  }

  #tell(): void {
    const [now, told] = [this.#names, this.#told ?? this.#names];
    this.#timer = undefined;
    this.#told = now;
    const came = [...now].filter((name) => !told.has(name));
    const went = [...told].filter((name) => !now.has(name));
    if (came.length === 0 && went.length === 0) return;
    const words = [inWords(came, "came"), inWords(went, "left"), hereText(now.size)];
    this.#region.textContent = `${words.filter((part) => part !== "").join(". ")}.`;
  }
}

function inWords(names: readonly string[], what: string): string {
  if (names.length === 0) return "";
  return `${names.length > namesToldMax ? `${names.length} people` : names.join(", ")} ${what}`;
}
