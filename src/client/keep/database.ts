import { Listeners } from "../listeners.js";
import type { KeptAction, KeptState } from "./records.js";

const NAME = "simurgh";
const FORMAT = 1;

/** Another tab can hold a transaction open while it's frozen. The timeout has several steps, so that a busy page gets its turns too. */
const timeoutStepMs = 500;
const timeoutSteps = 10;

// The parts of IndexedDB that are used. The package compiles without the types of browsers.

interface Request<Result> {
  readonly result: Result;
  readonly error: unknown;
  onsuccess: (() => void) | null;
  onerror: (() => void) | null;
}

export interface Table<Row> {
  get(key: string): Request<Row | undefined>;
  getAll(key?: string): Request<Row[]>;
  getAllKeys(): Request<string[]>;
  put(row: Row): unknown;
  delete(key: string): unknown;
  index(name: string): Pick<Table<Row>, "getAll" | "getAllKeys">;
  createIndex(name: string, keyPath: string): unknown;
}

interface Transaction {
  readonly error: unknown;
  oncomplete: (() => void) | null;
  onabort: (() => void) | null;
  objectStore<Row>(name: string): Table<Row>;
}

interface OpenDatabase {
  onversionchange: (() => void) | null;
  onclose: (() => void) | null;
  createObjectStore(name: string, options: { keyPath: string }): Table<never>;
  transaction(names: string[], mode: "readwrite"): Transaction;
  close(): void;
}

interface Page {
  readonly indexedDB?: {
    open(name: string, version: number): Request<OpenDatabase> & { onupgradeneeded: (() => void) | null };
  };
}

export interface Tables {
  /** By id, with the index `scope`. */
  readonly actions: Table<KeptAction>;
  /** By scope, with the index `atMs`. */
  readonly states: Table<KeptState>;
}

export function resultOf<Result>(request: Request<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/** A page's connection to IndexedDB. It opens when it's needed. */
export class Database {
  /** Called when the database may have lost its data. */
  readonly lossListeners = new Listeners();
  /** How often that has happened. */
  losses = 0;
  readonly #factory: Page["indexedDB"] | Error;
  #opening: Promise<OpenDatabase> | undefined;

  constructor() {
    const page: Page = globalThis as object; // Node and React Native lack the global.

    try {
      this.#factory = page.indexedDB;
    } catch (cause) {
      // Firefox throws here if the user blocks storage.
      this.#factory = new Error(String(cause));
    }
  }

  /**
   * Runs `work` in one transaction, after those of earlier calls. `work` MUST await nothing but its requests. Rejects if the transaction
   * fails or takes too long.
   */
  transact<Result>(work: (tables: Tables) => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      let steps = 0;
      const timer = setInterval(() => {
        if (++steps < timeoutSteps) return;
        clearInterval(timer);
        reject(new Error("IndexedDB doesn't answer"));
      }, timeoutStepMs);

      this.#run(work)
        .then(resolve, reject)
        .finally(() => clearInterval(timer));
    });
  }

  async #run<Result>(work: (tables: Tables) => Promise<Result>): Promise<Result> {
    this.#opening ??= this.#open();

    let transaction: Transaction;
    try {
      transaction = (await this.#opening).transaction(["actions", "states"], "readwrite");
    } catch (cause) {
      this.#opening = undefined;
      throw cause;
    }

    const completed = new Promise<void>((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error ?? new Error("IndexedDB has aborted a write"));
    });
    const working = work({
      actions: transaction.objectStore("actions"),
      states: transaction.objectStore("states"),
    });

    // If the transaction is aborted, its error names the cause, and that of a request doesn't.
    await Promise.allSettled([working, completed]);
    await completed;
    return working;
  }

  async #open(): Promise<OpenDatabase> {
    const factory = this.#factory ?? new Error("this runtime has no IndexedDB");
    if (factory instanceof Error) throw factory;

    const request = factory.open(NAME, FORMAT);
    request.onupgradeneeded = () => {
      request.result.createObjectStore("actions", { keyPath: "id" }).createIndex("scope", "scope");
      request.result.createObjectStore("states", { keyPath: "scope" }).createIndex("atMs", "atMs");
    };

    const database = await resultOf(request);
    // A later release upgrades the database, or the user clears the site's data.
    database.onversionchange = database.onclose = () => {
      database.close();
      this.#opening = undefined;
      this.losses++;
      this.lossListeners.call();
    };
    return database;
  }
}
