import { lockTimeout } from "../connection/lock-timeout.js";

/** The version of the store's tables and functions. The table `store` records it. */
const format = 1;

const vacuumOften = "autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000";

const randomId = "left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16)";

/** The start of the server, in milliseconds since 1970. */
const serverStart = "floor(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint";

/** Ends the epochs of the messages that the server appends until its next start. */
const serverStartSuffix = `right(to_hex(${serverStart}), 6)`;

const newTopicEpoch = `'e' || left(${randomId}, 10) || ${serverStartSuffix}`;

/**
 * PostgreSQL keeps the plans of a function. One that it made for an empty table would later read all of a large one. The setting against
 * that adds a huge cost to a scan that cannot be avoided, for which PostgreSQL would compile the statement each time.
 */
const withIndexes = "set enable_seqscan = off set jit = off";

/** The keys of the tables, with the names that PostgreSQL gives them. */
export const storeKeys = [
  { table: "store", name: "store_pkey", definition: "primary key (id)" },
  { table: "store_epoch", name: "store_epoch_pkey", definition: "primary key (is_only_row)" },
  { table: "rooms", name: "rooms_pkey", definition: "primary key (key)" },
  { table: "room_log", name: "room_log_pkey", definition: "primary key (key, version, tag)" },
  { table: "topics", name: "topics_pkey", definition: "primary key (key)" },
  { table: "messages", name: "messages_pkey", definition: "primary key (key, number)" },
  { table: "messages", name: "messages_id_hash_key_key", definition: "unique (id_hash, key)" },
] as const;

const indexes = [
  { name: "rooms_prefix_due_at_ms_idx", definition: "rooms (prefix, due_at_ms) where due_at_ms is not null" },
  { name: "room_log_expires_at_idx", definition: "room_log (expires_at)" },
  { name: "topics_expires_at_idx", definition: "topics (expires_at)" },
  { name: "messages_expires_at_idx", definition: "messages (expires_at)" },
] as const;

/**
 * An expression that fails while a key of the store is missing. `pg_restore` adds the keys last: before that, a read would miss rows, and a
 * write could make the restore fail.
 */
export function storeKeysSql(schema: string): string {
  // One constant for each key: only then does PostgreSQL parse a prepared statement again after a key was dropped.
  return `array[${storeKeys.map(({ name }) => `'${schema}.${name}'`).join()}]::regclass[]`;
}

/** Gives rooms and history a new epoch. If the table is empty, the next reader does that. */
export function newEpochSql(schema: string): string {
  return `update ${schema}.store_epoch set id = ${randomId}`;
}

/**
 * Statements of PL/pgSQL that install the store, update it, or complete what a restore has left. They lock no table that is complete, so
 * nodes can keep running.
 */
export function storeStatements(schema: string): string {
  return [
    storeTables,
    roomTables,
    historyTables,
    keysAndIndexes,
    epochFunction,
    serverStartFunction,
    roomFunction,
    topicFunction,
    appendFunction,
  ]
    .map((statements) => statements(schema))
    .join("\n\n");
}

function storeTables(schema: string): string {
  return `if to_regclass('${schema}.store') is null then
  -- Nothing reads is_new, but a data-only dump may include it.
  create table ${schema}.store (id text not null, format int not null, is_new boolean not null default true);

  -- An unlogged table is empty whenever commits may be missing: after a crash, on a promoted standby, and in a restored backup.
  create unlogged table ${schema}.store_epoch (is_only_row boolean not null default true, id text not null);
end if;

if (select max(format) from ${schema}.store) > ${format} then
  raise exception 'a later release of Simurgh has installed ${schema}.store';
end if;

-- A dump of the schema leaves no row, and a dump of the data adds its own.
if not exists (select from ${schema}.store) then
  insert into ${schema}.store values (${randomId}, ${format});
elsif (select count(*) from ${schema}.store) > 1 then
  delete from ${schema}.store where ctid <> (select ctid from ${schema}.store order by ctid desc limit 1);
end if;

if to_regclass('${schema}.store_runs') is null then
  -- When the server was started, each time.
  create unlogged table ${schema}.store_runs (started_at_ms bigint not null);
end if;`;
}

