import { queueAndNumberOf } from "../../channels/protocol/room.js";
import type { KeptAction } from "./records.js";
import type { Tabs } from "./tabs.js";

export function lockOf({ id, scope }: KeptAction): string {
  return `simurgh ${queueAndNumberOf(id)?.queue} ${scope}`;
}

/** Chooses which of a topic's stored actions this tab sends: those of closed tabs, each once. */
export class Takeover {
  readonly #tabs: Tabs;
  readonly #clientName: string;
  readonly #onReleased: () => void;
  readonly #taken = new Set<string>();
  /** The locks of open tabs. */
  readonly #awaited = new Set<string>();
  readonly #closing = new AbortController();

  /** `onReleased`: a tab that had actions has closed or finished them. */
  constructor(tabs: Tabs, clientName: string, onReleased: () => void) {
    this.#tabs = tabs;
    this.#clientName = clientName;
    this.#onReleased = onReleased;
  }

  /** `isFirst`: the topic has just been opened, so this client's own actions are from an earlier visit. The oldest come first. */
  choose(actions: readonly KeptAction[], inUse: ReadonlySet<string>, isFirst: boolean): KeptAction[] {
    const chosen = actions.filter((action) => this.#takes(action, inUse, isFirst));

    for (const { id } of chosen) this.#taken.add(id);
    return chosen.sort((a, b) => a.atMs - b.atMs);
  }

  close(): void {
    this.#closing.abort();
  }

  #takes(action: KeptAction, inUse: ReadonlySet<string>, isFirst: boolean): boolean {
    if (action.failure) return true;
    if (this.#taken.has(action.id)) return false;
    if (queueAndNumberOf(action.id)?.queue === this.#clientName) return isFirst;

    const lock = lockOf(action);
    if (!inUse.has(lock)) return true;

    if (!this.#awaited.has(lock)) {
      this.#awaited.add(lock);
      this.#tabs.whenReleased(lock, this.#closing.signal, () => {
        this.#awaited.delete(lock);
        this.#onReleased();
      });
    }
    return false;
  }
}
