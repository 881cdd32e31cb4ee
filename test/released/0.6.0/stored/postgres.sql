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


INSERT INTO simurgh.committed (n, id, at) VALUES (4, 4, '2027-01-02 00:18:18.326603+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (5, 7, '2027-01-02 00:18:18.339679+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (6, 6, '2027-01-02 00:18:18.344732+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (7, 8, '2027-01-02 00:18:18.349435+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (8, 9, '2027-01-02 00:18:18.350716+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (9, 10, '2027-01-02 00:18:18.353124+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (10, 11, '2027-01-02 00:18:18.357399+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (11, 12, '2027-01-02 00:18:18.358635+00');


INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521981, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:22.521981+00', '2027-01-02 00:18:22.521981+00', '2027-01-02 00:18:22.521981+00', 200, '\x');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521982, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:22.541372+00', '2027-01-02 00:18:22.561372+00', '2027-01-02 00:18:22.521981+00', 509, '\x0000090000005d73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2232323265336561383232303636663739222c2276657273696f6e223a312c22686973746f7279223a66616c73657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521983, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:22.549248+00', '2027-01-02 00:18:22.569248+00', '2027-01-02 00:18:22.521981+00', 817, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2232323265336561383232303636663739222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521984, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:22.555831+00', '2027-01-02 00:18:22.575831+00', '2027-01-02 00:18:22.521981+00', 1288, '\x00001a000000ee73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227374617274696e67222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302c227273734279746573223a3236343531393638307d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a343133342e3330373333342c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521985, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:22.563886+00', '2027-01-02 00:18:22.583886+00', '2027-01-02 00:18:22.521981+00', 2529, '\x000013000001e273696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2265373932326563333562663161363763222c2273746f7265223a22706f7374677265733a20746573745f383933395f3120306639303566346665326162373431652073696d75726768222c227374616765223a227374617274696e67222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a31342e3733363230363939393939393932322c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f383933395f3120306639303566346665326162373431652073696d75726768223a31332e3730323838373939393939393830337d2c226d61726b73223a5b2237656364626432613466613836656332222c2237656364626432613466613836656332225d7d000013000001fb73696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2265373932326563333562663161363763222c2273746f7265223a22706f7374677265733a20746573745f383933395f3120306639303566346665326162373431652073696d75726768222c227374616765223a227265616479222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c227374617274656441744d73223a343733313433363830303030302c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a31362e3238313033343030303030303534352c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f383933395f3120306639303566346665326162373431652073696d75726768223a31352e3034313131363939393939393735387d2c226d61726b73223a5b2237656364626432613466613836656332222c2237656364626432613466613836656332225d7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521986, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:23.537048+00', '2027-01-02 00:18:23.537048+00', '2027-01-02 00:18:22.521981+00', 2837, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2232323265336561383232303636663739222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521987, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.152353+00', '2027-01-02 00:18:24.152353+00', '2027-01-02 00:18:22.521981+00', 3322, '\x00001a000000fc73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302e31323837363637343330383232323933322c227273734279746573223a3236343738313832347d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a353337382e39363137332c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521988, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.209432+00', '2027-01-02 00:18:24.209432+00', '2027-01-02 00:18:22.521981+00', 3694, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656538666662353066653836633265666233206538666662353066653836633265666233203120323720726f6f6d23653739323265633335626631613637632d3423312330000004736169647b2274657874223a22736d616c6c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521989, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.23794+00', '2027-01-02 00:18:24.23794+00', '2027-01-02 00:18:22.521981+00', 4066, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656538666662353066653836633265666233206538666662353066653836633265666233203220323720726f6f6d23653739323265633335626631613637632d6823372330000004736169647b2274657874223a226c61726765227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521990, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.257228+00', '2027-01-02 00:18:24.277228+00', '2027-01-02 00:18:22.521981+00', 4437, '\x0000410000006373696d757267683a743a7068785f686973746f72793a624d6b4931725256337149353634645161334636777a4e37335770506c7a5338374736594e42714d775f450100066e6f746963656539343138363163623733633265666233206539343138363163623733633265666233203120323720726f6f6d23653739323265633335626631613637632d6a23312330000004736169647b2274657874223a226c6f6e67227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521991, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.407412+00', '2027-01-02 00:18:24.407412+00', '2027-01-02 00:18:22.521981+00', 4818, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a734a686e395f5636676a5a6131384d4d322d36666d446e414f6b6d5468795049397a466b736c513843776f0100066e6f746963656537306134386365396431633265666233206537306134386365396431633265666233203120323820726f6f6d23653739323265633335626631613637632d316e23372330000004736169647b2274657874223a22746865206e6578742067616d65227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521992, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.433136+00', '2027-01-02 00:18:24.433136+00', '2027-01-02 00:18:22.521981+00', 5198, '\x0000410000006c73696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f746963656563366539366664666436633265666233206563366539366664666436633265666233203120323820726f6f6d23653739323265633335626631613637632d317523332330000004736169647b2274657874223a22636f6e666964656e7469616c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521993, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.438974+00', '2027-01-02 00:18:24.458974+00', '2027-01-02 00:18:22.521981+00', 5447, '\x00001e0000000c73696d757267683a743a7068785f726f6f6d3a67616d653a6572617365640000076368616e6765647b7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521994, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.537277+00', '2027-01-02 00:18:24.537277+00', '2027-01-02 00:18:22.521981+00', 5755, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2232323265336561383232303636663739222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521995, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:24.79917+00', '2027-01-02 00:18:24.79917+00', '2027-01-02 00:18:22.521981+00', 6240, '\x00001a000000fc73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a332c227175657565644279746573223a302c226576656e744c6f6f70223a302e363234303131353830333738373736352c227273734279746573223a3330373331383738347d2c22636f6e6e65637473546f74616c223a342c226e616d65223a22777269746572222c2273656e7441744d73223a363338302e3732333338332c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521996, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:25.537835+00', '2027-01-02 00:18:25.537835+00', '2027-01-02 00:18:22.521981+00', 6548, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2232323265336561383232303636663739222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521997, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:26.453761+00', '2027-01-02 00:18:26.453761+00', '2027-01-02 00:18:22.521981+00', 6923, '\x0000410000006773696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f7469636565633665393666646664366332656662332065633665393666646664366332656662332032203533206761703a6572617365643a38342e3231392e3132342e3139392e362e3137392e37302e3138322e3234322e3234302e34302e313832');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798849102521998, 'simurgh', '8b1cbaa39564d829', '2027-01-02 00:18:26.461422+00', '2027-01-02 00:18:26.481422+00', '2027-01-02 00:18:22.521981+00', 7304, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a7963754139355577385a554577586b324432777666384834717446426e557539495a3468424766473969550100066e6f746963656530386136303366343431633265666233206530386136303366343431633265666233203120323820726f6f6d23653739323265633335626631613637632d323023312330000004736169647b2274657874223a22746865206c617374206d6f7665227d');


INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 1, 'e8ffb50fe86c2efb3', 'e8ffb50fe86c2efb3', '"room#e7922ec35bf1a67c-4#1#0"', '\x26512dcec7f469a4e2a87677a5fe4ef6', '\x000004736169647b2274657874223a22736d616c6c227d', 23, '2126-12-09 00:18:24.199485+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 2, 'e8ffb50fe86c2efb3', 'e8ffb50fe86c2efb3', '"room#e7922ec35bf1a67c-h#7#0"', '\xbf7351b6fea5a57604ba3bd20a30bd50', '\x000004736169647b2274657874223a226c61726765227d', 46, '2126-12-09 00:18:24.231735+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, 'e941861cb73c2efb3', 'e941861cb73c2efb3', '"room#e7922ec35bf1a67c-j#1#0"', '\xa8db1427fcf50df0a817a5c32dffc688', '\x000004736169647b2274657874223a226c6f6e67227d', 22, '2126-12-09 00:18:24.246088+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:over', 1, 'e70a48ce9d1c2efb3', 'e70a48ce9d1c2efb3', '"room#e7922ec35bf1a67c-1n#7#0"', '\x9d886dd71150b03b0a11f1602372f8d2', '\x000004736169647b2274657874223a22746865206e6578742067616d65227d', 31, '2126-12-09 00:18:24.4053+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 2, 'ec6e96fdfd6c2efb3', 'ec6e96fdfd6c2efb3', '"gap:erased:84.219.124.199.6.179.70.182.242.240.40.182"', '\x5607bd9a19e016b804c92a9686fb5c9c', '\x', 30, '2126-12-09 00:18:26.45016+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 1, 'ec6e96fdfd6c2efb3', 'ec6e96fdfd6c2efb3', '""', '\x5786d43bc5afd49d273563e2d7679d40', '\x', -4611686018427387904, '2126-12-09 00:18:24.428643+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:ending', 1, 'e08a603f441c2efb3', 'e08a603f441c2efb3', '"room#e7922ec35bf1a67c-20#1#0"', '\x8d6c303f018740abee0418f50a6ad79c', '\x000004736169647b2274657874223a22746865206c617374206d6f7665227d', 31, '2126-12-09 00:18:26.458986+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 1, 'ef5791ef389c2efb3', 'ef5791ef389c2efb3', '"rqu1s7JZ0Dh7/1"', '\xdf6aa6c8638e73f71ccac3c4aa0533c6', '\x0100047361696400ff0a', 10, '2126-12-09 00:18:42.140746+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 2, 'ef5791ef389c2efb3', 'ef5791ef389c2efb3', '"4-VD2jmsYRWAw1sLBHj_uI/0"', '\x5617818f1e1eff085c0412480c9dcba4', '\x000004736169647b2274657874223a2269742773205c5c205c2271756f7465645c225c6ef09f9880227d', 52, '2126-12-09 00:18:42.197598+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 3, 'ef5791ef389c2efb3', 'ef5791ef389c2efb3', '"AbpXJJf3Y2Ld8RTTZGtuxB,FVPlExAt0VKMKG0K-otRrc/0"', '\x87c0ac40775ec84e5436b461a5233419', '\x000004736169647b2274657874223a22746f20746865206f7468657273227d', 83, '2126-12-09 00:18:42.205733+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'edbdf33d476c2efb3', 'edbdf33d476c2efb3', '"room#5e9d11afce61b4b1-e#5#0"', '\xcef2008c451228f252b427b0bf9280c0', '\x0000056e6f7465647b2274657874223a22696e2074686520686973746f7279227d', 33, '2126-12-09 00:18:42.307281+00');


INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (4, 'room:1', 'new_msg', '{"kind": "waiting"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (5, 'room:1', 'new_msg', '{"kind": "stranded"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (6, 'room:1', 'new_msg', '{"kind": "written first, committed second"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (7, 'room:1', 'new_msg', '{"kind": "written second, committed first"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (8, 'room:1', 'typing', '{"kind": "plain"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (9, 'room:1', 'new_msg', '{"kind": "text", "text": "it''s \\ \"quoted\", a: b\n😀"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (10, 'room:1', 'new_msg', '{"big": 9007199254740993, "kind": "values", "bytes": "\\x00ff"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (11, 'room:1', 'new_msg', '{}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (12, 'room:1', 'phx_error', '{"kind": "to be rejected"}');


INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (2, '2027-01-02 00:18:18.293433+00', 'phx_revocations', 'new_msg', '{"kind": "rejected topic"}', 'clients cannot join this topic');
INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (3, '2027-01-02 00:18:18.293806+00', 'room:1', 'phx_close', '{"kind": "rejected event"}', 'events cannot begin with phx_');


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 1, 'e7922ec35bf1a67c-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:52.57437+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_format', 1, 'e7922ec35bf1a67c-2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:53.089322+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 1, 'e7922ec35bf1a67c-4', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-4","parent":null,"broadcasts":[{"event":"said","payload":{"text":"small"},"historyId":"room#e7922ec35bf1a67c-4#1#0"}],"replies":[["e7922ec35bf1a67c-3","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.188115+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 2, 'e7922ec35bf1a67c-6', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-6","parent":"e7922ec35bf1a67c-4","broadcasts":[],"replies":[["e7922ec35bf1a67c-5","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.201229+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 3, 'e7922ec35bf1a67c-8', '{"format":1,"version":3,"tag":"e7922ec35bf1a67c-8","parent":"e7922ec35bf1a67c-6","broadcasts":[],"replies":[["e7922ec35bf1a67c-7","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.207289+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 4, 'e7922ec35bf1a67c-a', '{"format":1,"version":4,"tag":"e7922ec35bf1a67c-a","parent":"e7922ec35bf1a67c-8","broadcasts":[],"replies":[["e7922ec35bf1a67c-9","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.213629+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:0:game:large', 1, '1-e7922ec35bf1a67c-a-e7922ec35bf1a67c-d', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.219212+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 5, 'e7922ec35bf1a67c-c', '{"format":1,"version":5,"tag":"e7922ec35bf1a67c-c","parent":"e7922ec35bf1a67c-a","broadcasts":[],"replies":[["e7922ec35bf1a67c-b","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.221269+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 6, 'e7922ec35bf1a67c-f', '{"format":1,"version":6,"tag":"e7922ec35bf1a67c-f","parent":"e7922ec35bf1a67c-c","broadcasts":[],"replies":[["e7922ec35bf1a67c-e","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.225303+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 7, 'e7922ec35bf1a67c-h', '{"format":1,"version":7,"tag":"e7922ec35bf1a67c-h","parent":"e7922ec35bf1a67c-f","broadcasts":[{"event":"said","payload":{"text":"large"},"historyId":"room#e7922ec35bf1a67c-h#7#0"}],"replies":[["e7922ec35bf1a67c-g","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.229172+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, 'e7922ec35bf1a67c-j', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-j","parent":null,"broadcasts":[{"event":"said","payload":{"text":"long"},"historyId":"room#e7922ec35bf1a67c-j#1#0"}],"replies":[["e7922ec35bf1a67c-i","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.239135+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 1, 'e7922ec35bf1a67c-l', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-l","parent":null,"broadcasts":[],"replies":[["e7922ec35bf1a67c-k","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.283169+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:e7922ec35bf1a67c', 1, 'e7922ec35bf1a67c-m', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.287264+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:e7922ec35bf1a67c:0', 1, 'e7922ec35bf1a67c-n', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.289025+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 2, 'e7922ec35bf1a67c-p', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-p","parent":"e7922ec35bf1a67c-l","broadcasts":[],"replies":[["e7922ec35bf1a67c-o","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.293732+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 3, 'e7922ec35bf1a67c-r', '{"format":1,"version":3,"tag":"e7922ec35bf1a67c-r","parent":"e7922ec35bf1a67c-p","broadcasts":[],"replies":[["e7922ec35bf1a67c-q","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.31913+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 4, 'e7922ec35bf1a67c-t', '{"format":1,"version":4,"tag":"e7922ec35bf1a67c-t","parent":"e7922ec35bf1a67c-r","broadcasts":[],"replies":[["e7922ec35bf1a67c-s","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.329635+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 1, 'e7922ec35bf1a67c-v', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-v","parent":null,"broadcasts":[],"replies":[["e7922ec35bf1a67c-u","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.341787+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 2, 'e7922ec35bf1a67c-y', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-y","parent":"e7922ec35bf1a67c-v","broadcasts":[],"replies":[["e7922ec35bf1a67c-x","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.349048+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 3, 'e7922ec35bf1a67c-10', '{"format":1,"version":3,"tag":"e7922ec35bf1a67c-10","parent":"e7922ec35bf1a67c-y","broadcasts":[],"replies":[["e7922ec35bf1a67c-z","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.354035+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 4, 'e7922ec35bf1a67c-12', '{"format":1,"version":4,"tag":"e7922ec35bf1a67c-12","parent":"e7922ec35bf1a67c-10","broadcasts":[],"replies":[["e7922ec35bf1a67c-11","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.356925+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 1, 'e7922ec35bf1a67c-15', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-15","parent":null,"broadcasts":[],"replies":[["e7922ec35bf1a67c-14","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.37017+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:e7922ec35bf1a67c:0', 2, 'e7922ec35bf1a67c-16', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.371919+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 2, 'e7922ec35bf1a67c-18', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-18","parent":"e7922ec35bf1a67c-15","broadcasts":[],"replies":[["e7922ec35bf1a67c-17","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.374153+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 3, 'e7922ec35bf1a67c-1a', '{"format":1,"version":3,"tag":"e7922ec35bf1a67c-1a","parent":"e7922ec35bf1a67c-18","broadcasts":[],"replies":[["e7922ec35bf1a67c-19","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.379416+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 4, 'e7922ec35bf1a67c-1d', '{"format":1,"version":4,"tag":"e7922ec35bf1a67c-1d","parent":"e7922ec35bf1a67c-1a","broadcasts":[],"replies":[["e7922ec35bf1a67c-1c","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.383377+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 5, 'e7922ec35bf1a67c-1f', '{"format":1,"version":5,"tag":"e7922ec35bf1a67c-1f","parent":"e7922ec35bf1a67c-1d","broadcasts":[],"replies":[["e7922ec35bf1a67c-1e","ok"]],"endsRoom":true}', '2027-01-02 00:20:54.387271+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:e7922ec35bf1a67c-1f:game:over', 1, 'e7922ec35bf1a67c-1h', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-1h","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.391207+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:e7922ec35bf1a67c-15:game:over', 1, 'e7922ec35bf1a67c-1j', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.393392+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 6, 'e7922ec35bf1a67c-1i', '{"format":1,"version":6,"tag":"e7922ec35bf1a67c-1i","parent":"e7922ec35bf1a67c-1f","broadcasts":[],"replies":[["e7922ec35bf1a67c-1g","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.396304+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:e7922ec35bf1a67c-1f:game:over', 2, 'e7922ec35bf1a67c-1k', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-1k","parent":"e7922ec35bf1a67c-1h","broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.399149+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 7, 'e7922ec35bf1a67c-1n', '{"format":1,"version":7,"tag":"e7922ec35bf1a67c-1n","parent":"e7922ec35bf1a67c-1i","broadcasts":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#e7922ec35bf1a67c-1n#7#0"}],"replies":[["e7922ec35bf1a67c-1m","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.403318+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:e7922ec35bf1a67c:0', 3, 'e7922ec35bf1a67c-1q', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.417901+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:e7922ec35bf1a67c-1p:game:erased', 1, 'e7922ec35bf1a67c-1w', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:54.436201+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:erased', 5, 'e7922ec35bf1a67c-1y', '{"format":1,"version":5,"tag":"e7922ec35bf1a67c-1y","parent":"e7922ec35bf1a67c-1v","broadcasts":[],"replies":[["e7922ec35bf1a67c-1x","ok"]],"endsRoom":false}', '2027-01-02 00:20:54.44621+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 1, 'e7922ec35bf1a67c-20', '{"format":1,"version":1,"tag":"e7922ec35bf1a67c-20","parent":null,"broadcasts":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#e7922ec35bf1a67c-20#1#0"}],"replies":[["e7922ec35bf1a67c-1z","ok"]],"endsRoom":false}', '2027-01-02 00:20:56.456798+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 2, 'e7922ec35bf1a67c-22', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-22","parent":"e7922ec35bf1a67c-20","broadcasts":[],"replies":[["e7922ec35bf1a67c-21","ok"]],"endsRoom":true}', '2027-01-02 00:20:56.460752+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:imported', 1, '8de1c9308c4a398f-2', '{"format":1,"version":1,"tag":"8de1c9308c4a398f-2","parent":null,"broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2027-01-02 00:20:56.96624+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 2, '3e76f06a52086a84-1', '{"format":1,"version":2,"tag":"3e76f06a52086a84-1","parent":"e7922ec35bf1a67c-j","broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2027-01-02 00:20:57.38257+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_note:3e76f06a52086a84-2', 1, '3e76f06a52086a84-3', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:20:57.386819+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 2, '41bcff4e62db27c2-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:02.129745+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 1, '41bcff4e62db27c2-4', '{"format":1,"version":1,"tag":"41bcff4e62db27c2-4","parent":null,"broadcasts":[],"replies":[["41bcff4e62db27c2-2","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.682926+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:0:doc:minutes', 1, '1-41bcff4e62db27c2-4-41bcff4e62db27c2-6', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:02.730255+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 2, '41bcff4e62db27c2-5', '{"format":1,"version":2,"tag":"41bcff4e62db27c2-5","parent":"41bcff4e62db27c2-4","broadcasts":[],"replies":[["push:5uWqIt5V4F30SBK4_-z-On/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.732847+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 3, '41bcff4e62db27c2-7', '{"format":1,"version":3,"tag":"41bcff4e62db27c2-7","parent":"41bcff4e62db27c2-5","broadcasts":[],"replies":[["push:sPctqX3YPcPSDuSZ9v40IG/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.74506+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 4, '41bcff4e62db27c2-8', '{"format":1,"version":4,"tag":"41bcff4e62db27c2-8","parent":"41bcff4e62db27c2-7","broadcasts":[],"replies":[["push:TXqAixDs4UlQHhhP6HZYB-/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.753916+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 5, '41bcff4e62db27c2-9', '{"format":1,"version":5,"tag":"41bcff4e62db27c2-9","parent":"41bcff4e62db27c2-8","broadcasts":[],"replies":[["push:YtUhKNt7vfQVuCMY4DXCrM/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.761736+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 6, '41bcff4e62db27c2-a', '{"format":1,"version":6,"tag":"41bcff4e62db27c2-a","parent":"41bcff4e62db27c2-9","broadcasts":[],"replies":[["push:7cgMjFD7_1JxZju8CjSf8_/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.773285+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 7, '41bcff4e62db27c2-b', '{"format":1,"version":7,"tag":"41bcff4e62db27c2-b","parent":"41bcff4e62db27c2-a","broadcasts":[],"replies":[["push:eVvm2yIzCGv8u1nki0ocMT/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.781549+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 8, '41bcff4e62db27c2-c', '{"format":1,"version":8,"tag":"41bcff4e62db27c2-c","parent":"41bcff4e62db27c2-b","broadcasts":[],"replies":[["push:wCg-TO3dlaxzS71bCEuPnS/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.794129+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 9, '41bcff4e62db27c2-d', '{"format":1,"version":9,"tag":"41bcff4e62db27c2-d","parent":"41bcff4e62db27c2-c","broadcasts":[],"replies":[["push:6yfMCF053vgzTxADE496QC/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.807496+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 10, '41bcff4e62db27c2-e', '{"format":1,"version":10,"tag":"41bcff4e62db27c2-e","parent":"41bcff4e62db27c2-d","broadcasts":[],"replies":[["push:Awa70DBQLM6y6K0hqtKNBZ/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.821374+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 11, '41bcff4e62db27c2-f', '{"format":1,"version":11,"tag":"41bcff4e62db27c2-f","parent":"41bcff4e62db27c2-e","broadcasts":[],"replies":[["push:G5VRnzPYPIdTeYMXfJbDTa/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.833184+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 12, '41bcff4e62db27c2-g', '{"format":1,"version":12,"tag":"41bcff4e62db27c2-g","parent":"41bcff4e62db27c2-f","broadcasts":[],"replies":[["push:DhK05gZy5XRc0b_6omJxiE/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.839358+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 13, '41bcff4e62db27c2-h', '{"format":1,"version":13,"tag":"41bcff4e62db27c2-h","parent":"41bcff4e62db27c2-g","broadcasts":[],"replies":[["push:JaziTECvrJrCdG1LiqvkxD/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.847012+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 14, '41bcff4e62db27c2-i', '{"format":1,"version":14,"tag":"41bcff4e62db27c2-i","parent":"41bcff4e62db27c2-h","broadcasts":[],"replies":[["push:PvPUf8_5JblVCEC46DtR91/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.85304+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 15, '41bcff4e62db27c2-j', '{"format":1,"version":15,"tag":"41bcff4e62db27c2-j","parent":"41bcff4e62db27c2-i","broadcasts":[],"replies":[["push:A0heLnfldUqAcRKdTLJU7d/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.861201+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 16, '41bcff4e62db27c2-k', '{"format":1,"version":16,"tag":"41bcff4e62db27c2-k","parent":"41bcff4e62db27c2-j","broadcasts":[],"replies":[["push:J9HS5ETg8vkrWDhBHElWH3/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.8684+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 17, '41bcff4e62db27c2-l', '{"format":1,"version":17,"tag":"41bcff4e62db27c2-l","parent":"41bcff4e62db27c2-k","broadcasts":[],"replies":[["push:4MorXHC_REUb1TdmW6ASjb/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.87614+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 18, '41bcff4e62db27c2-m', '{"format":1,"version":18,"tag":"41bcff4e62db27c2-m","parent":"41bcff4e62db27c2-l","broadcasts":[],"replies":[["push:s7Y2ZsU30vBzzAM3R-ZGo9/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.882753+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 19, '41bcff4e62db27c2-n', '{"format":1,"version":19,"tag":"41bcff4e62db27c2-n","parent":"41bcff4e62db27c2-m","broadcasts":[],"replies":[["push:7SbFRG2J_KQW7_oevaKlG9/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.890773+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 20, '41bcff4e62db27c2-o', '{"format":1,"version":20,"tag":"41bcff4e62db27c2-o","parent":"41bcff4e62db27c2-n","broadcasts":[],"replies":[["push:17a50n4ZLtdRxWaJOUDa1i/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.897284+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 21, '41bcff4e62db27c2-p', '{"format":1,"version":21,"tag":"41bcff4e62db27c2-p","parent":"41bcff4e62db27c2-o","broadcasts":[],"replies":[["push:wJTg-LvWXnZfGpi6cvZGiG/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.902444+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 22, '41bcff4e62db27c2-q', '{"format":1,"version":22,"tag":"41bcff4e62db27c2-q","parent":"41bcff4e62db27c2-p","broadcasts":[],"replies":[["push:S6c_WSUP_0VDcSCW5nAvor/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.909152+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 23, '41bcff4e62db27c2-r', '{"format":1,"version":23,"tag":"41bcff4e62db27c2-r","parent":"41bcff4e62db27c2-q","broadcasts":[],"replies":[["push:hWGJOT9c8w58J9Cdteab-_/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.914364+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 24, '41bcff4e62db27c2-s', '{"format":1,"version":24,"tag":"41bcff4e62db27c2-s","parent":"41bcff4e62db27c2-r","broadcasts":[],"replies":[["push:gJ4EfpLuDslpORQ9IkE5BE/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.920178+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 25, '41bcff4e62db27c2-t', '{"format":1,"version":25,"tag":"41bcff4e62db27c2-t","parent":"41bcff4e62db27c2-s","broadcasts":[],"replies":[["push:FIOd2Vsay1KUB77LRiQhc6/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.927234+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:1:doc:minutes', 1, '1-41bcff4e62db27c2-t-41bcff4e62db27c2-v', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:02.935983+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 26, '41bcff4e62db27c2-u', '{"format":1,"version":26,"tag":"41bcff4e62db27c2-u","parent":"41bcff4e62db27c2-t","broadcasts":[],"replies":[["push:KQejRyS6N6eFpWuwTGgQNl/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.937362+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 27, '41bcff4e62db27c2-w', '{"format":1,"version":27,"tag":"41bcff4e62db27c2-w","parent":"41bcff4e62db27c2-u","broadcasts":[],"replies":[["push:Y9a00Rp2pv9UsbY_ES_C88/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.946343+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 28, '41bcff4e62db27c2-x', '{"format":1,"version":28,"tag":"41bcff4e62db27c2-x","parent":"41bcff4e62db27c2-w","broadcasts":[],"replies":[["push:gcenbPx4WYikze_qM6Ph3C/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.953572+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 29, '41bcff4e62db27c2-y', '{"format":1,"version":29,"tag":"41bcff4e62db27c2-y","parent":"41bcff4e62db27c2-x","broadcasts":[],"replies":[["push:WN6iBGOP_xUnRCZ54COiYD/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.960224+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 30, '41bcff4e62db27c2-z', '{"format":1,"version":30,"tag":"41bcff4e62db27c2-z","parent":"41bcff4e62db27c2-y","broadcasts":[],"replies":[["push:FH6A1SGNR0euKjLadg5afh/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.96703+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 31, '41bcff4e62db27c2-10', '{"format":1,"version":31,"tag":"41bcff4e62db27c2-10","parent":"41bcff4e62db27c2-z","broadcasts":[],"replies":[["push:He3RPtl04wzhbV50zzlwlo/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.973589+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 32, '41bcff4e62db27c2-11', '{"format":1,"version":32,"tag":"41bcff4e62db27c2-11","parent":"41bcff4e62db27c2-10","broadcasts":[],"replies":[["push:mFVv61NTQmIP0PZfl0LdJq/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.979525+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 33, '41bcff4e62db27c2-12', '{"format":1,"version":33,"tag":"41bcff4e62db27c2-12","parent":"41bcff4e62db27c2-11","broadcasts":[],"replies":[["push:HQqBdI_GVg_B_vPHx321-Y/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.98861+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 34, '41bcff4e62db27c2-13', '{"format":1,"version":34,"tag":"41bcff4e62db27c2-13","parent":"41bcff4e62db27c2-12","broadcasts":[],"replies":[["push:BdPnrzY5gvT6_vrzVlKRok/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:02.996655+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 35, '41bcff4e62db27c2-14', '{"format":1,"version":35,"tag":"41bcff4e62db27c2-14","parent":"41bcff4e62db27c2-13","broadcasts":[],"replies":[["push:rDhF-be0tS8Djrju2aQTgC/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.003938+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 36, '41bcff4e62db27c2-15', '{"format":1,"version":36,"tag":"41bcff4e62db27c2-15","parent":"41bcff4e62db27c2-14","broadcasts":[],"replies":[["push:Xopno2MK5at4AYwtUjbRI6/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.010826+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 37, '41bcff4e62db27c2-16', '{"format":1,"version":37,"tag":"41bcff4e62db27c2-16","parent":"41bcff4e62db27c2-15","broadcasts":[],"replies":[["push:Yr9qd7QBUY6_fAkJAfEI0V/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.017778+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 38, '41bcff4e62db27c2-17', '{"format":1,"version":38,"tag":"41bcff4e62db27c2-17","parent":"41bcff4e62db27c2-16","broadcasts":[],"replies":[["push:tVu39dwD0rdcraLA_syfQV/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.024753+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 39, '41bcff4e62db27c2-18', '{"format":1,"version":39,"tag":"41bcff4e62db27c2-18","parent":"41bcff4e62db27c2-17","broadcasts":[],"replies":[["push:Vvj6IFFDB1rrTs4sdQLU9p/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.032814+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 40, '41bcff4e62db27c2-19', '{"format":1,"version":40,"tag":"41bcff4e62db27c2-19","parent":"41bcff4e62db27c2-18","broadcasts":[],"replies":[["push:TYSB03n9edp4E46eKr4Suu/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.038692+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 41, '41bcff4e62db27c2-1a', '{"format":1,"version":41,"tag":"41bcff4e62db27c2-1a","parent":"41bcff4e62db27c2-19","broadcasts":[],"replies":[["push:HaHeamN8eq7crQ0AY0dGEY/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.046565+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 42, '41bcff4e62db27c2-1b', '{"format":1,"version":42,"tag":"41bcff4e62db27c2-1b","parent":"41bcff4e62db27c2-1a","broadcasts":[],"replies":[["push:sieBH3Zfn79ISBHo3BVbWP/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.052215+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 43, '41bcff4e62db27c2-1c', '{"format":1,"version":43,"tag":"41bcff4e62db27c2-1c","parent":"41bcff4e62db27c2-1b","broadcasts":[],"replies":[["push:lIFgdOiN5elAeIRTtCvW2y/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.057827+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 44, '41bcff4e62db27c2-1d', '{"format":1,"version":44,"tag":"41bcff4e62db27c2-1d","parent":"41bcff4e62db27c2-1c","broadcasts":[],"replies":[["push:C7NnDT-swioWkkTbY3BcoY/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.065473+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 45, '41bcff4e62db27c2-1e', '{"format":1,"version":45,"tag":"41bcff4e62db27c2-1e","parent":"41bcff4e62db27c2-1d","broadcasts":[],"replies":[["push:ENXdk2TQNFVNLnLTnVAUDH/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.070821+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 46, '41bcff4e62db27c2-1f', '{"format":1,"version":46,"tag":"41bcff4e62db27c2-1f","parent":"41bcff4e62db27c2-1e","broadcasts":[],"replies":[["push:8TcFgWhIUNT7K1GjC2cgkW/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.076831+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 47, '41bcff4e62db27c2-1g', '{"format":1,"version":47,"tag":"41bcff4e62db27c2-1g","parent":"41bcff4e62db27c2-1f","broadcasts":[],"replies":[["push:TGPWfjC1raphfw9scBsUjU/0/doc_append","ok"]],"endsRoom":false}', '2027-01-02 00:21:03.088606+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:0', 1, '7f1d13c5d933625c-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:07.629686+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:11', 1, '7f1d13c5d933625c-2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:07.630157+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:11', 2, '7f1d13c5d933625c-3', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:07.637121+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:59', 1, '7f1d13c5d933625c-4', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:07.641787+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:63', 1, '7f1d13c5d933625c-5', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:07.646092+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 1, '5e9d11afce61b4b1-2', '{"format":1,"version":1,"tag":"5e9d11afce61b4b1-2","parent":null,"broadcasts":[],"replies":[["5e9d11afce61b4b1-1","ok",{"count":1}]],"endsRoom":false}', '2027-01-02 00:21:12.238108+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 2, '5e9d11afce61b4b1-4', '{"format":1,"version":2,"tag":"5e9d11afce61b4b1-4","parent":"5e9d11afce61b4b1-2","broadcasts":[],"replies":[["5e9d11afce61b4b1-3","ok"]],"endsRoom":false}', '2027-01-02 00:21:12.245776+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 1, '5e9d11afce61b4b1-6', '{"format":1,"version":1,"tag":"5e9d11afce61b4b1-6","parent":null,"broadcasts":[],"replies":[["5e9d11afce61b4b1-5","ok",{"count":1}]],"endsRoom":false}', '2027-01-02 00:21:12.25092+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 2, '5e9d11afce61b4b1-8', '{"format":1,"version":2,"tag":"5e9d11afce61b4b1-8","parent":"5e9d11afce61b4b1-6","broadcasts":[],"replies":[["5e9d11afce61b4b1-7","ok"]],"endsRoom":true}', '2027-01-02 00:21:12.25472+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, '5e9d11afce61b4b1-9', '{"format":1,"version":1,"tag":"5e9d11afce61b4b1-9","parent":null,"broadcasts":[],"replies":[["call:first/write","ok",{"count":1}]],"endsRoom":false}', '2027-01-02 00:21:12.259434+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 2, '5e9d11afce61b4b1-a', '{"format":1,"version":2,"tag":"5e9d11afce61b4b1-a","parent":"5e9d11afce61b4b1-9","broadcasts":[],"replies":[["call:refused/refuse","error",{"count":1}]],"endsRoom":false}', '2027-01-02 00:21:12.262547+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 3, '5e9d11afce61b4b1-b', '{"format":1,"version":3,"tag":"5e9d11afce61b4b1-b","parent":"5e9d11afce61b4b1-a","broadcasts":[],"replies":[["call:invalid/write","error",{"reason":"invalid payload","issues":[{"message":"Invalid input: expected string, received undefined","path":["text"]}]},true]],"endsRoom":false}', '2027-01-02 00:21:12.266226+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 4, '5e9d11afce61b4b1-c', '{"format":1,"version":4,"tag":"5e9d11afce61b4b1-c","parent":"5e9d11afce61b4b1-b","broadcasts":[],"replies":[["push:_c791nERzmOS4WI9VB1HN2/0/write","ok",{"count":2}]],"endsRoom":false}', '2027-01-02 00:21:12.296812+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 5, '5e9d11afce61b4b1-e', '{"format":1,"version":5,"tag":"5e9d11afce61b4b1-e","parent":"5e9d11afce61b4b1-c","broadcasts":[{"event":"noted","payload":{"text":"in the history"},"historyId":"room#5e9d11afce61b4b1-e#5#0"}],"replies":[["5e9d11afce61b4b1-d","ok"]],"endsRoom":false}', '2027-01-02 00:21:12.30413+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 6, '5e9d11afce61b4b1-g', '{"format":1,"version":6,"tag":"5e9d11afce61b4b1-g","parent":"5e9d11afce61b4b1-e","broadcasts":[],"replies":[["5e9d11afce61b4b1-f","ok"]],"endsRoom":false}', '2027-01-02 00:21:12.314372+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:5e9d11afce61b4b1', 1, '5e9d11afce61b4b1-k', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-02 00:21:12.320008+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 7, '5e9d11afce61b4b1-i', '{"format":1,"version":7,"tag":"5e9d11afce61b4b1-i","parent":"5e9d11afce61b4b1-g","broadcasts":[],"replies":[["5e9d11afce61b4b1-h","ok"]],"endsRoom":false}', '2027-01-02 00:21:12.321587+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 8, '5e9d11afce61b4b1-m', '{"format":1,"version":8,"tag":"5e9d11afce61b4b1-m","parent":"5e9d11afce61b4b1-i","broadcasts":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#5e9d11afce61b4b1-m#8#0"}],"replies":[["5e9d11afce61b4b1-l","ok"]],"endsRoom":false}', '2027-01-02 00:21:12.328615+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_format', 'simurgh', '"phx_format"', 'e7922ec35bf1a67c-2', '{"value":{"roomFormat":2,"isGuess":false},"tag":"e7922ec35bf1a67c-2","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:table', 'simurgh', '"game:table"', 'e7922ec35bf1a67c-t', '{"format":1,"version":4,"tag":"e7922ec35bf1a67c-t","status":"open","epoch":"e7922ec35bf1a67c-l","storeEpoch":"d0f281b48ad7be33x739","state":{"log":["enter ann","enter bob"],"text":"","marks":{}},"revision":4,"stateVersion":1,"jobs":[{"name":"phx_member","key":"hT4QN7qi8Qp2BbQbWiRxkT","dueAtMs":100000000000000,"attempts":0,"member":{"user":"ann","assigns":{"name":"ann"},"bytes":39,"processes":["e7922ec35bf1a67c"]}},{"name":"phx_member","key":"VfFbB1K-Ye74CQuhSqLpfj","dueAtMs":4731436860000,"attempts":0,"member":{"user":"bob","assigns":{"name":"bob"},"bytes":39,"processes":[]}}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:0:game:large', 'simurgh', '"phx_snapshot:0:game:large"', '1-e7922ec35bf1a67c-a-e7922ec35bf1a67c-d', '{"format":2,"tag":"1-e7922ec35bf1a67c-a-e7922ec35bf1a67c-d","state":{"log":["small"],"text":"01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789 and more","marks":{"old":1}}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'simurgh', '"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"', '3e76f06a52086a84-1', '{"format":1,"version":2,"tag":"3e76f06a52086a84-1","status":"open","epoch":"e7922ec35bf1a67c-j","storeEpoch":"d0f281b48ad7be33x739","revision":2,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"long"},"historyId":"room#e7922ec35bf1a67c-j#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"state":{"log":["set"],"text":"","marks":{}}}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster', 'simurgh', '"phx_cluster"', '41bcff4e62db27c2-1', '{"value":{"mark":"7ecdbd2a4fa86ec2","store":"test_8939_1 0f905f4fe2ab741e simurgh","node":"writer","patterns":["doc:*"],"renewedAtMs":1577836800000,"periodMs":10000},"tag":"41bcff4e62db27c2-1","version":2}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:large', 'simurgh', '"game:large"', 'e7922ec35bf1a67c-h', '{"format":2,"version":7,"tag":"e7922ec35bf1a67c-h","status":"open","epoch":"e7922ec35bf1a67c-4","storeEpoch":"d0f281b48ad7be33x739","revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"large"},"historyId":"room#e7922ec35bf1a67c-h#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"snapshot":{"slot":0,"tag":"1-e7922ec35bf1a67c-a-e7922ec35bf1a67c-d","version":4},"changes":[["set",["marks","new"],1],["delete",["marks","old"]],["splice",["log"],1,0,["large"]]]}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:e7922ec35bf1a67c', 'simurgh', '"phx_process:e7922ec35bf1a67c"', 'e7922ec35bf1a67c-m', '{"value":4731436805000,"tag":"e7922ec35bf1a67c-m","version":1}', 4731436805000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:busy', 'simurgh', '"game:busy"', 'e7922ec35bf1a67c-12', '{"format":1,"version":4,"tag":"e7922ec35bf1a67c-12","status":"open","epoch":"e7922ec35bf1a67c-v","storeEpoch":"d0f281b48ad7be33x739","state":{"log":[],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"ring","key":"bell","dueAtMs":4731436860000,"attempts":0},{"name":"work","key":"job","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"e7922ec35bf1a67c-13","holder":"e7922ec35bf1a67c"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:over', 'simurgh', '"game:over"', 'e7922ec35bf1a67c-1n', '{"format":1,"version":7,"tag":"e7922ec35bf1a67c-1n","status":"open","epoch":"e7922ec35bf1a67c-1n","storeEpoch":"d0f281b48ad7be33x739","state":{"log":["the next game"],"text":"","marks":{}},"revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#e7922ec35bf1a67c-1n#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_attended:e7922ec35bf1a67c:0', 'simurgh', '"phx_attended:e7922ec35bf1a67c:0"', 'e7922ec35bf1a67c-1q', '{"value":["game:table","game:erased"],"tag":"e7922ec35bf1a67c-1q","version":3}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_last:e7922ec35bf1a67c-1f:game:over', 'simurgh', '"phx_last:e7922ec35bf1a67c-1f:game:over"', 'e7922ec35bf1a67c-1k', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-1k","status":"open","epoch":"e7922ec35bf1a67c-1h","storeEpoch":"d0f281b48ad7be33x739","state":{"log":["enter cat"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"save","key":"","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"e7922ec35bf1a67c-1l","holder":"e7922ec35bf1a67c"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4732041600000}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:e7922ec35bf1a67c-15:game:over', 'simurgh', '"phx_ended:e7922ec35bf1a67c-15:game:over"', 'e7922ec35bf1a67c-1j', '{"value":{"last":{"format":1,"version":5,"tag":"e7922ec35bf1a67c-1f","status":"ended","epoch":"e7922ec35bf1a67c-15","storeEpoch":"d0f281b48ad7be33x739","revision":2,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[{"name":"phx_member","key":"mcOzEntp8TAoy7xkHni_Xz","dueAtMs":100000000000000,"attempts":0,"member":{"user":"cat","assigns":{"name":"cat"},"bytes":39,"processes":["e7922ec35bf1a67c"]}}],"left":[]},"state":{"log":["enter cat"],"text":"","marks":{}}}},"tag":"e7922ec35bf1a67c-1j","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:e7922ec35bf1a67c-1p:game:erased', 'simurgh', '"phx_ended:e7922ec35bf1a67c-1p:game:erased"', 'e7922ec35bf1a67c-1w', '{"value":{},"tag":"e7922ec35bf1a67c-1w","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:erased', 'simurgh', '"game:erased"', 'e7922ec35bf1a67c-1y', '{"format":1,"version":5,"tag":"e7922ec35bf1a67c-1y","status":"ended","epoch":"e7922ec35bf1a67c-1y","storeEpoch":"d0f281b48ad7be33x739","state":null,"revision":5,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000}', 4731436950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:ending', 'simurgh', '"game:ending"', 'e7922ec35bf1a67c-22', '{"format":1,"version":2,"tag":"e7922ec35bf1a67c-22","status":"ended","epoch":"e7922ec35bf1a67c-20","storeEpoch":"d0f281b48ad7be33x739","state":{"log":["the last move"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"phx_last","key":"e7922ec35bf1a67c-22","dueAtMs":4731436800000,"attempts":0,"last":{"tasks":[{"name":"save","key":"","dueAtMs":4731436800000,"attempts":0}],"stateVersion":1}}],"outbox":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#e7922ec35bf1a67c-20#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[],"left":[]}}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:imported', 'simurgh', '"game:imported"', '8de1c9308c4a398f-2', '{"format":1,"version":1,"tag":"8de1c9308c4a398f-2","storeEpoch":"d0f281b48ad7be33x739","status":"open","epoch":"8de1c9308c4a398f-2","revision":1,"state":{"log":[],"text":"","marks":{}},"stateVersion":1,"jobs":[{"name":"phx_member","key":"imported","dueAtMs":1798849106953,"attempts":0,"member":{"user":"eve","assigns":{"name":"eve"},"bytes":39,"processes":[]},"isImported":true}],"outbox":[],"committedAtMs":1798849106958,"expiresAtMs":null}', 1798849106953);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_note:3e76f06a52086a84-2', 'simurgh', '"phx_note:3e76f06a52086a84-2"', '3e76f06a52086a84-3', '{"value":{"request":"tellOfCommit","room":"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong","takenUntilMs":0},"tag":"3e76f06a52086a84-3","version":1}', 1798849107384);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:0:doc:minutes', 'simurgh', '"phx_snapshot:0:doc:minutes"', '1-41bcff4e62db27c2-4-41bcff4e62db27c2-6', '{"format":2,"tag":"1-41bcff4e62db27c2-4-41bcff4e62db27c2-6","state":{"merged":["AAAFs+G2yAsAAAEE0SzMLE1pbnV0ZXMgb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gAIxZAQEAAAEBAAA="],"updates":[],"bytesLeft":2549,"unsavedEdits":0,"isSaving":false}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:1:doc:minutes', 'simurgh', '"phx_snapshot:1:doc:minutes"', '1-41bcff4e62db27c2-t-41bcff4e62db27c2-v', '{"format":2,"tag":"1-41bcff4e62db27c2-t-41bcff4e62db27c2-v","state":{"merged":["AAAFs+G2yAsAAAEE0SzMLE1pbnV0ZXMgb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gAIxZAQEAAAEBAAA="],"updates":["AQHR7avgDgCE87Cb5AXLLAFaAA==","AQHR7avgDgGE0e2r4A4AAW8A","AQHR7avgDgKE0e2r4A4BAsOrAA==","AQHR7avgDgOE0e2r4A4CASAA","AQHR7avgDgSE0e2r4A4DAWEA","AQHR7avgDgWE0e2r4A4EAWcA","AQHR7avgDgaE0e2r4A4FAXIA","AQHR7avgDgeE0e2r4A4GAWUA","AQHR7avgDgiE0e2r4A4HAWUA","AQHR7avgDgmE0e2r4A4IAXMA","AQHR7avgDgqE0e2r4A4JASwA","AQHR7avgDguE0e2r4A4KASAA","AQHR7avgDgyE0e2r4A4LAWEA","AQHR7avgDg2E0e2r4A4MAW4A","AQHR7avgDg6E0e2r4A4NAWQA","AQHR7avgDg+E0e2r4A4OASAA","AQHR7avgDhCE0e2r4A4PAXMA","AQHR7avgDhGE0e2r4A4QAW8A","AQHR7avgDhKE0e2r4A4RASAA","AQHR7avgDhOE0e2r4A4SAWQA","AQHR7avgDhSE0e2r4A4TAW8A","AQHR7avgDhWE0e2r4A4UAWUA","AQHR7avgDhaE0e2r4A4VAXMA","AQHR7avgDheE0e2r4A4WASAA"],"bytesLeft":1893,"unsavedEdits":24,"isSaving":true,"savingSinceMs":1577836800000}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:doc:minutes', 'simurgh', '"doc:minutes"', '41bcff4e62db27c2-1g', '{"format":2,"version":47,"tag":"41bcff4e62db27c2-1g","status":"open","epoch":"41bcff4e62db27c2-4","storeEpoch":"4c60bab3615b25a1x831","revision":47,"stateVersion":2,"jobs":[{"name":"doc_save_due","key":"","dueAtMs":1577836802000,"attempts":0},{"name":"doc_purge","key":"","dueAtMs":1577836845000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null,"snapshot":{"slot":1,"tag":"1-41bcff4e62db27c2-t-41bcff4e62db27c2-v","version":25},"changes":[["splice",["updates"],24,0,["AQHR7avgDhiE0e2r4A4XAWUA"]],["set",["bytesLeft"],1866],["set",["unsavedEdits"],25],["splice",["updates"],25,0,["AQHR7avgDhmE0e2r4A4YAXYA"]],["set",["bytesLeft"],1839],["set",["unsavedEdits"],26],["splice",["updates"],26,0,["AQHR7avgDhqE0e2r4A4ZAWUA"]],["set",["bytesLeft"],1812],["set",["unsavedEdits"],27],["splice",["updates"],27,0,["AQHR7avgDhuE0e2r4A4aAXIA"]],["set",["bytesLeft"],1785],["set",["unsavedEdits"],28],["splice",["updates"],28,0,["AQHR7avgDhyE0e2r4A4bAXkA"]],["set",["bytesLeft"],1758],["set",["unsavedEdits"],29],["splice",["updates"],29,0,["AQHR7avgDh2E0e2r4A4cAWIA"]],["set",["bytesLeft"],1731],["set",["unsavedEdits"],30],["splice",["updates"],30,0,["AQHR7avgDh6E0e2r4A4dAW8A"]],["set",["bytesLeft"],1704],["set",["unsavedEdits"],31],["splice",["merged"],1,0,["AAAQkdvXwB2z4bbIC9Hb18AdHQiWsgHWsgEDHAABhCQhWm/DqyBhZ3JlZXMsIGFuZCBzbyBkb2VzIGV2ZXJ5Ym9kQR4AAAABIAAA"]],["set",["updates"],[]],["set",["bytesLeft"],2446],["set",["unsavedEdits"],32],["set",["updates"],["AQHR7avgDiCE0e2r4A4fAXkA"]],["set",["bytesLeft"],2419],["set",["unsavedEdits"],33],["splice",["updates"],1,0,["AQHR7avgDiGE0e2r4A4gASAA"]],["set",["bytesLeft"],2392],["set",["unsavedEdits"],34],["splice",["updates"],2,0,["AQHR7avgDiKE0e2r4A4hAWUA"]],["set",["bytesLeft"],2365],["set",["unsavedEdits"],35],["splice",["updates"],3,0,["AQHR7avgDiOE0e2r4A4iAWwA"]],["set",["bytesLeft"],2338],["set",["unsavedEdits"],36],["splice",["updates"],4,0,["AQHR7avgDiSE0e2r4A4jAXMA"]],["set",["bytesLeft"],2311],["set",["unsavedEdits"],37],["splice",["updates"],5,0,["AQHR7avgDiWE0e2r4A4kAWUA"]],["set",["bytesLeft"],2284],["set",["unsavedEdits"],38],["splice",["updates"],6,0,["AQHR7avgDiaE0e2r4A4lASAA"]],["set",["bytesLeft"],2257],["set",["unsavedEdits"],39],["splice",["updates"],7,0,["AQHR7avgDieE0e2r4A4mAWgA"]],["set",["bytesLeft"],2230],["set",["unsavedEdits"],40],["splice",["updates"],8,0,["AQHR7avgDiiE0e2r4A4nAWUA"]],["set",["bytesLeft"],2203],["set",["unsavedEdits"],41],["splice",["updates"],9,0,["AQHR7avgDimE0e2r4A4oAXIA"]],["set",["bytesLeft"],2176],["set",["unsavedEdits"],42],["splice",["updates"],10,0,["AQHR7avgDiqE0e2r4A4pAWUA"]],["set",["bytesLeft"],2149],["set",["unsavedEdits"],43],["splice",["updates"],11,0,["AQHR7avgDiuE0e2r4A4qAS4A"]],["set",["bytesLeft"],2122],["set",["unsavedEdits"],44],["splice",["updates"],12,0,["AQHR7avgDiyE0e2r4A4rASAA"]],["set",["bytesLeft"],2095],["set",["unsavedEdits"],45],["splice",["updates"],13,0,["AQPR7avgDi1G87Cb5AUABGJvbGQEdHJ1ZcbzsJvkBQbzsJvkBQcEYm9sZARudWxsKAEEbWV0YQV0aXRsZQF3BPCfmIAB87Cb5AUBBxI="]],["set",["bytesLeft"],1964],["set",["unsavedEdits"],46],["set",["purgeAtMs"],1577836845000]]}', 1577836802000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:0', 'simurgh', '"phx_cluster:revocations:0"', '7f1d13c5d933625c-1', '{"value":{"everyoneBeforeS":1577833200,"entries":[]},"tag":"7f1d13c5d933625c-1","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:11', 'simurgh', '"phx_cluster:revocations:11"', '7f1d13c5d933625c-3', '{"value":{"everyoneBeforeS":1577833200,"entries":[{"key":"user:Zoë","issuedBeforeS":1577836801}]},"tag":"7f1d13c5d933625c-3","version":2}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:59', 'simurgh', '"phx_cluster:revocations:59"', '7f1d13c5d933625c-4', '{"value":{"everyoneBeforeS":1577833200,"entries":[{"key":"socket:device:lost","issuedBeforeS":1577836801}]},"tag":"7f1d13c5d933625c-4","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:63', 'simurgh', '"phx_cluster:revocations:63"', '7f1d13c5d933625c-5', '{"value":{"everyoneBeforeS":1577833200,"entries":[{"key":"token:leaked","issuedBeforeS":1577836861}]},"tag":"7f1d13c5d933625c-5","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:quiet', 'simurgh', '"notes:quiet"', '5e9d11afce61b4b1-4', '{"format":1,"version":2,"tag":"5e9d11afce61b4b1-4","status":"open","epoch":"5e9d11afce61b4b1-2","storeEpoch":"4c60bab3615b25a1x831","state":{"texts":["quiet"]},"revision":1,"stateVersion":2,"jobs":[{"name":"ring","key":"far","dueAtMs":4731436800000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:ended', 'simurgh', '"notes:ended"', '5e9d11afce61b4b1-8', '{"format":1,"version":2,"tag":"5e9d11afce61b4b1-8","status":"ended","epoch":"5e9d11afce61b4b1-6","storeEpoch":"4c60bab3615b25a1x831","state":{"texts":["gone"]},"revision":1,"stateVersion":2,"jobs":[],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":1577836950000}', 1577836950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'simurgh', '"notes:Zoë''s 1.0"', '5e9d11afce61b4b1-m', '{"format":1,"version":8,"tag":"5e9d11afce61b4b1-m","status":"open","epoch":"5e9d11afce61b4b1-9","storeEpoch":"4c60bab3615b25a1x831","state":{"texts":["héllo","from a client"]},"revision":4,"stateVersion":2,"jobs":[{"name":"ring","key":"bell","dueAtMs":1577836800500,"attempts":0},{"name":"work","key":"job","dueAtMs":1577836860000,"attempts":1,"lease":{"id":"5e9d11afce61b4b1-j","holder":"5e9d11afce61b4b1"}}],"outbox":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#5e9d11afce61b4b1-m#8#0"}],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836800500);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:5e9d11afce61b4b1', 'simurgh', '"phx_process:5e9d11afce61b4b1"', '5e9d11afce61b4b1-k', '{"value":1577836805000,"tag":"5e9d11afce61b4b1-k","version":1}', 1577836805000);


INSERT INTO simurgh.store (id, format, is_new) VALUES ('0f905f4fe2ab741e', 1, true);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, '4c60bab3615b25a1');


INSERT INTO simurgh.store_runs (started_at_ms) VALUES (1798849097651);


INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:handed-over', '', 0, 0, '', '2027-01-03 00:18:23.788256+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:large', 'e8ffb50fe86c2efb3', 2, 46, 'd0f281b48ad7be33x739', '2226-11-15 00:18:24.199485+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'e941861cb73c2efb3', 1, 22, 'd0f281b48ad7be33x739', '2226-11-15 00:18:24.246088+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:table', 'e891c23401bc2efb3', 0, 0, 'd0f281b48ad7be33x739', '2226-11-15 00:18:24.267113+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:over', 'e70a48ce9d1c2efb3', 1, 31, 'd0f281b48ad7be33x739', '2226-11-15 00:18:24.365013+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:erased', 'ec6e96fdfd6c2efb3', 2, 30, 'd0f281b48ad7be33x739', '2226-11-15 00:18:24.411602+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:ending', 'e08a603f441c2efb3', 1, 31, 'd0f281b48ad7be33x739', '2226-11-15 00:18:26.458986+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:chat:1', 'ef5791ef389c2efb3', 3, 83, '4c60bab3615b25a1x831', '2226-11-15 00:18:42.140746+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'edbdf33d476c2efb3', 1, 33, '4c60bab3615b25a1x831', '2226-11-15 00:18:42.2749+00');


SELECT pg_catalog.setval('simurgh.committed_n_seq', 11, true);


SELECT pg_catalog.setval('simurgh.outbox_id_seq', 12, true);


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


