/** The tables and functions of the engine. Decision 25 has the reasons. Nodes of later releases must keep their signatures. */

import { lockTimeout } from "../connection/lock-timeout.js";

/** Wakes the nodes. The payload is the id of the sender. */
export const WAKE_CHANNEL = "simurgh_engine";

/** Batches go to one table until it has this size or age. Then the other table is emptied, and takes over. */
export const TABLE_BYTES = 64 * 1_048_576;
const TABLE_AGE = "30 s";

/** What a row and its index entry need beside the batch. */
const ROW_BYTES = 200;

/** One exchange reads this many batches, or ends with the one that reaches this size. */
const READ = { batchesMax: 2_000, bytesMax: 4_000_000 };

/** The longest gap between batches at which the engine is busy: the nodes then poll, and nobody notifies. */
const BUSY_WITHIN = "20 ms";

/** Above this share of the notification queue, 8 MB by default, some listener is stuck. The nodes then poll for a while. */
const CONGESTED = { usage: 0.001, pollFor: "10 s" };

/** The tables have no statistics, and PostgreSQL keeps the plans that it has made while they were empty. */
const withIndexes = `set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan`;

const TABLES = ["engine_a", "engine_b"] as const;

/** Statements of PL/pgSQL that install the engine, or update it. Nodes can keep running. */
export function engineStatements(schema: string): string {
  return [tables, emptyFunction, endStuckFunction, appendFunction, readFunction, exchangeProcedure]
    .map((statements) => statements(schema))
    .join("\n\n");
}

/** The statement of a node. Its values are the cluster, the sender, a batch or null, and the position or null. */
export function exchangeSql(schema: string): string {
  return `call ${schema}.engine_exchange($1, $2, $3, $4)`;
}

function allBatches(schema: string): string {
  const selects = TABLES.map((table) => `select *, '${table}'::text as in_table from ${schema}.${table}`);
  return `(${selects.join(" union all ")})`;
}

function tables(schema: string): string {
  const create = (table: string) => `if to_regclass('${schema}.${table}') is null then
  create unlogged table ${schema}.${table} (
    n bigint not null,
    cluster text not null,
    sender text not null,
    at timestamptz not null,
    busy_until timestamptz not null,
    table_since timestamptz not null,
    table_bytes bigint not null,
    data bytea not null
  ) with (autovacuum_enabled = false, toast.autovacuum_enabled = false, toast_tuple_target = 8160);
  alter table ${schema}.${table} alter column data set storage external;
end if;
if to_regclass('${schema}.${table}_n') is null then
  create index ${table}_n on ${schema}.${table} (n);
end if;`;

  return `-- Batches of messages between the nodes, for about a minute. No row is ever updated or deleted, so they need no vacuum.
${TABLES.map(create).join("\n\n")}`;
}

function emptyFunction(schema: string): string {
  return `-- Returns false if the table is in use. It must not wait for pg_dump, because all nodes would wait behind it.
create or replace function ${schema}.engine_empty(name text) returns boolean language plpgsql as $$
begin
  execute format('lock table ${schema}.%I in access exclusive mode nowait', name);
  execute format('truncate ${schema}.%I', name);
  return true;
exception when lock_not_available then
  return false;
end $$;`;
}

function endStuckFunction(schema: string): string {
  return `-- The session of a frozen node cannot send its notifications, so PostgreSQL would keep those of all channels.
create or replace function ${schema}.engine_end_stuck_sessions() returns void language plpgsql as $$
begin
  perform pg_terminate_backend(pid) from pg_stat_activity
  where datname = current_database() and usename = current_user and query = '${exchangeSql(schema)}'
    and wait_event = 'ClientWrite' and query_start < clock_timestamp() - interval '10 s';
exception when insufficient_privilege then
  raise warning 'Simurgh cannot end the sessions of frozen nodes: %', sqlerrm;
end $$;`;
}

