import { bindChannel } from "../../../src/bindings.js";
import { systemClock } from "../../../src/system/clock.js";
import type { Page } from "./page.js";

/** A part of a page whose join params select an organization. It changes them without awaiting its pushes. */
export class Desk {
  readonly #page: Page;
  readonly #binding;
  readonly #stop;
  #org = 0;
  /** When the organization has changed last. */
  #changedAtMs = Number.NEGATIVE_INFINITY;
  /** Set while the page has changed its params, and only a claim says so. */
  #isUnannounced = false;

  constructor(page: Page) {
    this.#page = page;
    this.#binding = bindChannel(page.client, "desk:1", () => ({ org: this.#org }));

    this.#stop = this.#binding.eventList("note").subscribe((notes) => {
      const orgs = new Set(notes.map((note) => Object(note).org));
      page.model.require(orgs.size <= 1, `the desk lists notes of the organizations ${[...orgs]}`);
    });
  }

  /** A claim. The server never reads it. */
  get org(): number {
    return this.#org;
  }

  get isJoined(): boolean {
    const { status, reply } = this.#binding.get();
    return status === "joined" && Object(reply).org === this.#org;
  }

  invoice(id: number): void {
    // Until its next token, nothing tells the client of the change.
    this.#isUnannounced &&= !this.isJoined;
    if (this.#isUnannounced) return;

    const { model } = this.#page;
    const [atMs, org] = [systemClock.now(), this.#org];
    this.#binding.push("invoice", { id, org }).catch((error) => {
      const hasChanged = org !== this.#org && this.#changedAtMs >= atMs;
      const mayFail = model.allows("all pushes fail", atMs) || model.allows("plain pushes fail", atMs);
      model.require(hasChanged || mayFail, `invoice ${id} is lost: ${error.message}`);
    });
  }

  switchBy(way: "rejoin" | "renewToken" | "a claim"): void {
    this.#org++;
    this.#changedAtMs = systemClock.now();
    this.#isUnannounced = way === "a claim";

    if (way === "rejoin") void this.#binding.rejoin();
    if (way === "renewToken") void this.#page.renew({ reconnects: true });
    else this.#page.disturb();
  }

  close(): void {
    this.#stop();
  }
}
