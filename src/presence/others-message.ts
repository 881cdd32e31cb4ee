import { shared } from "../channels/delivery/payload.js";
import type { OthersPayload } from "../channels/protocol/presence.js";

const OPENING = '{"patch":{';

/**
 * A `phx_others` for all readers of a topic. Each reader gets it without its own key, which is cut out of the text: encoding it again for
 * each would cost the square of the keys.
 */
export class OthersMessage {
  readonly #text: string;
  readonly #hasCount: boolean;
  /** Where each key is in the text, with one of the commas around it. */
  readonly #spans = new Map<string, readonly [start: number, end: number]>();

  constructor({ patch, count }: OthersPayload) {
    const changes = Object.entries(patch);
    let text = OPENING;

    for (const [key, change] of changes) {
      const start = text.length;
      const isFirst = start === OPENING.length;
      text += `${isFirst ? "" : ","}${JSON.stringify(key)}:${JSON.stringify(change)}`;

      const takesNextComma = isFirst && changes.length > 1;
      this.#spans.set(key, [start, takesNextComma ? text.length + 1 : text.length]);
    }

    this.#hasCount = count !== undefined;
    this.#text = this.#hasCount ? `${text}},"count":${count}}` : `${text}}}`;
  }

  hasNewsFor(ownKey: string): boolean {
    return this.#hasCount || this.#spans.size > (this.#spans.has(ownKey) ? 1 : 0);
  }

  /** Only for encoding: the object is empty, and stands for its text. */
  payloadFor(ownKey: string): object {
    const span = this.#spans.get(ownKey);
    const text = this.#text;
    return shared({}, span === undefined ? text : text.slice(0, span[0]) + text.slice(span[1]));
  }
}