function appendFunction(schema: string): string {
  const [first, second] = TABLES;
  const insertInto = (table: string) =>
    `insert into ${schema}.${table} values (number, own_cluster, own_id, moment, moment + busy_for, since, bytes, batch)`;

  return `-- Adds a batch. Returns until when the nodes poll because of the batch before.
create or replace function ${schema}.engine_append(own_cluster text, own_id text, batch bytea) returns timestamptz
  language plpgsql ${withIndexes} as $$
declare
  previous record;
  moment timestamptz;
  number bigint;
  target text;
  other text;
  since timestamptz;
  bytes bigint;
  busy_for interval;
begin
  -- The lock lasts until the commit, so batches become visible in the order of their numbers.
  perform pg_advisory_xact_lock('${schema}.${first}'::regclass::oid::int, 0);
  select n, at, busy_until, table_since, table_bytes, in_table into previous from ${allBatches(schema)} b order by n desc limit 1;
  moment := clock_timestamp();

  -- After a crash or a failover the tables are empty. The numbers then jump, so that every node notices.
  number := coalesce(previous.n + 1, (extract(epoch from moment) * 1000000)::bigint);
  target := coalesce(previous.in_table, '${first}');
  since := least(previous.table_since, moment);
  bytes := coalesce(previous.table_bytes, 0);

  if bytes >= ${TABLE_BYTES} or moment - since >= interval '${TABLE_AGE}' then
    other := case target when '${first}' then '${second}' else '${first}' end;
    if ${schema}.engine_empty(other) then
      target := other;
      since := moment;
      bytes := 0;
      perform ${schema}.engine_end_stuck_sessions();
    end if;
  end if;

  bytes := bytes + length(batch) + ${ROW_BYTES};
  busy_for := case
    when pg_notification_queue_usage() > ${CONGESTED.usage} then interval '${CONGESTED.pollFor}'
    when moment - previous.at < interval '${BUSY_WITHIN}' then interval '${BUSY_WITHIN}'
    else interval '0' end;

  if target = '${first}' then
    ${insertInto(first)};
  else
    ${insertInto(second)};
  end if;
  return previous.busy_until;
end $$;`;
}

function readFunction(schema: string): string {
  return `-- Joins the batches of other nodes after a position. Without a position, it begins at the end.
create or replace function ${schema}.engine_read(
  own_cluster text, own_id text, inout read_until bigint, out last_n bigint, out is_busy boolean, out used_bytes bigint, out batches text
) language plpgsql ${withIndexes} as $$
declare
  -- Before the snapshot: the writer of a batch that this call misses looks at the clock later.
  moment timestamptz := clock_timestamp();
  batch record;
  parts bytea[] := '{}';
  bytes bigint := 0;
begin
  select n, moment < busy_until, table_bytes into last_n, is_busy, used_bytes from ${allBatches(schema)} b order by n desc limit 1;
  read_until := coalesce(read_until, last_n);
  if read_until = last_n then return; end if;
  if last_n is null or last_n < read_until then raise exception 'the tables of the engine were emptied'; end if;

  for batch in
    select n, cluster, sender, data from ${allBatches(schema)} b
    where n > read_until and n <= last_n order by n limit ${READ.batchesMax}
  loop
    if batch.n <> read_until + 1 then raise exception 'messages were removed before this node could read them'; end if;
    read_until := batch.n;
    continue when batch.cluster <> own_cluster or batch.sender = own_id;

    parts := array_append(parts, batch.data);
    bytes := bytes + length(batch.data);
    exit when bytes >= ${READ.bytesMax};
  end loop;

  select encode(string_agg(part, ''), 'base64') into batches from unnest(parts) part;
end $$;`;
}

function exchangeProcedure(schema: string): string {
  const indexes = TABLES.map((table) => `'${schema}.${table}_n'::regclass`);
  const mayTruncate = TABLES.map((table) => `has_table_privilege('${schema}.${table}', 'truncate')`);

  return `-- Sends a batch, and receives those of the other nodes. Each step commits, so a node that freezes holds no lock.
create or replace procedure ${schema}.engine_exchange(
  own_cluster text, own_id text, batch bytea, inout read_until bigint,
  inout last_n bigint default null, inout is_busy boolean default null, inout used_bytes bigint default null, inout batches text default null
) language plpgsql as $$
declare
  polled_until timestamptz;
begin
  commit;
  set transaction isolation level read committed;

  -- The first call of a connection. Its node tries again soon, so its sessions must not pile up.
  if read_until is null then
    set local ${lockTimeout};
    -- A restore adds the indexes last. Before that, its rows could pass for new ones.
    perform ${indexes.join(", ")};
    if not (${mayTruncate.join(" and ")}) then
      raise insufficient_privilege using message = 'permission denied to truncate the tables of the engine';
    end if;
  end if;

  if batch is not null then
    set local synchronous_commit = off;
    polled_until := ${schema}.engine_append(own_cluster, own_id, batch);
    commit and chain;

    -- NOTIFY holds a lock for the whole server during its commit. This commit has nothing to write to the disk.
    if polled_until is null or polled_until <= clock_timestamp() then
      set local synchronous_commit = off;
      if read_until is null then set local ${lockTimeout}; end if;
      perform pg_notify('${WAKE_CHANNEL}', own_id);
      commit and chain;
    end if;
  end if;

  select * into read_until, last_n, is_busy, used_bytes, batches from ${schema}.engine_read(own_cluster, own_id, read_until);
  commit;
end $$;`;
}
