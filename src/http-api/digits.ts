import { createHash } from "node:crypto";
import { asUserBytes } from "../channels/delivery/binary-message.js";
import { shared, toObjectJson } from "../channels/delivery/payload.js";
import type { ApiMessage } from "./messages.js";

/** Carries the large integers of a body past `JSON.parse` as marked strings, so that clients get their digits. */
export class Digits {
  readonly #body: Uint8Array;
  #mark: string | undefined = undefined;

  constructor(body: Uint8Array) {
    this.#body = body;
  }

  /** The body can't contain its own hash. */
  readonly mark = (): string => {
    this.#mark ??= createHash("sha256").update(this.#body).digest("hex").slice(0, 32);
    return this.#mark;
  };

  /** Encodes a message's payload now, with the integers in their places. Throws if it cannot be sent. */
  restore({ event, payload }: ApiMessage): void {
    if (asUserBytes(event, payload) !== undefined) return;

    const text = toObjectJson(payload);
    shared(
      payload,
      this.#mark === undefined ? text : text.replace(new RegExp(`"${this.#mark}(-?[\\d.]+)"`, "g"), "$1"),
    );
  }
}
