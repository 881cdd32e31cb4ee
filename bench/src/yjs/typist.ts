import type * as Y from "yjs";
import { repeatableRandom } from "../rooms/actions/model.js";

const LETTERS = "etaoinshrdlucmfwyp";

/** Types single keys, the same ones in each run. About a quarter of them are backspaces, and the cursor jumps every 40 keys or so. */
export class Typist {
  readonly #text: Y.Text;
  readonly #below = repeatableRandom();
  #cursor: number;
  #backspacesLeft = 0;

  constructor(text: Y.Text) {
    this.#text = text;
    this.#cursor = text.length;
  }

  /** Makes one edit. */
  press(): void {
    if (this.#backspacesLeft === 0) {
      if (this.#below(40) === 0) this.#jump();
      if (this.#below(12) === 0) this.#backspacesLeft = 1 + this.#below(7);
    }
    this.#backspacesLeft = Math.min(this.#backspacesLeft, this.#cursor);

    if (this.#backspacesLeft === 0) {
      this.#text.insert(this.#cursor++, this.#character());
      return;
    }

    this.#backspacesLeft--;
    this.#text.delete(--this.#cursor, 1);
  }

  paste(length: number): void {
    this.#text.insert(this.#cursor, Array.from({ length }, () => this.#character()).join(""));
    this.#cursor += length;
  }

  /** Most jumps stay in the paragraph. */
  #jump(): void {
    const { length } = this.#text;
    const target = this.#below(5) === 0 ? this.#below(length + 1) : this.#cursor - 200 + this.#below(401);

    this.#cursor = Math.max(0, Math.min(length, target));
  }

  #character(): string {
    return this.#below(6) === 0 ? " " : LETTERS.charAt(this.#below(LETTERS.length));
  }
}
