import type { Client } from "pg";
import type { Clock } from "../../../shared/clock.js";
import { SimurghError } from "../../../shared/errors.js";
import { loadPackage } from "../../../shared/load-package.js";
import { withoutQuotes } from "../../shared/address-list.js";
import type { PostgresAccess, PostgresClientOptions } from "./access.js";
import { reportFinding } from "./findings.js";
import { OwnSessions } from "./own-sessions.js";
import { isWrongSetUp } from "./postgres-errors.js";
import { pidOf, sessionOf } from "./session.js";

/** How long an attempt to connect, or a statement, may take. */
export const POSTGRES_TIMEOUT_MS = 10_000;

/** A full pooler in session mode refuses nothing: it accepts the login, and lets the first query wait. */
const QUEUED_MS = 1_000;

/** The clients whose login has succeeded. */
const connected = new WeakSet<Client>();

/** Rejects with `engine_not_installed`. */
export async function loadPg(): Promise<typeof import("pg").default> {
  return (await loadPackage("pg", () => import("pg"))).default;
}

/**
 * Opens the connections of one part of a node: its engine, its rooms, its history or its outbox. Each is closed when `dropped` is
 * aborted, also while it connects. The methods reject with `engine_not_installed`, with `engine_refused` for an invalid URL, and with the
 * errors of `pg`.
 */
export class Dialer {
  readonly access: PostgresAccess;
  readonly #name: string;
  readonly #sessions = new OwnSessions();

  constructor(access: PostgresAccess, name: string) {
    this.access = access;
    this.#name = name;
  }

  /** For a part that has no working connection. The pools of this process make room for it, if it is refused or has to wait. */
  async dialFirst(dropped: AbortSignal, clock: Clock): Promise<Client> {
    const client = await this.#create(dropped);
    const reportFull = (): void => reportFinding(this.access, "full");
    const cancel = clock.after(QUEUED_MS, reportFull);

    try {
      await client.connect();
      await this.#sessions.requireFewStuck(sessionOf(client));
      return client;
    } catch (cause) {
      hangUp(client);
      if (!dropped.aborted && !isWrongSetUp(cause)) reportFull();
      throw cause;
    } finally {
      cancel();
    }
  }

  /** For a part that has a connection already. */
  async dial(dropped: AbortSignal): Promise<Client> {
    const client = await this.#create(dropped);

    try {
      await client.connect();
      return client;
    } catch (cause) {
      hangUp(client);
      throw cause;
    }
  }

  async #create(dropped: AbortSignal): Promise<Client> {
    const pg = await loadPg();
    dropped.throwIfAborted();

    const { url, client: options = {} } = this.access;
    const connectionString = connectionStringOf(url, options);
    const client = new pg.Client({
      ...(connectionString === undefined ? {} : { connectionString }),
      application_name: `simurgh ${this.#name}`,
      keepAlive: true,
      connectionTimeoutMillis: POSTGRES_TIMEOUT_MS,
      query_timeout: POSTGRES_TIMEOUT_MS,
      ...options,
      // A connection runs one query at a time, and in this mode `pg` would refuse `queryBare`.
      pipeline: false,
    });

    // `pg` prefers the values of the URL: its name, and its password also if it has none.
    const parameters = Reflect.get(client, "connectionParameters");
    parameters.application_name = this.#sessions.nameFor(String(parameters.application_name));
    if (options.password) Object.assign(client, { password: options.password });

    // `pg` replaces an option that is false or 0 with its value in `pg.defaults`.
    Object.assign(client, { binary: false });
    if (options.query_timeout === 0) parameters.query_timeout = 0;

    const onDropped = (): void => hangUp(client);
    dropped.addEventListener("abort", onDropped);
    client.on("connect", () => connected.add(client));
    client.on("end", () => {
      dropped.removeEventListener("abort", onDropped);
      if (connected.has(client)) this.#sessions.noteClosed(pidOf(client));
    });
    // The next query fails, too.
    client.on("error", () => {});
    return client;
  }
}

/** Says goodbye, but does not wait for a server that may be silent. Whoever waits for this client gets an error. */
export function hangUp(client: Client): void {
  // After `end`, `pg` would never settle a `connect` that is under way.
  if (connected.has(client)) client.end().catch(() => {});
  client.connection.stream.destroy();
}

function connectionStringOf(given: string | undefined, { ssl }: PostgresClientOptions): string | undefined {
  const url = withoutQuotes(given ?? "");
  if (url === "") return undefined;

  // `pg` would take any other text for the name of a database on the host "base".
  if (!/^([a-z][a-z0-9+.-]*:|\/)/i.test(url)) {
    const expected = "postgresql://user:password@host:5432/database";
    throw new SimurghError("engine_refused", `the database address is not a URL; expected ${expected}`);
  }

  // Otherwise `pg` ignores the option `ssl`.
  return ssl ? url.replace(/(?<=[?&])ssl(mode)?=[^&]*/g, "") : url;
}