function roomTables(schema: string): string {
  return `if to_regclass('${schema}.rooms') is null then
  -- The key is the prefix and the escaped topic. Records are text, because jsonb would reorder their keys.
  create table ${schema}.rooms (
    key text collate "C" not null,
    prefix text collate "C" not null,
    topic_json text not null,
    tag text not null,
    record text not null,
    due_at_ms bigint
  ) with (fillfactor = 70, ${vacuumOften});

  -- A record is replaced too soon for the default compression to pay. lz4 is fast enough, and needs PostgreSQL 14.
  if exists (select from pg_settings where name = 'default_toast_compression' and 'lz4' = any (enumvals)) then
    execute 'alter table ${schema}.rooms alter column record set compression lz4';
  else
    alter table ${schema}.rooms alter column record set storage external;
  end if;

  -- The commits of the last minutes.
  create table ${schema}.room_log (
    key text collate "C" not null,
    version bigint not null,
    tag text collate "C" not null,
    entry text not null,
    expires_at timestamptz not null
  ) with (${vacuumOften});
end if;`;
}

function historyTables(schema: string): string {
  return `if to_regclass('${schema}.topics') is null then
  -- The last position of each topic with history. Its row lock gives the messages their order: a sequence would not commit in order.
  create table ${schema}.topics (
    key text collate "C" not null,
    epoch text not null,
    number bigint not null,
    bytes bigint not null,
    store_epoch text not null,
    expires_at timestamptz not null
  ) with (fillfactor = 50, ${vacuumOften});

  create table ${schema}.messages (
    key text collate "C" not null,
    number bigint not null,
    before text not null,
    epoch text not null,
    id_json text not null,
    id_hash bytea not null,
    data bytea not null,
    bytes_until bigint not null,
    expires_at timestamptz not null
  ) with (${vacuumOften});
end if;`;
}

function keysAndIndexes(schema: string): string {
  const unlessExists = (name: string, statement: string) =>
    `if to_regclass('${schema}.${name}') is null then\n  ${statement};\nend if;`;

  return [
    "-- A node of an earlier release may have added an epoch during a restore.",
    unlessExists("store_epoch_pkey", `delete from ${schema}.store_epoch`),
    ...storeKeys.map(({ table, name, definition }) =>
      unlessExists(name, `alter table ${schema}.${table} add constraint ${name} ${definition}`),
    ),
    ...indexes.map(({ name, definition }) =>
      unlessExists(name, `create index ${name} on ${schema}.${definition}`),
    ),
  ].join("\n");
}

function epochFunction(schema: string): string {
  return `-- Changes whenever the database may have lost commits. A dump has the row, but restores it with another xmin.
create or replace function ${schema}.current_epoch() returns text language plpgsql as $$
begin
  if not exists (select from ${schema}.store_epoch) then
    insert into ${schema}.store_epoch (id) values (${randomId}) on conflict do nothing;
  end if;
  return (select id || 'x' || xmin from ${schema}.store_epoch);
end $$;`;
}

function serverStartFunction(schema: string): string {
  return `-- Records this run of the server. Begins a new epoch if the data is older than a run that the caller has seen in the same epoch.
create or replace function ${schema}.check_run(known_run bigint, known_epoch text, out run bigint, out epoch text)
  language plpgsql set ${lockTimeout} as $$
begin
  if not exists (select from ${schema}.store_runs where started_at_ms = known_run) and ${schema}.current_epoch() = known_epoch then
    ${newEpochSql(schema)} where id || 'x' || xmin = known_epoch;
  end if;

  run := ${serverStart};
  if not exists (select from ${schema}.store_runs where started_at_ms = run) then
    insert into ${schema}.store_runs values (run);
  end if;
  epoch := ${schema}.current_epoch();
end $$;`;
}

function roomFunction(schema: string): string {
  return `-- Makes conditional writes of rooms, and returns the tags of those that succeeded.
create or replace function ${schema}.write_rooms(
  cluster_prefix text, log_ms int,
  keys text[], topics text[], expected_tags text[], tags text[], versions bigint[], records text[], entries text[], due_times bigint[]
) returns setof text language plpgsql ${withIndexes} set ${lockTimeout} as $$
declare
  w record;
begin
  -- All nodes lock rooms in the same order, so they cannot deadlock.
  for w in
    select * from unnest(keys, topics, expected_tags, tags, versions, records, entries, due_times)
      as writes (key, topic_json, expected_tag, tag, version, record, entry, due_at_ms)
    order by key collate "C"
  loop
    if w.expected_tag is null then
      insert into ${schema}.rooms values (w.key, cluster_prefix, w.topic_json, w.tag, w.record, w.due_at_ms) on conflict do nothing;
    else
      update ${schema}.rooms set tag = w.tag, record = w.record, due_at_ms = w.due_at_ms where key = w.key and tag = w.expected_tag;
    end if;
    continue when not found;

    insert into ${schema}.room_log values (w.key, w.version, w.tag, w.entry, clock_timestamp() + log_ms * interval '1 ms');
    return next w.tag;
  end loop;
end $$;`;
}

