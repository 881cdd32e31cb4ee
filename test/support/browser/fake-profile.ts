import { IDBFactory } from "fake-indexeddb";
import { vi } from "vitest";

interface LockRequest {
  readonly name: string;
  readonly mode: string;
  readonly tab: object;
  readonly grant: () => void;
}

/** What the tabs of one browser share: IndexedDB and Web Locks. */
export class Profile {
  /** `full`: a transaction that adds anything is aborted. */
  storage: "works" | "missing" | "full" = "works";
  hasLocks = true;
  readonly #factory = new IDBFactory();
  /** Requests to open the database, and transactions. */
  #running = 0;
  #held: LockRequest[] = [];
  #pending: LockRequest[] = [];

  /** Runs `start` with the globals of a new tab. The returned function closes the tab, and aborts what it was writing. */
  openTab(start: () => void): () => void {
    const tab = { isClosed: false };
    const transactions = new Set<IDBTransaction>();

    vi.stubGlobal("indexedDB", this.storage === "missing" ? undefined : this.#factoryOf(tab, transactions));
    vi.stubGlobal("navigator", this.hasLocks ? { locks: this.#locksOf(tab) } : {});
    start();

    return () => {
      tab.isClosed = true;
      for (const transaction of transactions)
        if (Reflect.get(transaction, "_state") !== "finished") abort(transaction);
      this.#remove((request) => request.tab === tab);
    };
  }

  /** All that the database has, as text. */
  async dump(table: "actions" | "states"): Promise<string> {
    if ((await this.#factory.databases()).length === 0) return "[]";

    const database = await resultOf(this.#factory.open("simurgh"));
    const rows = await resultOf(database.transaction(table).objectStore(table).getAll());
    database.close();
    return JSON.stringify(rows);
  }

  /** As when the user clears the site's data. */
  clear(): void {
    this.#factory.deleteDatabase("simurgh");
  }

  /** IndexedDB needs turns of the event loop, in which no fake time may pass. */
  get isBusy(): boolean {
    return this.#running > 0;
  }

  get locks(): number {
    return this.#held.length;
  }

  #factoryOf(tab: { isClosed: boolean }, transactions: Set<IDBTransaction>) {
    const watch = (database: IDBDatabase) => {
      const begin = database.transaction.bind(database);

      database.transaction = (names, mode) => {
        if (tab.isClosed) throw new Error("the tab is closed");
        const transaction = begin(names, mode);
        transactions.add(transaction);
        this.#running++;
        for (const event of ["complete", "abort"])
          transaction.addEventListener(event, () => transactions.delete(transaction) && this.#running--);

        if (this.storage === "full")
          for (const name of names)
            transaction.objectStore(name).put = () => Object(queueMicrotask(() => abort(transaction)));
        return transaction;
      };
    };

    return {
      open: (name: string, version: number) => {
        const request = this.#factory.open(name, version);
        this.#running++;
        for (const event of ["success", "error"]) request.addEventListener(event, () => this.#running--);
        request.addEventListener("success", () => watch(request.result));
        return request;
      },
    };
  }

  #locksOf(tab: { isClosed: boolean }) {
    const request = async (
      name: string,
      { mode, signal }: { mode: string; signal: AbortSignal },
      hold: () => unknown,
    ) => {
      let own: LockRequest | undefined;
      await new Promise<void>((grant, reject) => {
        if (tab.isClosed) return;
        own = { name, mode, tab, grant };
        signal.addEventListener("abort", () => {
          if (!this.#pending.some((one) => one === own)) return;
          this.#remove((one) => one === own);
          reject(signal.reason);
        });
        this.#pending.push(own);
        this.#remove(() => false);
      });

      await hold();
      this.#remove((one) => one === own);
    };
    return { request, query: async () => ({ held: [...this.#held], pending: [...this.#pending] }) };
  }

  /** Then grants what can be granted. */
  #remove(matches: (request: LockRequest) => boolean): void {
    this.#held = this.#held.filter((request) => !matches(request));
    this.#pending = this.#pending.filter((request) => {
      if (matches(request)) return false;
      if (
        this.#held.some(
          ({ name, mode }) => name === request.name && [mode, request.mode].includes("exclusive"),
        )
      )
        return true;

      this.#held.push(request);
      request.grant();
      return false;
    });
  }
}

/** A transaction that has begun to commit can't be aborted. */
function abort(transaction: IDBTransaction): void {
  if (["active", "inactive"].includes(Reflect.get(transaction, "_state"))) transaction.abort();
}

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
