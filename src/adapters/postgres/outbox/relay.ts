import type { Client } from "pg";
import type {
  OpenedOutbox,
  OutboxHost,
  OutboxNode,
  OutboxRelay,
  OutboxStats,
} from "../../../endpoint/outbox-relay.js";
import { option, refuseExtra } from "../../../options/option-checks.js";
import { readOptions } from "../../../options/read-options.js";
import type { Clock } from "../../../shared/clock.js";
import { SimurghError } from "../../../shared/errors.js";
import { pause } from "../../../shared/pause.js";
import { resultWithin, settlesWithin } from "../../../shared/settles-within.js";
import type { ErrorClass } from "../../shared/error-class.js";
import { ServerConnection } from "../../shared/server-connection.js";
import { cannotOpen } from "../../shared/store-errors.js";
import type { PostgresClientOptions } from "../connection/access.js";
import { Dialer, loadPg } from "../connection/dialer.js";
import { errorClassOf, faultOf, unwrapped } from "../connection/postgres-errors.js";
import { defaultSchema, requireSchema } from "../install-sql.js";
import { Attendance, type Standing } from "./attendance.js";
import { databaseLink } from "./database-link.js";
import { OutboxRefusal, readClaim, readerIds, requireMember } from "./outbox-claim.js";
import { OutboxReader } from "./outbox-reader.js";
import { OutboxTables } from "./outbox-tables.js";
import { admissionMs, StrangerRefusal } from "./sole-readers.js";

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

/** How long a start waits for the database. After that, the node starts without it, unless it needs the link. */
const startMs = 5_000;

const NEEDS_DATABASE =
  "Its database links the instances, so each one needs it to start. To start without it and stay unlinked, pass pubsub: local()";

interface Link {
  readonly client: Client;
  /** Undefined until the relay has started. */
  work: Work | undefined;
  destroy(): void;
}

/** The parts of a relay that live as long as its connection. */
interface Work {
  readonly reader: OutboxReader;
  readonly attendance: Attendance | undefined;
  /** Monotonic. */
  nextLookMs: number;
}

/** An error of the history is no reason to connect again. */
function errorClassInRelay(cause: unknown): ErrorClass {
  return cause instanceof SimurghError ? "refused" : errorClassOf(cause);
}

/** Waits for a step of the start. Only a refusal ends the start: the relay meets any other failure again, and logs it. */
async function unlessUnavailable<Result>(
  clock: Clock,
  limitMs: number,
  step: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await resultWithin(clock, limitMs, step);
  } catch (cause) {
    const reason = unwrapped(cause);
    if (reason instanceof OutboxRefusal) throw reason;
    return undefined;
  }
}

/** Waits for a step of the start, which fails with it. */
async function requireAnswer<Result>(clock: Clock, limitMs: number, step: Promise<Result>): Promise<Result> {
  try {
    return await resultWithin(clock, limitMs, step);
  } catch (cause) {
    const reason = unwrapped(cause);
    if (reason instanceof OutboxRefusal) throw reason;

    const fault = Object.values(faultOf(cause)).join("; ");
    throw cannotOpen("outbox", cause, () => `${fault}. ${NEEDS_DATABASE}`);
  }
}

