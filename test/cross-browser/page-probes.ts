/** Runs in the browser, and shows what the client has asked of it. */

/** WebDriver dismisses the real prompt without a trace. */
export function asksBeforeLeaving(): boolean {
  return !dispatchEvent(new Event("beforeunload", { cancelable: true }));
}

/** Returns the listeners for `beforeunload` that are added from now on, for as long as they stay. */
export function watchUnloadListeners(): Set<unknown> {
  const listeners = new Set<unknown>();
  const { addEventListener: add, removeEventListener: remove } = window;

  Object.assign(window, {
    addEventListener(...args: Parameters<typeof add>): void {
      if (args[0] === "beforeunload") listeners.add(args[1]);
      add.apply(window, args);
    },
    removeEventListener(...args: Parameters<typeof remove>): void {
      if (args[0] === "beforeunload") listeners.delete(args[1]);
      remove.apply(window, args);
    },
  });
  return listeners;
}

/** How many Web Locks the site's pages hold or wait for. */
export async function heldLocks(): Promise<number> {
  const { held = [], pending = [] } = await navigator.locks.query();
  return held.length + pending.length;
}

/** Call it after a channel with `keep` has joined. Before, it would create an empty database. */
export async function keptRows(table: "actions" | "states"): Promise<number> {
  const database = await resultOf(indexedDB.open("simurgh"));

  try {
    return await resultOf(database.transaction(table).objectStore(table).count());
  } finally {
    database.close();
  }
}

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
