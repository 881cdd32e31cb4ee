/** How readers find each other if a role may not use the list of readers: in `pg_stat_activity`, which needs no grant and no migration. */

import { textHash } from "../../../shared/text-hash.js";
import { mayListSql } from "./readers-sql.js";

const MARK = "simurgh outbox reader";

/** Begins the statements of an admitted reader. */
export function markOf(schema: string, readerId: string): string {
  return `/* ${MARK} ${schema} ${readerId} */`;
}

/** Ends the `application_name` of a reader, admitted or not. Other roles see that name, but not the statements. */
export function sessionIdOf(schema: string, readerId: string): string {
  return `${textHash(schema).toString(36)}:${readerId}`;
}

/** A condition: some role can read the outbox, but can't list itself among the readers. */
export function hasUnlistedRoleSql(schema: string): string {
  return `exists (select from pg_roles where has_table_privilege(oid, '${schema}.outbox', 'select')
    and has_table_privilege(oid, '${schema}.outbox', 'delete') and not ${mayListSql(schema, "pg_roles.oid")})`;
}

/** Selects the `id` of each reader of this role that was admitted and active within `withinS`. */
export function activeReadersSql(schema: string, withinS: number): string {
  return `select split_part(query, ' ', 6) as id from pg_stat_activity
    where datname = current_database() and starts_with(query, '/* ${MARK} ${schema} ')
      and state_change > clock_timestamp() - interval '${withinS} s'`;
}

/** Selects the `id` of each reader of another role, unless both roles use the list. PostgreSQL hides whether it's active. */
export function otherRolesReadersSql(schema: string): string {
  return `select substring(application_name from ' ${sessionIdOf(schema, "([0-9a-f]+)")}$') as id from pg_stat_activity
    where datname = current_database() and state_change is null and application_name like '% ${sessionIdOf(schema, "%")}'
      and not (${mayListSql(schema, "usesysid")} and ${mayListSql(schema)})`;
}
