import type { Push } from "./push.js";

/** A push without a reply after this many milliseconds may be on a connection that has died unnoticed. */
const suspectMs = 2_000;

interface UnloadEvent {
  preventDefault(): void;
}

/** Node, workers and React Native lack these globals. */
interface Page {
  readonly navigator?: { readonly onLine?: boolean };
  addEventListener?(type: string, listener: (event: UnloadEvent) => void): void;
  removeEventListener?(type: string, listener: (event: UnloadEvent) => void): void;
}
const page: Page = globalThis as object; // See above.

/** Makes the browser ask before it leaves a page whose changes would be lost. Without any, no listener keeps the page out of its cache. */
export class LeavePrompt {
  readonly #unsaved = new Set<Push>();
  readonly #isSent: (push: Push) => boolean;

  constructor(isSent: (push: Push) => boolean) {
    this.#isSent = isSent;
  }

  add(push: Push): void {
    if (this.#unsaved.size === 0) page.addEventListener?.("beforeunload", this.#ask);
    this.#unsaved.add(push);
  }

  delete(push: Push): void {
    if (this.#unsaved.delete(push) && this.#unsaved.size === 0)
      page.removeEventListener?.("beforeunload", this.#ask);
  }

  readonly #ask = (event: UnloadEvent): void => {
    const isStuck = (push: Push): boolean => !this.#isSent(push) || Date.now() - push.sinceMs > suspectMs;
    if (page.navigator?.onLine === false || [...this.#unsaved].some(isStuck)) event.preventDefault();
  };
}
