import { systemClock } from "../../../src/system/clock.js";
import { delay } from "../../support/rooms/room-cluster.js";
import type { Page } from "./page.js";

/** Enough for a reply, unless the client holds the push back. */
const REPLY_MS = 300;

/** A part of a page that pushes, and then rejoins with other params without awaiting the push. */
export class Shelves {
  readonly #page: Page;
  readonly #handle;
  #shelf = 0;
  #isBusy = false;

  constructor(page: Page) {
    this.#page = page;
    this.#handle = page.client.channel("shelves");
    void this.#handle.join({ shelf: this.#shelf });
  }

  get #isOnline(): boolean {
    return this.#page.isCalm && this.#handle.status === "joined";
  }

  async putAndMoveOn(id: number): Promise<void> {
    if (this.#isBusy || !this.#isOnline) return;
    this.#isBusy = true;

    const { model } = this.#page;
    const atMs = systemClock.now();
    const pushed = this.#handle.push("put", { id, shelf: this.#shelf }).catch((error) => {
      const mayFail = model.allows("all pushes fail", atMs) || model.allows("plain pushes fail", atMs);
      model.require(mayFail, `push ${id} before a rejoin is lost: ${error.message}`);
    });

    await delay(REPLY_MS);
    if (this.#isOnline) void this.#handle.rejoin({ shelf: ++this.#shelf });
    await pushed;
    this.#isBusy = false;
  }
}
