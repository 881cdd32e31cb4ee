import type { Client, ClientConfig } from "pg";
import { SimurghError } from "../../../shared/errors.js";
import { loadPackage } from "../../../shared/load-package.js";
import { withoutQuotes } from "../../shared/address-list.js";
import type { PostgresAccess, PostgresClientOptions } from "./access.js";
import { reportFinding } from "./findings.js";
import { hasCode, sqlStates } from "./postgres-errors.js";

/** How long an attempt to connect, or a statement, may take. */
export const POSTGRES_TIMEOUT_MS = 10_000;

/**
 * The server must stop waiting for a lock before the node gives up the statement. Otherwise the session would go on waiting while the
 * node opens another one.
 */
export const lockTimeout = "lock_timeout = '2s'";

/** The first statement of a query. It is `set local`, because PgBouncer would pass a setting of the session on to other clients. */
export const limitLockWait = `set local ${lockTimeout}`;

/** Rejects with `engine_not_installed`. */
export async function loadPg(): Promise<typeof import("pg").default> {
  return (await loadPackage("pg", () => import("pg"))).default;
}

/**
 * A class of clients for one database. Each is closed when `dropped` is aborted, also while it connects. Rejects with
 * `engine_not_installed`, or with `engine_refused` for an invalid URL.
 */
export async function clientClass(
  access: PostgresAccess,
  nodeName: string,
  dropped: AbortSignal,
): Promise<new () => Client> {
  const pg = await loadPg();
  dropped.throwIfAborted();

  const { url, client: options = {} } = access;
  const connectionString = connectionStringOf(url, options);
  const config: ClientConfig = {
    ...(connectionString === undefined ? {} : { connectionString }),
    application_name: `simurgh ${nodeName}`,
    keepAlive: true,
    connectionTimeoutMillis: POSTGRES_TIMEOUT_MS,
    query_timeout: POSTGRES_TIMEOUT_MS,
    ...options,
  };

  /** The value is true once the client has connected. */
  const clients = new Map<Client, boolean>();
  dropped.addEventListener("abort", () => {
    for (const [client, isConnected] of clients) close(client, isConnected);
  });

  return class extends pg.Client {
    constructor() {
      super(config);
      // `pg` prefers the password of the URL, also if that has none.
      if (options.password) Object.assign(this, { password: options.password });

      clients.set(this, false);
      this.on("connect", () => clients.set(this, true));
      this.on("end", () => clients.delete(this));
      this.connection.once("errorMessage", (error: unknown) => {
        if (hasCode([sqlStates.tooManyConnections], error)) reportFinding(access, "full");
      });
      // The next query fails, too.
      this.on("error", () => {});
    }
  };
}

function connectionStringOf(given: string | undefined, { ssl }: PostgresClientOptions): string | undefined {
  const url = withoutQuotes(given ?? "");
  if (url === "") return undefined;

  // `pg` would take any other text for the name of a database on the host "base".
  if (!/^([a-z][a-z0-9+.-]*:|\/)/i.test(url)) {
    const expected = "postgresql://user:password@host:5432/database";
    throw new SimurghError("engine_refused", `the address of the database is no URL; expected ${expected}`);
  }

  // Otherwise `pg` ignores the option `ssl`.
  return ssl ? url.replace(/(?<=[?&])ssl(mode)?=[^&]*/g, "") : url;
}

/** Says goodbye, but does not wait for a server that may be silent. Whoever waits for this client gets an error. */
function close(client: Client, isConnected: boolean): void {
  // After `end`, `pg` would never settle a `connect` that is under way.
  if (isConnected) client.end().catch(() => {});
  client.connection.stream.destroy();
}
