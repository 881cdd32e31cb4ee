import { plainReasonOf } from "../../../shared/connect-error.js";
import { SimurghError } from "../../../shared/errors.js";
import type { ErrorClass } from "../../shared/error-class.js";

/** Codes of PostgreSQL's errors. */
export const sqlStates = {
  /** A serialization failure, a deadlock, and the end of `lock_timeout`. */
  collision: ["40001", "40P01", "55P03"],
  /** A prepared statement is missing, or exists already. */
  otherSession: ["26000", "42P05"],
  /** A schema, a table or a function. */
  missing: ["3F000", "42P01", "42883"],
  /** A standby cannot read an unlogged table, or begin a transaction that may write. */
  standby: "0A000",
  readOnly: "25006",
  /** A transaction that has begun cannot change its isolation level. */
  otherIsolation: "25001",
  notPermitted: "42501",
  /** The role, its password, the database, and the permission to connect. */
  wrongLogin: ["28000", "28P01", "3D000", "42501"],
} as const;

/** Failures of a login that have no code of their own: those of `pg`, and of PgBouncer. */
const isWrongLogin = /^SASL|authentication failed|no such (user|database)|does not support SSL/;

export function hasCode(codes: readonly string[], error: unknown): boolean {
  return codes.includes(Object(error).code);
}

/** Whether the URL, the login or a permission must change. */
export function isWrongSetUp(error: unknown): boolean {
  const { code, syscall, message = "" } = Object(error);
  if (hasCode(sqlStates.wrongLogin, error) || isWrongLogin.test(message)) return true;

  // The URL is malformed, or names a file that cannot be read.
  return code === "ERR_INVALID_URL" || syscall === "open";
}

/** What an error of a login or a statement means. */
export function errorClassOf(error: unknown): ErrorClass {
  const { code, severity } = Object(error);

  if (hasCode([...sqlStates.collision, ...sqlStates.otherSession], error) || error instanceof PoolBusyError)
    return "again";
  if (isWrongSetUp(error) || error instanceof RowsHiddenError) return "refused";

  // Tables are missing while they are restored. The next link waits until they are complete.
  if (hasCode([...sqlStates.missing, sqlStates.standby], error)) return "unreachable";

  // Only the server gives a severity, which may be translated. The classes 08 and 57P are about the connection, and about a shutdown.
  const endsSession = severity === "FATAL" || severity === "PANIC" || /^(08|57P|53300)/.test(code);
  return severity === undefined || endsSession ? "unreachable" : "refused";
}

/** A query has waited too long behind others. */
export class PoolBusyError extends Error {
  constructor() {
    super("all connections to PostgreSQL are busy");
  }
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

const unknownAuthority =
  "specify its CA certificate in the URL, as ?sslmode=verify-full&sslrootcert=FILE, or pass client: { ssl: { ca } }. " +
  "To accept any certificate, change the URL's sslmode to no-verify: PGSSLMODE has no effect if the URL has an sslmode";

/** How PostgreSQL and PgBouncer refuse a connection without TLS. */
const mayNeedTls = /no encryption|SSL off|SSL required/;
const useTls = "if the server requires TLS, add ?sslmode=verify-full to the URL";

/** What to do about errors of PostgreSQL, by their code. */
const fixes: Readonly<Partial<Record<string, string>>> = {
  "3F000": "install the outbox: npx simurgh postgres | psql",
  "42P01": "install the outbox: npx simurgh postgres | psql",
  [sqlStates.notPermitted]: "connect as the owner of the outbox",
  [sqlStates.standby]: "connect to the primary server",
  ROWS_HIDDEN: rowSecurityFix,
  DEPTH_ZERO_SELF_SIGNED_CERT: unknownAuthority,
  SELF_SIGNED_CERT_IN_CHAIN: unknownAuthority,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownAuthority,
  ECONNREFUSED: "check that url is set and that PostgreSQL is running there",
  ENOTFOUND: "check url; characters such as @ and / in its password must be URL-encoded",
  ERR_INVALID_URL: "characters such as # and / in the password must be URL-encoded",
};

/** The error of `pg`, if a connection has wrapped it. */
export function unwrapped(error: unknown): unknown {
  return error instanceof SimurghError && error.cause !== undefined ? error.cause : error;
}

/** The fields of a log line about an error. */
export function faultOf(error: unknown): { readonly reason: string; readonly fix?: string } {
  const reason = plainReasonOf(error);
  const fix = mayNeedTls.test(reason) ? useTls : fixes[Object(unwrapped(error)).code];
  return fix === undefined ? { reason } : { reason, fix };
}

export function installCommand(schema: string): string {
  return `npx simurgh postgres --schema ${schema} | psql`;
}

/** The reason of an error of the store or the engine, and what to change. */
export function explain(error: unknown, schema: string): string {
  const { reason, fix } = faultOf(error);
  const cause = unwrapped(error);

  if (hasCode(sqlStates.missing, cause)) return `${reason}; install the tables: ${installCommand(schema)}`;
  if (hasCode([sqlStates.notPermitted], cause))
    return `${reason}; run "${installCommand(schema)}", and connect as the owner of the tables, or as a role with the grants in the manual`;
  return fix === undefined ? reason : `${reason}; ${fix}`;
}
