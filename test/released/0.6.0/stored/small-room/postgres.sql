SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE SCHEMA simurgh;


CREATE FUNCTION simurgh.append_messages(ttl_ms double precision, position_ms double precision, rows_max bigint, keys text[], ids text[], id_hashes bytea[], payloads bytea[]) RETURNS TABLE(place bigint, before text, epoch text, number bigint)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '2s'
    AS $$
#variable_conflict use_column
declare
  current_epoch text := simurgh.current_epoch();
  expiry timestamptz := now() + ttl_ms * interval '1 ms';
  run_mark text := right(to_hex(floor(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint), 6);
  t simurgh.topics;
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
      t := simurgh.lock_topic(m.key, current_epoch, expiry, position_ms * interval '1 ms');
      number_before := t.number;
      -- If the files of the server are put back, the same numbers are given again. Another epoch keeps their positions apart.
      next_epoch := case when right(t.epoch, 6) = run_mark then t.epoch else 'e' || left(left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16), 10) || right(to_hex(floor(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint), 6) end;
    end if;

    before := null;
    if m.data is not null then
      insert into simurgh.messages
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

    update simurgh.topics
    set epoch = t.epoch, number = t.number, bytes = t.bytes, store_epoch = t.store_epoch, expires_at = t.expires_at
    where key = t.key;
    if t.number > rows_max then
      delete from simurgh.messages where key = t.key and number between number_before - rows_max and t.number - rows_max;
    end if;
  end loop;
end $$;


CREATE FUNCTION simurgh.broadcast(topic text, event text, payload jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  is_replica boolean := current_setting('session_replication_role') = 'replica';
begin
  -- The message takes its place at the commit, also after SET CONSTRAINTS ALL IMMEDIATE.
  set constraints simurgh.on_commit, simurgh.on_commit_as_replica deferred;
  if is_replica then perform set_config('simurgh.is_broadcast', 'on', true); end if;

  insert into simurgh.outbox (topic, event, payload)
  -- PHP writes an empty object as [].
  values ($1, $2, case when $3 = '[]' then '{}' else $3 end);

  if is_replica then perform set_config('simurgh.is_broadcast', '', true); end if;
end $_$;


CREATE FUNCTION simurgh.check_run(known_run bigint, known_epoch text, OUT run bigint, OUT epoch text) RETURNS record
    LANGUAGE plpgsql
    SET lock_timeout TO '2s'
    AS $$
begin
  if not exists (select from simurgh.store_runs where started_at_ms = known_run) and simurgh.current_epoch() = known_epoch then
    update simurgh.store_epoch set id = left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16) where id || 'x' || xmin = known_epoch;
  end if;

  run := floor(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint;
  if not exists (select from simurgh.store_runs where started_at_ms = run) then
    insert into simurgh.store_runs values (run);
  end if;
  epoch := simurgh.current_epoch();
end $$;


CREATE FUNCTION simurgh.current_epoch() RETURNS text
    LANGUAGE plpgsql
    AS $$
begin
  if not exists (select from simurgh.store_epoch) then
    insert into simurgh.store_epoch (id) values (left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16)) on conflict do nothing;
  end if;
  return (select id || 'x' || xmin from simurgh.store_epoch);
end $$;


CREATE FUNCTION simurgh.engine_append(own_cluster text, own_id text, batch bytea) RETURNS timestamp with time zone
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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
  perform pg_advisory_xact_lock('simurgh.engine_a'::regclass::oid::int, 0);
  select n, at, busy_until, table_since, table_bytes, in_table into previous from (select *, 'engine_a'::text as in_table from simurgh.engine_a union all select *, 'engine_b'::text as in_table from simurgh.engine_b) b order by n desc limit 1;
  moment := clock_timestamp();

  -- After a crash or a failover the tables are empty. The numbers then jump, so that every node notices.
  number := coalesce(previous.n + 1, (extract(epoch from moment) * 1000000)::bigint);
  target := coalesce(previous.in_table, 'engine_a');
  since := least(previous.table_since, moment);
  bytes := coalesce(previous.table_bytes, 0);

  if bytes >= 67108864 or moment - since >= interval '30 s' then
    other := case target when 'engine_a' then 'engine_b' else 'engine_a' end;
    if simurgh.engine_empty(other) then
      target := other;
      since := moment;
      bytes := 0;
      perform simurgh.engine_end_stuck_sessions();
    end if;
  end if;

  bytes := bytes + length(batch) + 200;
  busy_for := case
    when pg_notification_queue_usage() > 0.001 then interval '10 s'
    when moment - previous.at < interval '20 ms' then interval '20 ms'
    else interval '0' end;

  if target = 'engine_a' then
    insert into simurgh.engine_a values (number, own_cluster, own_id, moment, moment + busy_for, since, bytes, batch);
  else
    insert into simurgh.engine_b values (number, own_cluster, own_id, moment, moment + busy_for, since, bytes, batch);
  end if;
  return previous.busy_until;
end $$;


CREATE FUNCTION simurgh.engine_empty(name text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
  execute format('lock table simurgh.%I in access exclusive mode nowait', name);
  execute format('truncate simurgh.%I', name);
  return true;
exception when lock_not_available then
  return false;
end $$;


CREATE FUNCTION simurgh.engine_end_stuck_sessions() RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  perform pg_terminate_backend(pid) from pg_stat_activity
  where datname = current_database() and usename = current_user and query = 'call simurgh.engine_exchange($1, $2, $3, $4)'
    and wait_event = 'ClientWrite' and query_start < clock_timestamp() - interval '10 s';
exception when insufficient_privilege then
  raise warning 'Simurgh cannot end the sessions of frozen nodes: %', sqlerrm;
end $_$;


CREATE PROCEDURE simurgh.engine_exchange(IN own_cluster text, IN own_id text, IN batch bytea, INOUT read_until bigint, INOUT last_n bigint DEFAULT NULL::bigint, INOUT is_busy boolean DEFAULT NULL::boolean, INOUT used_bytes bigint DEFAULT NULL::bigint, INOUT batches text DEFAULT NULL::text)
    LANGUAGE plpgsql
    AS $$
declare
  polled_until timestamptz;
begin
  commit;
  set transaction isolation level read committed;

  -- The first call of a connection. Its node tries again soon, so its sessions must not pile up.
  if read_until is null then
    set local lock_timeout = '2s';
    -- A restore adds the indexes last. Before that, its rows could pass for new ones.
    perform 'simurgh.engine_a_n'::regclass, 'simurgh.engine_b_n'::regclass;
    if not (has_table_privilege('simurgh.engine_a', 'truncate') and has_table_privilege('simurgh.engine_b', 'truncate')) then
      raise insufficient_privilege using message = 'permission denied to truncate the tables of the engine';
    end if;
  end if;

  if batch is not null then
    set local synchronous_commit = off;
    polled_until := simurgh.engine_append(own_cluster, own_id, batch);
    commit and chain;

    -- NOTIFY holds a lock for the whole server during its commit. This commit has nothing to write to the disk.
    if polled_until is null or polled_until <= clock_timestamp() then
      set local synchronous_commit = off;
      if read_until is null then set local lock_timeout = '2s'; end if;
      perform pg_notify('simurgh_engine', own_id);
      commit and chain;
    end if;
  end if;

  select * into read_until, last_n, is_busy, used_bytes, batches from simurgh.engine_read(own_cluster, own_id, read_until);
  commit;
end $$;


CREATE FUNCTION simurgh.engine_read(own_cluster text, own_id text, INOUT read_until bigint, OUT last_n bigint, OUT is_busy boolean, OUT used_bytes bigint, OUT batches text) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  -- Before the snapshot: the writer of a batch that this call misses looks at the clock later.
  moment timestamptz := clock_timestamp();
  batch record;
  parts bytea[] := '{}';
  bytes bigint := 0;
begin
  select n, moment < busy_until, table_bytes into last_n, is_busy, used_bytes from (select *, 'engine_a'::text as in_table from simurgh.engine_a union all select *, 'engine_b'::text as in_table from simurgh.engine_b) b order by n desc limit 1;
  read_until := coalesce(read_until, last_n);
  if read_until = last_n then return; end if;
  if last_n is null or last_n < read_until then raise exception 'the tables of the engine were emptied'; end if;

  for batch in
    select n, cluster, sender, data from (select *, 'engine_a'::text as in_table from simurgh.engine_a union all select *, 'engine_b'::text as in_table from simurgh.engine_b) b
    where n > read_until and n <= last_n order by n limit 2000
  loop
    if batch.n <> read_until + 1 then raise exception 'messages were removed before this node could read them'; end if;
    read_until := batch.n;
    continue when batch.cluster <> own_cluster or batch.sender = own_id;

    parts := array_append(parts, batch.data);
    bytes := bytes + length(batch.data);
    exit when bytes >= 4000000;
  end loop;

  select encode(string_agg(part, ''), 'base64') into batches from unnest(parts) part;
end $$;


SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE simurgh.topics (
    key text NOT NULL COLLATE pg_catalog."C",
    epoch text NOT NULL,
    number bigint NOT NULL,
    bytes bigint NOT NULL,
    store_epoch text NOT NULL,
    expires_at timestamp with time zone NOT NULL
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');


CREATE FUNCTION simurgh.lock_topic(topic_key text, current_epoch text, message_expiry timestamp with time zone, position_time interval) RETURNS simurgh.topics
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  t simurgh.topics;
  new_epoch text;
begin
  loop
    select * into t from simurgh.topics where key = topic_key for update;
    exit when found;

    insert into simurgh.topics values (topic_key, 'e' || left(left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16), 10) || right(to_hex(floor(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint), 6), 0, 0, current_epoch, now() + position_time)
    on conflict do nothing;
    if found then delete from simurgh.messages where key = topic_key; end if;
  end loop;

  if t.store_epoch <> current_epoch then
    new_epoch := 'e' || left(left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16), 10) || right(to_hex(floor(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint), 6);
    insert into simurgh.messages
    values (topic_key, t.number + 1, t.epoch, new_epoch, '"gap:' || new_epoch || '"', new_epoch::bytea, '', t.bytes, message_expiry);

    t.number := t.number + 1;
    t.epoch := new_epoch;
    t.store_epoch := current_epoch;
  end if;

  -- Seldom, because a change of an indexed column makes an update more expensive.
  if t.expires_at < now() + position_time / 2 then t.expires_at := now() + position_time; end if;
  return t;
end $$;


CREATE FUNCTION simurgh.on_commit() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO ''
    AS $$
begin
  insert into simurgh.committed (id) values (new.id);
  return null;
end $$;


CREATE FUNCTION simurgh.write_rooms(cluster_prefix text, log_ms integer, keys text[], topics text[], expected_tags text[], tags text[], versions bigint[], records text[], entries text[], due_times bigint[]) RETURNS SETOF text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '2s'
    AS $$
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
      insert into simurgh.rooms values (w.key, cluster_prefix, w.topic_json, w.tag, w.record, w.due_at_ms) on conflict do nothing;
    else
      update simurgh.rooms set tag = w.tag, record = w.record, due_at_ms = w.due_at_ms where key = w.key and tag = w.expected_tag;
    end if;
    continue when not found;

    insert into simurgh.room_log values (w.key, w.version, w.tag, w.entry, clock_timestamp() + log_ms * interval '1 ms');
    return next w.tag;
  end loop;
end $$;


CREATE TABLE simurgh.committed (
    n bigint NOT NULL,
    id bigint NOT NULL,
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');


ALTER TABLE simurgh.committed ALTER COLUMN n ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME simurgh.committed_n_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


CREATE UNLOGGED TABLE simurgh.engine_a (
    n bigint NOT NULL,
    cluster text NOT NULL,
    sender text NOT NULL,
    at timestamp with time zone NOT NULL,
    busy_until timestamp with time zone NOT NULL,
    table_since timestamp with time zone NOT NULL,
    table_bytes bigint NOT NULL,
    data bytea NOT NULL
)
WITH (autovacuum_enabled='false', toast_tuple_target='8160', toast.autovacuum_enabled='false');
ALTER TABLE ONLY simurgh.engine_a ALTER COLUMN data SET STORAGE EXTERNAL;


CREATE UNLOGGED TABLE simurgh.engine_b (
    n bigint NOT NULL,
    cluster text NOT NULL,
    sender text NOT NULL,
    at timestamp with time zone NOT NULL,
    busy_until timestamp with time zone NOT NULL,
    table_since timestamp with time zone NOT NULL,
    table_bytes bigint NOT NULL,
    data bytea NOT NULL
)
WITH (autovacuum_enabled='false', toast_tuple_target='8160', toast.autovacuum_enabled='false');
ALTER TABLE ONLY simurgh.engine_b ALTER COLUMN data SET STORAGE EXTERNAL;


CREATE TABLE simurgh.messages (
    key text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    before text NOT NULL,
    epoch text NOT NULL,
    id_json text NOT NULL,
    id_hash bytea NOT NULL,
    data bytea NOT NULL,
    bytes_until bigint NOT NULL,
    expires_at timestamp with time zone NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');


CREATE TABLE simurgh.outbox (
    id bigint NOT NULL,
    topic text NOT NULL,
    event text NOT NULL,
    payload jsonb NOT NULL,
    bytes integer GENERATED ALWAYS AS (octet_length((payload)::text)) STORED NOT NULL,
    CONSTRAINT outbox_event_check CHECK ((event <> ''::text)),
    CONSTRAINT outbox_payload_check CHECK ((jsonb_typeof(payload) = 'object'::text)),
    CONSTRAINT outbox_topic_check CHECK ((topic <> ''::text))
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');


COMMENT ON TABLE simurgh.outbox IS 'format 2';


ALTER TABLE simurgh.outbox ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME simurgh.outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


CREATE TABLE simurgh.rejected (
    id bigint NOT NULL,
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    topic text NOT NULL,
    event text NOT NULL,
    payload jsonb NOT NULL,
    reason text NOT NULL
);


CREATE TABLE simurgh.room_log (
    key text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    tag text NOT NULL COLLATE pg_catalog."C",
    entry text NOT NULL,
    expires_at timestamp with time zone NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');


CREATE TABLE simurgh.rooms (
    key text NOT NULL COLLATE pg_catalog."C",
    prefix text NOT NULL COLLATE pg_catalog."C",
    topic_json text NOT NULL,
    tag text NOT NULL,
    record text NOT NULL,
    due_at_ms bigint
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');
ALTER TABLE ONLY simurgh.rooms ALTER COLUMN record SET COMPRESSION lz4;


CREATE TABLE simurgh.store (
    id text NOT NULL,
    format integer NOT NULL,
    is_new boolean DEFAULT true NOT NULL
);


CREATE UNLOGGED TABLE simurgh.store_epoch (
    is_only_row boolean DEFAULT true NOT NULL,
    id text NOT NULL
);


CREATE UNLOGGED TABLE simurgh.store_runs (
    started_at_ms bigint NOT NULL
);


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 1, '4e413798cf2b69de-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:40:19.455517+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_format', 1, '4e413798cf2b69de-3', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:40:19.460084+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:profile', 1, '4e413798cf2b69de-4', '{"format":1,"version":1,"tag":"4e413798cf2b69de-4","parent":null,"broadcasts":[],"replies":[["4e413798cf2b69de-2","ok"]],"endsRoom":false}', '2027-01-05 13:40:19.461511+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:0:profile', 1, '1-4e413798cf2b69de-4-4e413798cf2b69de-7', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:40:19.465939+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:profile', 2, '4e413798cf2b69de-6', '{"format":1,"version":2,"tag":"4e413798cf2b69de-6","parent":"4e413798cf2b69de-4","broadcasts":[],"replies":[["4e413798cf2b69de-5","ok"]],"endsRoom":false}', '2027-01-05 13:40:19.467063+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 2, '4e413798cf2b69de-8', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:40:19.469535+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_format', 'simurgh', '"phx_format"', '4e413798cf2b69de-3', '{"value":{"roomFormat":2,"isGuess":false},"tag":"4e413798cf2b69de-3","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:0:profile', 'simurgh', '"phx_snapshot:0:profile"', '1-4e413798cf2b69de-4-4e413798cf2b69de-7', '{"format":2,"tag":"1-4e413798cf2b69de-4-4e413798cf2b69de-7","state":{"notes":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx","phone":"+1 202 555 0100"}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:profile', 'simurgh', '"profile"', '4e413798cf2b69de-6', '{"format":2,"version":2,"tag":"4e413798cf2b69de-6","status":"open","epoch":"4e413798cf2b69de-4","storeEpoch":"36aa4df3b6816e26x741","revision":2,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null,"snapshot":{"slot":0,"tag":"1-4e413798cf2b69de-4-4e413798cf2b69de-7","version":1},"changes":[["set",["phone"],""]]}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster', 'simurgh', '"phx_cluster"', '4e413798cf2b69de-8', '{"value":{"mark":"8fdda66ab751e2d2","store":"test_25055_3 d9ee39cedfb0d59d simurgh","node":"writer","patterns":["profile"],"renewedAtMs":1577836800000,"periodMs":10000,"isReleased":true},"tag":"4e413798cf2b69de-8","version":2}', NULL);


INSERT INTO simurgh.store (id, format, is_new) VALUES ('d9ee39cedfb0d59d', 1, true);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, '36aa4df3b6816e26');


INSERT INTO simurgh.store_runs (started_at_ms) VALUES (1799156247350);


SELECT pg_catalog.setval('simurgh.committed_n_seq', 1, false);


SELECT pg_catalog.setval('simurgh.outbox_id_seq', 1, false);


ALTER TABLE ONLY simurgh.committed
    ADD CONSTRAINT committed_pkey PRIMARY KEY (n);


ALTER TABLE ONLY simurgh.messages
    ADD CONSTRAINT messages_id_hash_key_key UNIQUE (id_hash, key);


ALTER TABLE ONLY simurgh.messages
    ADD CONSTRAINT messages_pkey PRIMARY KEY (key, number);


ALTER TABLE simurgh.outbox
    ADD CONSTRAINT outbox_bytes_check CHECK (
CASE
    WHEN (bytes <= 1000000) THEN true
    ELSE (octet_length(regexp_replace((payload)::text, '("(?:[^"\\]|\\.)*")| '::text, '\1'::text, 'g'::text)) <= 1000000)
END) NOT VALID;


ALTER TABLE ONLY simurgh.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);


ALTER TABLE ONLY simurgh.rejected
    ADD CONSTRAINT rejected_pkey PRIMARY KEY (id, at);


ALTER TABLE ONLY simurgh.room_log
    ADD CONSTRAINT room_log_pkey PRIMARY KEY (key, version, tag);


ALTER TABLE ONLY simurgh.rooms
    ADD CONSTRAINT rooms_pkey PRIMARY KEY (key);


ALTER TABLE ONLY simurgh.store_epoch
    ADD CONSTRAINT store_epoch_pkey PRIMARY KEY (is_only_row);


ALTER TABLE ONLY simurgh.store
    ADD CONSTRAINT store_pkey PRIMARY KEY (id);


ALTER TABLE ONLY simurgh.topics
    ADD CONSTRAINT topics_pkey PRIMARY KEY (key);


CREATE INDEX engine_a_n ON simurgh.engine_a USING btree (n);


CREATE INDEX engine_b_n ON simurgh.engine_b USING btree (n);


CREATE INDEX messages_expires_at_idx ON simurgh.messages USING btree (expires_at);


CREATE INDEX room_log_expires_at_idx ON simurgh.room_log USING btree (expires_at);


CREATE INDEX rooms_prefix_due_at_ms_idx ON simurgh.rooms USING btree (prefix, due_at_ms) WHERE (due_at_ms IS NOT NULL);


CREATE INDEX topics_expires_at_idx ON simurgh.topics USING btree (expires_at);


CREATE CONSTRAINT TRIGGER on_commit AFTER INSERT ON simurgh.outbox DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION simurgh.on_commit();


CREATE CONSTRAINT TRIGGER on_commit_as_replica AFTER INSERT ON simurgh.outbox DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((current_setting('simurgh.is_broadcast'::text, true) = 'on'::text)) EXECUTE FUNCTION simurgh.on_commit();

ALTER TABLE simurgh.outbox ENABLE REPLICA TRIGGER on_commit_as_replica;


