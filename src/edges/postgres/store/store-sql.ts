/** The version of the store's tables and functions. The table `store` records it. */
const format = 1;

const vacuumOften = "autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000";

const randomId = "left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16)";

/** PostgreSQL keeps the plans of a function. One that it made for an empty table would later read all of a large one. */
const withIndexes = "set enable_seqscan = off";

/** Statements of PL/pgSQL that install the store, or update it. They lock no table that exists, so nodes can keep running. */
export function storeStatements(schema: string): string {
  return `${storeTables(schema)}

${roomTables(schema)}

${historyTables(schema)}

${epochFunction(schema)}

${roomFunction(schema)}

${topicFunction(schema)}

${appendFunction(schema)}`;
}

function storeTables(schema: string): string {
  return `if to_regclass('${schema}.store') is null then
  create table ${schema}.store (id text primary key, format int not null);
  insert into ${schema}.store values (${randomId}, ${format});

  -- An unlogged table is empty whenever commits may be missing: after a crash, on a promoted standby, and in a restored backup.
  create unlogged table ${schema}.store_epoch (is_only_row boolean primary key default true, id text not null);
end if;

if (select format from ${schema}.store) > ${format} then
  raise exception 'a later release of Simurgh has installed ${schema}.store';
end if;`;
}

function roomTables(schema: string): string {
  return `if to_regclass('${schema}.rooms') is null then
  -- The key is the prefix and the escaped topic. Records are text, because jsonb would reorder their keys.
  create table ${schema}.rooms (
    key text collate "C" primary key,
    prefix text collate "C" not null,
    topic_json text not null,
    tag text not null,
    record text not null,
    due_at_ms bigint
  ) with (fillfactor = 70, ${vacuumOften});
  create index on ${schema}.rooms (prefix, due_at_ms) where due_at_ms is not null;

  -- The commits of the last minutes.
  create table ${schema}.room_log (
    key text collate "C" not null,
    version bigint not null,
    tag text collate "C" not null,
    entry text not null,
    expires_at timestamptz not null,
    primary key (key, version, tag)
  ) with (${vacuumOften});
  create index on ${schema}.room_log (expires_at);
end if;`;
}

function historyTables(schema: string): string {
  return `if to_regclass('${schema}.topics') is null then
  -- The last position of each topic with history. Its row lock gives the messages their order: a sequence would not commit in order.
  create table ${schema}.topics (
    key text collate "C" primary key,
    epoch text not null,
    number bigint not null,
    bytes bigint not null,
    store_epoch text not null,
    expires_at timestamptz not null
  ) with (fillfactor = 50, ${vacuumOften});
  create index on ${schema}.topics (expires_at);

  create table ${schema}.messages (
    key text collate "C" not null,
    number bigint not null,
    before text not null,
    epoch text not null,
    id_json text not null,
    id_hash bytea not null,
    data bytea not null,
    bytes_until bigint not null,
    expires_at timestamptz not null,
    primary key (key, number),
    unique (id_hash, key)
  ) with (${vacuumOften});
  create index on ${schema}.messages (expires_at);
end if;`;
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

function roomFunction(schema: string): string {
  return `-- Makes conditional writes of rooms, and returns the tags of those that succeeded.
create or replace function ${schema}.write_rooms(
  cluster_prefix text, log_ms int,
  keys text[], topics text[], expected_tags text[], tags text[], versions bigint[], records text[], entries text[], due_times bigint[]
) returns setof text language plpgsql ${withIndexes} as $$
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

    insert into ${schema}.topics values (topic_key, 'e' || ${randomId}, 0, 0, current_epoch, now() + position_time) on conflict do nothing;
    if found then delete from ${schema}.messages where key = topic_key; end if;
  end loop;

  if t.store_epoch <> current_epoch then
    new_epoch := 'e' || ${randomId};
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
) returns table (place bigint, before text, epoch text, number bigint) language plpgsql ${withIndexes} as $$
#variable_conflict use_column
declare
  current_epoch text := ${schema}.current_epoch();
  expiry timestamptz := now() + ttl_ms * interval '1 ms';
  t ${schema}.topics;
  number_before bigint;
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
    end if;

    before := null;
    if m.data is not null then
      insert into ${schema}.messages
      values (t.key, t.number + 1, t.epoch, t.epoch, m.id_json, m.id_hash, m.data, t.bytes + length(m.data), expiry)
      on conflict (id_hash, key) do nothing;

      if found then
        before := t.epoch;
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