/** Keeps a connection to PostgreSQL, and decides when to look for messages. A batch is a transaction, so a pool would not serve. */
class PostgresRelay implements OutboxRelay {
  readonly #options: typeof defaults;
  #connection: ServerConnection<Link> | undefined;
  /** Undefined while there is no connection. */
  #link: Link | undefined;
  readonly #standing: Standing = {
    isServing: false,
    isRefused: false,
    renewedAtMs: 0,
    hasBeenMember: false,
    hasJoined: false,
    hasStrangers: false,
  };
  readonly #stopped = new AbortController();
  /** Waits for the end of the relay, for a limited time, and closes its connection. */
  #end: () => Promise<void> = async () => {};
  /** The failure that was logged, until messages are relayed again. */
  #loggedFault: string | undefined;

  constructor(options: PostgresOptions) {
    this.#options = readOptions({ group: "postgres()", defaults }, options);
    requireSchema(this.#options.schema);
  }

  get isRefused(): boolean {
    return this.#standing.isRefused;
  }

  get stats(): OutboxStats | undefined {
    return this.#link?.work?.reader.stats;
  }

  async open(node: OutboxNode): Promise<OpenedOutbox> {
    await loadPg();
    const { schema } = this.#options;

    // The relay keeps this connection, so that the engine and the history can't take the last one that its role may have.
    const connection = this.#connectionFor(node);
    const close = (): void => {
      connection.close();
      this.#connection = undefined;
    };

    const inspection = connection.use(async ({ client }) => {
      requireMember(await readClaim(client, schema), readerIds(node), schema);
      return databaseLink(client, this.#options, node.claimIds);
    });

    const wait = node.needsLink ? requireAnswer : unlessUnavailable;

    try {
      return { link: await wait(node.clock, startMs, inspection), close };
    } catch (cause) {
      close();
      throw cause;
    }
  }

  async start(host: OutboxHost): Promise<void> {
    await loadPg();
    const connection = this.#connectionFor(host);
    this.#standing.renewedAtMs = host.clock.monotonic();
    let ended = Promise.resolve();

    this.#end = async () => {
      // The database may not answer. Another node then retries the batch.
      await settlesWithin(host.clock, stopMs, ended);
      connection.close();
    };

    // The wait for other readers is no sign of a slow database.
    const limitMs = startMs + (this.#link === undefined ? 0 : admissionMs.max);

    // The other readers must know of this one before it has clients.
    const checkedIn = host.cluster && this.#use(host, connection, async (work) => work.attendance?.checkIn());
    try {
      if (checkedIn !== undefined) await unlessUnavailable(host.clock, limitMs, checkedIn);
    } catch (cause) {
      // A fleet may link this node only after its start. Until then, it reads nothing.
      if (!(host.cluster?.linksLate && cause instanceof StrangerRefusal)) throw cause;
    }

    this.#standing.isServing = !this.isRefused;
    // A slow check-in still has the connection.
    ended = Promise.allSettled([checkedIn]).then(() => this.#run(host, connection));
  }

  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#end();
  }

  #connectionFor({ nodeName, clock }: Pick<OutboxHost, "nodeName" | "clock">): ServerConnection<Link> {
    const dialer = new Dialer(this.#options, nodeName);
    const connect = async (_request: unknown, dropped: AbortSignal): Promise<Link> => {
      const destroy = (): void => {
        if (this.#link === link) this.#link = undefined;
      };
      const link: Link = { client: await dialer.dialFirst(dropped, clock), work: undefined, destroy };
      this.#link = link;
      return link;
    };

    this.#connection ??= new ServerConnection({ connect, errorClassOf: errorClassInRelay }, clock);
    return this.#connection;
  }

  async #run(host: OutboxHost, connection: ServerConnection<Link>): Promise<void> {
    const { signal } = this.#stopped;

    while (!signal.aborted) {
      const pauseMs = await this.#use(host, connection, (work) => this.#poll(host, work)).catch(
        (cause: unknown) => {
          if (!signal.aborted) this.#logFault(host, cause);
          return retryMs;
        },
      );

      if (pauseMs > 0) await pause(host.clock, pauseMs, signal);
    }

    await this.#link?.work?.attendance?.leave().catch((cause: unknown) => {
      host.logger.info("the other readers of the outbox will remove this one", faultOf(cause));
    });
  }

  #use<Result>(
    host: OutboxHost,
    connection: ServerConnection<Link>,
    step: (work: Work) => Promise<Result>,
  ): Promise<Result> {
    return connection.use(async (link) => {
      try {
        link.work ??= this.#createWork(host, link.client);
        return await step(link.work);
      } catch (cause) {
        if (cause instanceof OutboxRefusal) this.#refuse(host);
        // PostgreSQL itself ends the transaction of a connection that is dropped.
        if (errorClassInRelay(cause) !== "unreachable") await link.client.query("rollback");
        throw cause;
      }
    });
  }

  #refuse({ cluster }: OutboxHost): void {
    if (!this.#standing.isRefused) cluster?.onRefused();
    this.#standing.isRefused = true;
  }

  #createWork(host: OutboxHost, client: Client): Work {
    const { schema } = this.#options;
    const attendance = host.cluster && new Attendance(client, host, host.cluster, this.#standing, schema);
    const tables = new OutboxTables(client, schema);
    return { reader: new OutboxReader(host, tables, attendance), attendance, nextLookMs: 0 };
  }

  /** Resolves with the pause before the next call. */
  async #poll(host: OutboxHost, work: Work): Promise<number> {
    const { clock } = host;
    await work.attendance?.checkIn();
    this.#standing.isServing = true;
    if (await work.attendance?.sendCopies()) return 0;

    let pauseMs = work.nextLookMs - clock.monotonic();
    // A timer can fire a little early.
    if (pauseMs < 2) {
      pauseMs = await this.#look(host, work.reader);
      work.nextLookMs = clock.monotonic() + pauseMs;
    }

    // Also a node that stands by gets copies from the readers that don't reach it.
    return Math.min(
      pauseMs,
      work.attendance?.dueInMs ?? pauseMs,
      this.#standing.hasStrangers ? this.#options.pollMs : pauseMs,
    );
  }

  /** The first node by name relays. The others stand by, in case that it cannot. Resolves with the pause before the next look. */
  async #look(host: OutboxHost, reader: OutboxReader): Promise<number> {
    if (host.cluster?.isFenced()) return standbyMs;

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
export function postgres(options?: PostgresOptions): OutboxRelay;
export function postgres(options: PostgresOptions = {}, extra?: unknown): OutboxRelay {
  refuseExtra("postgres", extra);

  return new PostgresRelay(options);
}
