import { systemClock } from "../../../src/system/clock.js";
import { delay } from "../../support/rooms/room-cluster.js";
import type { Page } from "./page.js";

/** Enough for a reply, unless the client holds the push back. */
const REPLY_MS = 300;
const ROUNDS = 12;

/** A part of a page that pushes, and then rejoins with other params without awaiting the push. */
export class Shelves {
  readonly #page: Page;
  readonly #handle;
  readonly #stock;
  #shelf = 0;
  #isBusy = false;

  constructor(page: Page) {
    this.#page = page;
    this.#handle = page.client.channel("shelves:1");
    this.#stock = page.client.channel("shelves:stock");
    void this.#stock.join({ shelf: 0 });
    void this.#handle.join({ shelf: this.#shelf });
  }

  get #isOnline(): boolean {
    return this.#page.isCalm && this.#handle.status === "joined";
  }

  /** Takes several seconds, so that it often meets a renewal. */
  async fill(id: number): Promise<void> {
    if (this.#isBusy) return;

    this.#isBusy = true;
    for (let round = 0; round < ROUNDS; round++) {
      await delay(REPLY_MS);
      if (this.#isOnline) await this.#putAndMoveOn(id);
    }
    this.#isBusy = false;
  }

  async #putAndMoveOn(id: number): Promise<void> {
    // A renewal that waits for this reply holds the next push back. The model judges only that one.
    this.#stock.push("count").catch(() => {});
    await delay(REPLY_MS);
    if (!this.#isOnline) return;

    const { model, network } = this.#page;
    const atMs = systemClock.now();
    let connectsAtRejoin = Number.POSITIVE_INFINITY;
    const pushed = this.#handle.push("put", { id, shelf: this.#shelf }).catch((error) => {
      const mayFail = model.allows("all pushes fail", atMs) || model.allows("plain pushes fail", atMs);
      // A renewal can close the connection while the rejoin waits for the reply. See `channel.rejoin` in the manual.
      const isCutOff = network.connects > connectsAtRejoin && error.message.endsWith("params changed");
      model.require(mayFail || isCutOff, `push ${id} before a rejoin is lost: ${error.message}`);
    });

    await delay(REPLY_MS);
    connectsAtRejoin = network.connects;
    if (this.#isOnline) void this.#handle.rejoin({ shelf: ++this.#shelf });
    await pushed;
  }
}
