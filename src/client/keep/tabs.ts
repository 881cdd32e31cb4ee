import type { Cancel } from "../timer.js";

interface LockInfo {
  readonly name: string;
  readonly mode: string;
}

interface LockManager {
  request(
    name: string,
    options: { mode: string; signal: AbortSignal },
    hold: () => unknown,
  ): Promise<unknown>;
  query(): Promise<{ readonly held: LockInfo[]; readonly pending: LockInfo[] }>;
}

/**
 * Tells which queues belong to a tab that is still open. Such a tab holds a Web Lock while it has kept actions, and sends them itself.
 *
 * Nothing runs twice if two tabs send an action, because its room decides. So a page without Web Locks, as over plain HTTP, takes every
 * queue for abandoned, and so does one whose locks fail.
 */
export class Tabs {
  readonly #locks: LockManager | undefined = Object(Reflect.get(globalThis, "navigator")).locks;

  get hasLocks(): boolean {
    return this.#locks !== undefined;
  }

  /** Shows other tabs that a queue is in use, until the returned function is called. */
  hold(name: string): Cancel {
    const controller = new AbortController();
    const { signal } = controller;
    const released = new Promise((resolve) => signal.addEventListener("abort", resolve));

    this.#locks?.request(name, { mode: "exclusive", signal }, () => released).catch(() => {});
    return () => controller.abort();
  }

  async namesInUse(): Promise<Set<string>> {
    const { held = [], pending = [] } = (await this.#locks?.query().catch(() => undefined)) ?? {};
    return new Set([...held, ...pending].filter(({ mode }) => mode === "exclusive").map(({ name }) => name));
  }

  /** Calls `released` when no tab uses a queue any more, unless `signal` is aborted first. */
  whenReleased(name: string, signal: AbortSignal, released: () => void): void {
    this.#locks?.request(name, { mode: "shared", signal }, () => {}).then(released, () => {});
  }
}

/** Calls `listener` after the events that follow a change in another tab: to `localStorage`, or its closing. */
export function onOtherTabs(listener: (event: { readonly type: string }) => void): Cancel {
  const page: { addEventListener?(type: string, listener: unknown, options: object): void } =
    globalThis as object; // Node lacks it.
  const controller = new AbortController();

  for (const type of ["storage", "visibilitychange"])
    page.addEventListener?.(type, listener, { signal: controller.signal });
  return () => controller.abort();
}
