import type { Client } from "pg";
import { Fifo } from "../../../core/shared/fifo.js";
import { close } from "./client.js";

/** Enough for a batch of writes, a batch of reads, and a slow statement beside them. */
const CONNECTIONS_MAX = 3;

/** An application can change how `pg` parses values, so all of them stay text. */
const asText = { getTypeParser: () => (text: string) => text };

interface Turn {
  readonly begin: () => void;
  readonly fail: (cause: unknown) => void;
}

/**
 * A few connections, which are opened when statements need them. Each statement is a transaction of its own and leaves no state in the
 * session, so PgBouncer can be in between.
 */
export class Pool {
  readonly #connect: () => Promise<Client>;
  readonly #all = new Set<Client>();
  readonly #idle = new Set<Client>();
  readonly #waiting = new Fifo<Turn>();
  #running = 0;
  #isClosed = false;

  constructor(connect: () => Promise<Client>) {
    this.#connect = connect;
  }

  async query<Row extends object>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
    await this.#takeTurn();

    try {
      return await this.#run<Row>(text, values);
    } catch (cause) {
      // Otherwise statements would pile up behind a server that is away.
      for (let turn = this.#waiting.shift(); turn !== undefined; turn = this.#waiting.shift())
        turn.fail(cause);
      throw cause;
    } finally {
      this.#passTurn();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#all) this.#discard(client);
  }

  async #takeTurn(): Promise<void> {
    if (this.#running < CONNECTIONS_MAX) this.#running++;
    else await new Promise<void>((begin, fail) => this.#waiting.push({ begin, fail }));
  }

  #passTurn(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#running--;
    else next.begin();
  }

  async #run<Row extends object>(text: string, values: readonly unknown[]): Promise<Row[]> {
    const [idle] = this.#idle;
    const client = idle ?? (await this.#open());
    this.#idle.delete(client);

    try {
      const { rows } = await client.query({ text, values: [...values], types: asText });
      if (this.#all.has(client)) this.#idle.add(client);
      return rows;
    } catch (cause) {
      // After a failover, the idle connections lead to the same wrong server.
      for (const suspect of [client, ...this.#idle]) this.#discard(suspect);
      throw cause;
    }
  }

  async #open(): Promise<Client> {
    const client = this.#isClosed ? undefined : await this.#connect();
    if (client === undefined || this.#isClosed) {
      close(client);
      throw new Error("the store is closed");
    }

    this.#all.add(client);
    client.on("error", () => this.#discard(client));
    return client;
  }

  #discard(client: Client): void {
    this.#idle.delete(client);
    if (this.#all.delete(client)) close(client);
  }
}