function topicFunction(schema: string): string {
  return `-- Locks the row of a topic, and returns what it should become. Creates it, or adds a gap if the database may have lost messages.
create or replace function ${schema}.lock_topic(topic_key text, current_epoch text, message_expiry timestamptz, position_time interval)
  returns ${schema}.topics language plpgsql ${withIndexes} as $$
declare
  t ${schema}.topics;
  new_epoch text;
begin
  loop
    select * into t from ${schema}.topics where key = topic_key for update;
    exit when found;

    insert into ${schema}.topics values (topic_key, ${newTopicEpoch}, 0, 0, current_epoch, now() + position_time)
    on conflict do nothing;
    if found then delete from ${schema}.messages where key = topic_key; end if;
  end loop;

  if t.store_epoch <> current_epoch then
    new_epoch := ${newTopicEpoch};
    insert into ${schema}.messages
    values (topic_key, t.number + 1, t.epoch, new_epoch, '"gap:' || new_epoch || '"', new_epoch::bytea, '', t.bytes, message_expiry);

    t.number := t.number + 1;
    t.epoch := new_epoch;
    t.store_epoch := current_epoch;
  end if;

  -- Seldom, because a change of an indexed column makes an update more expensive.
  if t.expires_at < now() + position_time / 2 then t.expires_at := now() + position_time; end if;
  return t;
end $$;`;
}

function appendFunction(schema: string): string {
  return `-- Appends the messages whose ids are new. Returns a position for each place in the arrays, with "before" if a message was added.
create or replace function ${schema}.append_messages(
  ttl_ms float8, position_ms float8, rows_max bigint, keys text[], ids text[], id_hashes bytea[], payloads bytea[]
) returns table (place bigint, before text, epoch text, number bigint) language plpgsql ${withIndexes} set ${lockTimeout} as $$
#variable_conflict use_column
declare
  current_epoch text := ${schema}.current_epoch();
  expiry timestamptz := now() + ttl_ms * interval '1 ms';
  run_mark text := ${serverStartSuffix};
  t ${schema}.topics;
  number_before bigint;
  next_epoch text;
  m record;
begin
  -- All nodes lock topics in the same order, so they cannot deadlock.
  for m in
    select *, place = max(place) over (partition by key) as is_last
    from unnest(keys, ids, id_hashes, payloads) with ordinality as appends (key, id_json, id_hash, data, place)
    order by key collate "C", place
  loop
    if t.key is distinct from m.key collate "C" then
      t := ${schema}.lock_topic(m.key, current_epoch, expiry, position_ms * interval '1 ms');
      number_before := t.number;
      -- If the files of the server are put back, the same numbers are given again. Another epoch keeps their positions apart.
      next_epoch := case when right(t.epoch, 6) = run_mark then t.epoch else ${newTopicEpoch} end;
    end if;

    before := null;
    if m.data is not null then
      insert into ${schema}.messages
      values (t.key, t.number + 1, t.epoch, next_epoch, m.id_json, m.id_hash, m.data, t.bytes + length(m.data), expiry)
      on conflict (id_hash, key) do nothing;

      if found then
        before := t.epoch;
        t.epoch := next_epoch;
        t.number := t.number + 1;
        t.bytes := t.bytes + length(m.data);
      end if;
    end if;

    place := m.place;
    epoch := t.epoch;
    number := t.number;
    return next;
    continue when not m.is_last;

    update ${schema}.topics
    set epoch = t.epoch, number = t.number, bytes = t.bytes, store_epoch = t.store_epoch, expires_at = t.expires_at
    where key = t.key;
    if t.number > rows_max then
      delete from ${schema}.messages where key = t.key and number between number_before - rows_max and t.number - rows_max;
    end if;
  end loop;
end $$;`;
}
