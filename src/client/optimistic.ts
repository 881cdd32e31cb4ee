import { isList } from "../rooms/state/changes.js";
import type { Json } from "../shared/json.js";
import type { Push, Updater } from "./push.js";

/** Above this many changes that can wait for long, applying them all can take longer than a frame. */
const backlogFrom = 100;

/** The option `optimistic` of a channel. */
export type Updaters = Readonly<
  Record<string, ((state: Json, payload: Json) => Json | undefined) | undefined>
>;

/** Calls the updater for one push's event. That gets the payload as it was sent, so it gives the same result after a reload. */
export function updaterOf(getUpdaters: () => Updaters | undefined): Updater {
  let sent: Json | undefined;

  return (state, { event, payload }) => {
    sent ??= typeof payload === "string" ? frozenCopy(JSON.parse(payload)) : null;
    return getUpdaters()?.[event]?.(state, sent);
  };
}

interface Change {
  readonly push: Push;
  readonly update: Updater;
  /** `committed`: the server's next state has the push. `included`: its latest state has it. */
  stage: "pending" | "committed" | "included";
  /** Whether the outcome is unknown: a state has arrived that may or may not have the push. */
  isUncertain: boolean;
}

/**
 * The changes that a page shows ahead of the server. They are applied to each state that lacks their pushes.
 *
 * The server names a push before the first state that has it. After a reconnect it cannot, and the outcome is unknown until the retried
 * push gets its reply. Until then, the changes stay on the last state that is known to lack them.
 */
export class OptimisticChanges {
  /** By the id of the push, in the order of the calls. */
  readonly #changes = new Map<string, Change>();
  /** The newest state of the server that has none of the changes. */
  #base: Json | undefined;

  /** The newest change, and the state that it was added to. While dragging, each change replaces the newest one. */
  #newest: { readonly id: string; readonly before: Json } | undefined;

  get isBacklog(): boolean {
    return this.size > backlogFrom && this.#waitsLong;
  }

  get #waitsLong(): boolean {
    return this.#changes.values().next().value?.push.waitsLong === true;
  }

  get size(): number {
    return this.#changes.size;
  }

  get isUncertain(): boolean {
    for (const { isUncertain, stage } of this.#changes.values())
      if (isUncertain && stage !== "included") return true;
    return false;
  }

  /** Returns `shown` with the new change. */
  add(push: Push, update: Updater, shown: Json | undefined): Json | undefined {
    const change: Change = { push, update, stage: "pending", isUncertain: false };
    this.#changes.set(push.id, change);
    if (shown === undefined) return undefined;

    this.#newest = { id: push.id, before: shown };
    return this.#apply(shown, change, true);
  }

  /** Orders the changes like these pending pushes, behind those whose pushes have settled. */
  sortLike(pushes: readonly Push[]): void {
    for (const { id } of pushes) {
      const change = this.#changes.get(id);
      if (change !== undefined && this.#changes.delete(id)) this.#changes.set(id, change);
    }
    this.#newest = undefined;
  }

  /** Returns the state to show without a change, if that needs no updater. */
  stateWithout(id: string): Json | undefined {
    const newest = this.#newest;
    this.#newest = undefined;
    return newest?.id === id ? frozenCopy(newest.before) : undefined;
  }

  /** The newest state that is known to be stored: the base, with the changes that the server has confirmed since. */
  confirmed(): Json | undefined {
    let state = this.#base;
    for (const change of this.#changes.values())
      if (state !== undefined && change.stage !== "pending") state = this.#apply(state, change, false);
    return state;
  }

  isPending(id: string): boolean {
    return this.#changes.get(id)?.stage === "pending";
  }

  advance(id: string, stage: "committed" | "included"): void {
    const change = this.#changes.get(id);
    if (change !== undefined && change.stage !== "included") change.stage = stage;
  }

  has(id: string): boolean {
    return this.#changes.has(id);
  }

  delete(id: string): void {
    this.#changes.delete(id);
  }

  /** Without the state before, nothing tells whether the next one has a push that was sent. */
  forgetSent(): void {
    this.#base = this.#newest = undefined;
    for (const [id, { push }] of this.#changes) if (push.transmissions > 0) this.delete(id);
  }

  /** `arePushesNamed`: the server has named all pushes that have committed since the state before. */
  stateArrived(arePushesNamed: boolean): void {
    for (const change of this.#changes.values()) {
      const { transmissions, isLate } = change.push;

      if (change.stage === "committed") change.stage = "included";
      if (transmissions > 0 && (isLate || !arePushesNamed)) change.isUncertain = true;
    }
  }

  /** Makes `latest` the base if it can be, and forgets the changes that it has. Returns the base. Calls no updater. */
  follow(latest: Json): Json {
    if (this.#base === undefined || !this.isUncertain) {
      this.#base = latest;
      for (const [id, { stage }] of this.#changes) if (stage === "included") this.delete(id);
    }
    return this.#base;
  }

  /** Returns the state to show. */
  rebase(latest: Json): Json {
    let state = this.follow(latest);
    // Freezing each step would take most of a backlog's time.
    const freezes = !this.#waitsLong;
    for (const change of this.#changes.values()) {
      this.#newest = { id: change.push.id, before: state };
      state = this.#apply(state, change, freezes);
    }
    state = frozenCopy(state);

    // If an updater has thrown, its change is gone, and may have been the last one with an unknown outcome.
    return this.#base === latest || this.isUncertain ? state : this.rebase(latest);
  }

  #apply(state: Json, { push, update }: Change, freezes: boolean): Json {
    try {
      const next = update(state, push);
      if (next === undefined) return state;
      return freezes ? frozenCopy(next) : next;
    } catch (cause) {
      // Not thrown: the cause can be another user's change, such as the removal of the item.
      console.error(`simurgh: push ${push.event}: optimistic has thrown`, cause);
      this.delete(push.id);
      return state;
    }
  }
}

/** An updater may put objects of the page into the state, such as that of a form. They must not be frozen themselves. */
function frozenCopy(value: Json): Json {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value;
  if (isList(value)) return Object.freeze(value.map(frozenCopy));

  const entries = Object.entries(value).filter(([, part]) => part !== undefined);
  return Object.freeze(Object.fromEntries(entries.map(([key, part]) => [key, frozenCopy(part)])));
}
