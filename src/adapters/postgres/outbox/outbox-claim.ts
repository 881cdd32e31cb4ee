/**
 * Where an outbox remembers its cluster. It needs no migration and no further grant: the owner writes the comment of the table `rejected`,
 * and any other role writes a row there, which then counts instead.
 */

import type { Client } from "pg";
import {
  type ClaimIds,
  claimAtStart,
  HAS_PRODUCTION,
  isMember,
  knowsClaim,
  membersOf,
  notMemberMessage,
} from "../../../cluster/claim.js";
import type { OutboxNode } from "../../../endpoint/outbox-relay.js";
import { SimurghError } from "../../../shared/errors.js";
import { cannotOpen } from "../../shared/store-errors.js";
import { Dialer } from "../connection/dialer.js";
import { limitLockWait } from "../connection/lock-timeout.js";
import { explain } from "../connection/postgres-errors.js";
import { sessionOf } from "../connection/session.js";
import { defaultSchema, requireSchema } from "../install-sql.js";

const LABEL = "read by the cluster:";

/** Stands for every node in production that has no secret. A reader deletes messages, so a laptop must not be one. */
const PRODUCTION = "0".repeat(16);

/** Undefined: none was written, or it was deleted by hand. Empty: it was released. */
export type Claim = readonly string[] | undefined;

/** This node may not read the outbox. */
export class OutboxRefusal extends SimurghError {
  constructor(message: string) {
    super("store_unusable", message);
  }
}

const claimRow = (schema: string) => `${schema}.rejected where id = 0 and reason like '${LABEL}%'`;

/** An expression for {@link parseClaim}. */
export function claimSql(schema: string): string {
  return `coalesce((select max(reason) from ${claimRow(schema)}), obj_description('${schema}.rejected'::regclass, 'pg_class'))`;
}

export function parseClaim(text: string | null | undefined): Claim {
  return text?.startsWith(LABEL) ? (text.match(/\b[0-9a-f]{16}\b/g) ?? []) : undefined;
}

export async function readClaim(client: Client, schema: string): Promise<Claim> {
  const [row] = await sessionOf(client).query<{ v: string | null }>(
    `${limitLockWait}; select ${claimSql(schema)} as v`,
  );
  return parseClaim(row?.v);
}

/** The ids with which a node reads an outbox. */
export function readerIds({
  claimIds: ids,
  isProduction,
}: Pick<OutboxNode, "claimIds" | "isProduction">): ClaimIds {
  if (!isProduction || ids.isDev) return ids;
  return { own: ids.own ?? PRODUCTION, known: [...ids.known, PRODUCTION] };
}

export function isClaimedBySecret(claim: Claim): boolean {
  return membersOf(claim ?? []).some((id) => id !== PRODUCTION);
}

/** Throws an {@link OutboxRefusal}. */
export function requireMember(claim: Claim, ids: ClaimIds, schema: string): void {
  if (isMember(claim ?? [], ids)) return;

  const release = `simurgh release-store --store postgres --outbox --schema ${schema}`;
  const separate =
    "another schema, with the option schema of postgres() (--prefix doesn't separate outboxes)";
  const outbox = `The outbox in the schema ${schema}`;
  if (!knowsClaim(claim ?? [], ids) && isClaimedBySecret(claim))
    throw new OutboxRefusal(notMemberMessage(outbox, separate, release));

  throw new OutboxRefusal(
    [
      `${outbox} is read in production, so this node leaves it alone.`,
      `For another environment, use another database, or ${separate}.`,
      "A node or worker in production needs NODE_ENV=production, and can't run under simurgh dev.",
      `If production doesn't use this database, hand it over with: ${release}`,
    ].join(" "),
  );
}

/** The claim that a member should leave, or undefined to leave it as it is. */
export function nextClaim(claim: Claim, ids: ClaimIds, hasJoined: boolean): Claim {
  if (ids.own === undefined) return undefined;

  const isProduction = ids.known.includes(PRODUCTION);

  if (!hasJoined) {
    // The first secret ends the claim of all other nodes in production.
    const known = ids.known.filter((id) => id !== PRODUCTION || id === ids.own);
    const next = claimAtStart(claim ?? [], { ...ids, known }, isProduction);
    return next.join() === claim?.join() ? undefined : next;
  }

  const isReleased = claim?.length === 0;
  const wanted = isProduction ? [ids.own, HAS_PRODUCTION] : [ids.own];
  const missing = wanted.filter((id) => !claim?.includes(id));
  return isReleased || missing.length === 0 ? undefined : [...(claim ?? []), ...missing];
}

/** Changes the claim in a transaction, and resolves with the result. If this rejects, the caller MUST roll back or disconnect. */
export async function changeClaim(
  client: Client,
  schema: string,
  change: (claim: Claim) => Claim,
): Promise<Claim> {
  const session = sessionOf(client);
  const [row] = await session.query<{ claim: string | null; is_owner: string }>(`${beginAdmission(schema)};
    select ${claimSql(schema)} as claim, pg_has_role(relowner, 'usage') as is_owner
    from pg_class where oid = '${schema}.rejected'::regclass`);

  const claim = parseClaim(row?.claim);
  const next = change(claim);
  if (next === undefined) return session.query("commit").then(() => claim);

  const text = `'${[LABEL, ...next].join(" ")}'`;
  const write =
    row?.is_owner === "t"
      ? `comment on table ${schema}.rejected is ${text}`
      : `insert into ${schema}.rejected (id, topic, event, payload, reason) values (0, 'phx_outbox', 'claim', '{}', ${text})`;
  // Under logical replication, a table of format 1 refuses even a deletion of nothing.
  const remove = `do $$ begin if exists (select from ${claimRow(schema)}) then delete from ${claimRow(schema)}; end if; end $$`;
  await session.query(`${remove}; ${write}; commit`);
  return next;
}

/** Begins a transaction in which one node at a time decides whether it may read. */
export function beginAdmission(schema: string): string {
  return `begin isolation level read committed read write;
    set local idle_in_transaction_session_timeout = '5s';
    ${limitLockWait};
    select pg_advisory_xact_lock('${schema}.outbox'::regclass::oid::int, 1)`;
}

/** Lets any cluster claim the outbox. Resolves with whether one had. Rejects with `store_unusable` or `engine_not_installed`. */
export async function releaseOutbox(options: {
  readonly url: string | undefined;
  readonly schema?: string | undefined;
  /** The claim of a cluster. Another cluster's outbox stays as it is. Default: any cluster. */
  readonly of?: readonly string[] | undefined;
}): Promise<boolean> {
  const schema = requireSchema(options.schema ?? defaultSchema);
  const done = new AbortController();

  try {
    const client = await new Dialer({ url: options.url, client: undefined }, "release").dial(done.signal);
    const found = await sessionOf(client).query(`select where to_regclass('${schema}.outbox') is not null`);
    if (found.length === 0) return false;

    const claim = (await readClaim(client, schema)) ?? [];
    if (!claim.some((id) => options.of?.includes(id) ?? true)) return false;

    await changeClaim(client, schema, () => []);
    return true;
  } catch (cause) {
    throw cannotOpen("postgres", cause, () => explain(cause, schema));
  } finally {
    done.abort();
  }
}
