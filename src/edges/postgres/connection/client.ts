import type { Client, ClientConfig } from "pg";
import { loadPackage } from "../../../runtime/load-package.js";

/** How long a connection or a query may take, in milliseconds. */
const timeoutMs = 10_000;

/** Loads the package `pg`, and returns a function that connects. Rejects with `engine_not_installed`. */
export async function connector(
  url: string | undefined,
  nodeName: string,
  options: ClientConfig = {},
): Promise<() => Promise<Client>> {
  const { default: pg } = await loadPackage("pg", () => import("pg"));

  // Otherwise `pg` ignores the option `ssl`.
  const connectionString = options.ssl ? url?.replace(/(?<=[?&])ssl(mode)?=[^&]*/g, "") : url;
  const config: ClientConfig = {
    ...(connectionString === undefined ? {} : { connectionString }),
    application_name: `simurgh ${nodeName}`,
    keepAlive: true,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
    ...options,
  };

  return async () => {
    const client = new pg.Client(config);
    // The next query fails, too.
    client.on("error", () => {});
    // `pg` prefers the password of the URL, also if that has none.
    if (options.password) Object.assign(client, { password: options.password });

    // Otherwise the connection stays open, for example if the password is missing.
    await client.connect().catch((cause) => {
      close(client);
      throw cause;
    });
    return client;
  };
}

/** Closes a connection, also if a query is running. */
export function close(client: Client | undefined): void {
  client?.end().catch(() => {});
}

/** Row level security keeps a node from reading or deleting messages. */
export class RowsHiddenError extends Error {
  readonly code = "ROWS_HIDDEN";

  constructor() {
    super("row level security hides messages from this role, or keeps it from deleting them");
  }
}

/** What to do if row level security applies to a node. */
export const rowSecurityFix =
  "connect as the owner of the outbox without FORCE ROW LEVEL SECURITY, or as a role with BYPASSRLS";

const unknownAuthority = "pass the certificate of its authority: client: { ssl: { ca } }";

/** What to do about errors of PostgreSQL, by their code. */
const fixes: Readonly<Partial<Record<string, string>>> = {
  "3F000": "install the outbox: npx simurgh postgres | psql",
  "42P01": "install the outbox: npx simurgh postgres | psql",
  "42501": "connect as the owner of the outbox",
  ROWS_HIDDEN: rowSecurityFix,
  DEPTH_ZERO_SELF_SIGNED_CERT: unknownAuthority,
  SELF_SIGNED_CERT_IN_CHAIN: unknownAuthority,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownAuthority,
  ECONNREFUSED: "check that url is set, and that PostgreSQL runs there",
  ENOTFOUND: "check url; characters such as @ and / in its password must be URL-encoded",
  // A standby refuses transactions that can write.
  "0A000": "connect to the primary server",
};

/** The fields of a log line about an error. */
export function faultOf(cause: unknown): { readonly reason: string; readonly fix?: string } {
  const { code, message, errors } = Object(cause);
  // With several addresses, Node reports one error for each and no message.
  const reason = String(message || errors?.[0]?.message || cause);
  const fix = fixes[code];
  return fix === undefined ? { reason } : { reason, fix };
}
