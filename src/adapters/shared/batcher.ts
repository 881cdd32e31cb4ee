import { Fifo } from "../../shared/fifo.js";

/** A batch ends at this many requests, or with the request that reaches this size. */
const REQUESTS_MAX = 500;
const BYTES_MAX = 4_000_000;

interface Waiting<Request, Result> {
  readonly request: Request;
  readonly resolve: (result: Result) => void;
  readonly reject: (cause: unknown) => void;
}

let turnEnd: Promise<void> | undefined;

/** All batchers go on in the same callback, so that a client library sends their requests in one write. */
function endOfTurn(): Promise<void> {
  turnEnd ??= new Promise((resolve) => {
    setImmediate(() => {
      turnEnd = undefined;
      resolve();
    });
  });
  return turnEnd;
}

/**
 * Sends the requests of one turn together. While a batch is under way, the next one grows, so a busy store gets fewer and larger ones.
 *
 * In the row `many-rooms` of `npm run bench -- rooms`, it gives about 2.4 times the actions per CPU second on PostgreSQL.
 */
export class Batcher<Request, Result> {
  readonly #send: (requests: readonly Request[]) => Promise<readonly Result[]>;
  readonly #sizeOf: (request: Request) => number;
  readonly #waiting = new Fifo<Waiting<Request, Result>>();
  #isRunning = false;

  /** `send` resolves with a result for each request, in the same order. */
  constructor(
    send: (requests: readonly Request[]) => Promise<readonly Result[]>,
    sizeOf: (request: Request) => number = () => 0,
  ) {
    this.#send = send;
    this.#sizeOf = sizeOf;
  }

  add(request: Request): Promise<Result> {
    if (!this.#isRunning) void this.#run();
    return new Promise((resolve, reject) => this.#waiting.push({ request, resolve, reject }));
  }

  async #run(): Promise<void> {
    this.#isRunning = true;

    do {
      await endOfTurn();
      await this.#sendBatch(this.#takeBatch());
    } while (this.#waiting.length > 0);

    this.#isRunning = false;
  }

  #takeBatch(): Waiting<Request, Result>[] {
    const batch: Waiting<Request, Result>[] = [];
    let bytes = 0;

    while (batch.length < REQUESTS_MAX && bytes < BYTES_MAX) {
      const next = this.#waiting.shift();
      if (next === undefined) break;

      batch.push(next);
      bytes += this.#sizeOf(next.request);
    }
    return batch;
  }

  async #sendBatch(batch: readonly Waiting<Request, Result>[]): Promise<void> {
    try {
      const results = await this.#send(batch.map(({ request }) => request));
      for (const [index, result] of results.entries()) batch[index]?.resolve(result);
    } catch (cause) {
      for (const { reject } of batch) reject(cause);
      // Otherwise requests would pile up behind an unreachable store, long after their callers have given up.
      for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift())
        next.reject(cause);
    }
  }
}

/** A {@link Batcher} for each key that has requests. The batches of different keys do not wait for each other. */
export class BatchersByKey<Request, Result> {
  readonly #send: (key: string, requests: readonly Request[]) => Promise<readonly Result[]>;
  readonly #queues = new Map<string, { readonly batcher: Batcher<Request, Result>; waiting: number }>();

  constructor(send: (key: string, requests: readonly Request[]) => Promise<readonly Result[]>) {
    this.#send = send;
  }

  async add(key: string, request: Request): Promise<Result> {
    const queue = this.#queues.get(key) ?? {
      batcher: new Batcher((requests: readonly Request[]) => this.#send(key, requests)),
      waiting: 0,
    };
    this.#queues.set(key, queue);

    queue.waiting++;
    try {
      return await queue.batcher.add(request);
    } finally {
      queue.waiting--;
      if (queue.waiting === 0) this.#queues.delete(key);
    }
  }
}
