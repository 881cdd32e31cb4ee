import type { Client } from "pg";
import type { OutboxHost, OutboxRelay, OutboxStats } from "../../../endpoint/outbox-relay.js";
import { option } from "../../../options/option-checks.js";
import { readOptions } from "../../../options/read-options.js";
import { SimurghError } from "../../../shared/errors.js";
import { pause } from "../../../shared/pause.js";
import { settlesWithin } from "../../../shared/settles-within.js";
import type { ErrorClass } from "../../shared/error-class.js";
import { ServerConnection } from "../../shared/server-connection.js";
import type { PostgresClientOptions } from "../connection/access.js";
import { Dialer, loadPg } from "../connection/dialer.js";
import { errorClassOf, faultOf } from "../connection/postgres-errors.js";
import { defaultSchema, requireSchema } from "../install-sql.js";
import { OutboxReader } from "./outbox-reader.js";
import { OutboxTables } from "./outbox-tables.js";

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

interface Link {
  readonly client: Client;
  readonly reader: OutboxReader;
  destroy(): void;
}

/** An error of the history is no reason to connect again. */
function errorClassInRelay(cause: unknown): ErrorClass {
  return cause instanceof SimurghError ? "refused" : errorClassOf(cause);
}

/** Keeps a connection to PostgreSQL, and decides when to look for messages. A batch is a transaction, so a pool would not serve. */
class PostgresRelay implements OutboxRelay {
  readonly #options: typeof defaults;
  /** Undefined while there is no connection. */
  #reader: OutboxReader | undefined;
  readonly #stopped = new AbortController();
  /** Waits for the end of the relay, for a limited time, and closes its connection. */
  #end: () => Promise<void> = async () => {};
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
    await loadPg();

    const dialer = new Dialer(this.#options, host.nodeName);
    const connection = new ServerConnection<Link>(
      {
        connect: (_request, dropped) => this.#connect(host, dialer, dropped),
        errorClassOf: errorClassInRelay,
      },
      host.clock,
    );
    const ended = this.#run(host, connection);

    this.#end = async () => {
      // The database may not answer. Another node then retries the batch.
      await settlesWithin(host.clock, stopMs, ended);
      connection.close();
    };
  }

  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#end();
  }

  async #connect(host: OutboxHost, dialer: Dialer, dropped: AbortSignal): Promise<Link> {
    const client = await dialer.dialFirst(dropped, host.clock);
    const reader = new OutboxReader(host, new OutboxTables(client, this.#options.schema));
    this.#reader = reader;
    return {
      client,
      reader,
      destroy: () => {
        if (this.#reader === reader) this.#reader = undefined;
      },
    };
  }

  async #run(host: OutboxHost, connection: ServerConnection<Link>): Promise<void> {
    const { signal } = this.#stopped;

    while (!signal.aborted) {
      const pauseMs = await connection
        .use((link) => this.#pollOrRollBack(host, link))
        .catch((cause: unknown) => {
          if (!signal.aborted) this.#logFault(host, cause);
          return retryMs;
        });

      if (pauseMs > 0) await pause(host.clock, pauseMs, signal);
    }
  }

  async #pollOrRollBack(host: OutboxHost, { client, reader }: Link): Promise<number> {
    try {
      return await this.#poll(host, reader);
    } catch (cause) {
      // PostgreSQL itself ends the transaction of a connection that is dropped.
      if (errorClassInRelay(cause) !== "unreachable") await client.query("rollback");
      throw cause;
    }
  }

  /** The first node by name relays. The others stand by, in case that it cannot. Resolves with the pause before the next look. */
  async #poll(host: OutboxHost, reader: OutboxReader): Promise<number> {
    const rank = host.nodes().filter((name) => name < host.nodeName).length;
    const outcome = rank === 0 ? await reader.relayNext() : await reader.relayOverdue();

    if (this.#loggedFault !== undefined && outcome !== "left to others") {
      this.#loggedFault = undefined;
      host.logger.info("outbox relayed again");
    }

    if (outcome === "relayed") return 0;
    return rank === 0 ? this.#options.pollMs : Math.min(standbyMs * rank, standbyMsMax);
  }

  #logFault({ logger }: OutboxHost, cause: unknown): void {
    const fault = faultOf(cause);
    if (fault.reason === this.#loggedFault) return;

    this.#loggedFault = fault.reason;
    logger.error("outbox not relayed", fault);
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
