import type { Client } from "pg";
import type { OutboxHost, OutboxRelay, OutboxStats } from "../../../contracts/outbox-relay.js";
import { option } from "../../../runtime/options/option-checks.js";
import { readOptions } from "../../../runtime/options/read-options.js";
import { settlesWithin } from "../../../runtime/settles-within.js";
import { close, connector, faultOf } from "../connection/client.js";
import { defaultSchema, requireSchema } from "../install-sql.js";
import { OutboxReader } from "./outbox-reader.js";
import { OutboxTables } from "./outbox-tables.js";

/** Options of a `Client` of the package `pg`. */
export interface PostgresClientOptions {
  readonly user?: string;
  /** A function is called for each connection, so that tokens with a short life can be used. */
  readonly password?: string | (() => string | Promise<string>);
  /** TLS: true, or options of `tls.connect`. */
  readonly ssl?: boolean | object;
  readonly [option: string]: unknown;
}

const defaults = {
  /** `postgresql://user:password@host:5432/database`. Default: the variables `PGHOST`, `PGUSER` and so on, as for `psql`. */
  url: option<string>(),
  /** The schema that `simurgh postgres` has created. Default: `simurgh`. */
  schema: defaultSchema,
  /** How often one node of the cluster looks for messages, in milliseconds. Default: 20. */
  pollMs: 20,
  /** Other options of the client of the package `pg`, such as `ssl`, or `password` as a function. */
  client: option<PostgresClientOptions>(),
};

/** Options of {@link postgres}. */
export type PostgresOptions = Partial<Readonly<typeof defaults>>;

/** How often the second node looks for messages. The third one takes twice as long, and so on up to the maximum. */
const standbyMs = 1_000;
const standbyMsMax = 5_000;

/** How long a node that stops waits for its batch. */
const stopMs = 3_000;

const retryMs = 500;

/** Keeps a connection to PostgreSQL, and decides when to look for messages. */
class PostgresRelay implements OutboxRelay {
  readonly #options: typeof defaults;
  #client: Client | undefined;
  #reader: OutboxReader | undefined;
  #isStopped = false;
  #endPause = (): void => {};
  /** Waits for the end of the relay, for a limited time. */
  #untilEnded: () => Promise<unknown> = async () => {};
  /** The failure that was logged, until messages are relayed again. */
  #loggedFault: string | undefined;

  constructor(options: PostgresOptions) {
    this.#options = readOptions({ group: "postgres()", defaults }, options);
    requireSchema(this.#options.schema);
  }

  get stats(): OutboxStats | undefined {
    return this.#reader?.stats;
  }

  async start(host: OutboxHost): Promise<void> {
    const { url, client } = this.#options;
    const connect = await connector(url, host.nodeName, client);

    const ended = this.#run(host, connect);
    this.#untilEnded = () => settlesWithin(host.clock, stopMs, ended);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#endPause();

    // The database may not answer. Another node then repeats the batch.
    await this.#untilEnded();
    close(this.#client);
  }

  async #run(host: OutboxHost, connect: () => Promise<Client>): Promise<void> {
    while (!this.#isStopped) {
      try {
        this.#client = await connect();
        this.#reader = new OutboxReader(host, new OutboxTables(this.#client, this.#options.schema));
        while (!this.#isStopped) await this.#poll(host, this.#reader);
      } catch (cause) {
        this.#logFault(host, cause);
      }

      // PostgreSQL then ends an open transaction.
      close(this.#client);
      this.#client = undefined;
      this.#reader = undefined;
      await this.#pause(host, retryMs);
    }
  }

  /** The first node by name relays. The others stand by, in case that it cannot. */
  async #poll(host: OutboxHost, reader: OutboxReader): Promise<void> {
    const rank = host.nodes().filter((name) => name < host.nodeName).length;
    const outcome = rank === 0 ? await reader.relayNext() : await reader.relayOverdue();

    if (this.#loggedFault !== undefined && outcome !== "left to others") {
      this.#loggedFault = undefined;
      host.logger.info("outbox relayed again");
    }

    if (outcome === "relayed") return;
    await this.#pause(host, rank === 0 ? this.#options.pollMs : Math.min(standbyMs * rank, standbyMsMax));
  }

  #logFault({ logger }: OutboxHost, cause: unknown): void {
    const fault = faultOf(cause);
    if (fault.reason === this.#loggedFault) return;

    this.#loggedFault = fault.reason;
    logger.error("outbox not relayed", fault);
  }

  async #pause({ clock }: OutboxHost, ms: number): Promise<void> {
    if (this.#isStopped) return;

    await new Promise<void>((resolve) => {
      const cancel = clock.after(ms, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }
}

/**
 * Relays broadcasts that transactions have written to PostgreSQL. Needs the package `pg`, and the outbox that
 * `simurgh postgres` installs. Throws `endpoint_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { postgres } from "simurgh/postgres";
 *
 * const outbox = postgres({ url: process.env.DATABASE_URL });
 * createEndpoint({ sockets: { "/socket": app }, outbox });
 * ```
 */
export function postgres(options: PostgresOptions = {}): OutboxRelay {
  return new PostgresRelay(options);
}
