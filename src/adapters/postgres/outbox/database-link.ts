import type { Client } from "pg";
import type { ClaimIds } from "../../../cluster/claim.js";
import type { OpenedOutbox } from "../../../endpoint/outbox-relay.js";
import { signOfProduction } from "../../../system/production.js";
import type { PostgresAccess } from "../connection/access.js";
import { sessionOf } from "../connection/session.js";
import { postgresEngine } from "../postgres-engine.js";
import { postgresStore } from "../store/postgres-store.js";
import { mayUseSql } from "./readers-sql.js";

/** Keeps these nodes apart from a cluster that has named this database as its engine or store. */
const PREFIX = "simurgh-outbox";

/** The database has just answered, and the node can do without it. */
const START_TIMEOUT_MS = 3_000;

const HISTORY_TABLES = ["store_epoch", "store_runs", "topics", "messages"];

/** The engine and the history in the outbox's database, if its tables exist and this role may use them. */
export async function databaseLink(
  connection: Client,
  { url, client, schema }: PostgresAccess & { readonly schema: string },
  claimIds: ClaimIds,
): Promise<OpenedOutbox["link"]> {
  const allowed = await sessionOf(connection).query(`select
    where ${mayUseSql(schema, ["engine_a", "engine_b"], ["select", "insert", "truncate"])}
      and ${mayUseSql(schema, HISTORY_TABLES, ["select", "insert", "update", "delete"])}`);
  if (allowed.length === 0) return undefined;

  // Without a secret, nothing else keeps a laptop's broadcasts from production's clients.
  const prefix = signOfProduction() === undefined ? `${PREFIX}-dev` : PREFIX;
  const database = { url, schema, prefix, ...(client && { client }) };
  return {
    // A node that was here before the outbox was claimed must not be linked to the cluster that claims it.
    engine: postgresEngine({
      ...database,
      secret: claimIds.own,
      timing: { startTimeoutMs: START_TIMEOUT_MS },
    }),
    store: postgresStore(database),
  };
}
