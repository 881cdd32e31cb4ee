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


INSERT INTO simurgh.committed (n, id, at) VALUES (4, 4, '2027-01-05 13:31:16.172909+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (5, 7, '2027-01-05 13:31:16.182351+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (6, 6, '2027-01-05 13:31:16.183786+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (7, 8, '2027-01-05 13:31:16.184336+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (8, 9, '2027-01-05 13:31:16.184809+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (9, 10, '2027-01-05 13:31:16.185363+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (10, 11, '2027-01-05 13:31:16.187628+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (11, 12, '2027-01-05 13:31:16.188044+00');


INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583944, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:21.583944+00', '2027-01-05 13:31:21.583944+00', '2027-01-05 13:31:21.583944+00', 200, '\x');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583945, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:21.597791+00', '2027-01-05 13:31:21.617791+00', '2027-01-05 13:31:21.583944+00', 509, '\x0000090000005d73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2234396362303565333036613734643332222c2276657273696f6e223a312c22686973746f7279223a66616c73657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583946, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:21.603942+00', '2027-01-05 13:31:21.623942+00', '2027-01-05 13:31:21.583944+00', 817, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2234396362303565333036613734643332222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583947, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:21.606892+00', '2027-01-05 13:31:21.626892+00', '2027-01-05 13:31:21.583944+00', 1300, '\x00001a000000fa73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227374617274696e67222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302c227273734279746573223a3235373637313136387d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a353430342e3130303935342c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2272656c65617365223a372c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583948, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:21.610014+00', '2027-01-05 13:31:21.630014+00', '2027-01-05 13:31:21.583944+00', 2541, '\x000013000001e273696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2239303331323765386235643236303139222c2273746f7265223a22706f7374677265733a20746573745f31313134355f3120396531626537613633346263373563382073696d75726768222c227374616765223a227374617274696e67222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a382e3931303637353939393939393531322c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f31313134355f3120396531626537613633346263373563382073696d75726768223a382e3731323731343030303030303233337d2c226d61726b73223a5b2239616539323161613138383837353535222c2239616539323161613138383837353535225d7d000013000001fb73696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2239303331323765386235643236303139222c2273746f7265223a22706f7374677265733a20746573745f31313134355f3120396531626537613633346263373563382073696d75726768222c227374616765223a227265616479222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c227374617274656441744d73223a343733313433363830303030302c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a392e3438313834373939393939393434352c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f31313134355f3120396531626537613633346263373563382073696d75726768223a392e3138383436363939393939393934367d2c226d61726b73223a5b2239616539323161613138383837353535222c2239616539323161613138383837353535225d7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583949, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:22.608547+00', '2027-01-05 13:31:22.608547+00', '2027-01-05 13:31:21.583944+00', 2849, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2234396362303565333036613734643332222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583950, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:22.876129+00', '2027-01-05 13:31:22.876129+00', '2027-01-05 13:31:21.583944+00', 3347, '\x00001a0000010973696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302e30393335313732393233333830343639312c227273734279746573223a3235363938373133367d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a363635312e3030353838372c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2272656c65617365223a372c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583951, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:22.915255+00', '2027-01-05 13:31:22.915255+00', '2027-01-05 13:31:21.583944+00', 3719, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656562373639386161336136306330303439206562373639386161336136306330303439203120323720726f6f6d23393033313237653862356432363031392d3423312330000004736169647b2274657874223a22736d616c6c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583952, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:22.931044+00', '2027-01-05 13:31:22.951044+00', '2027-01-05 13:31:21.583944+00', 4091, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656562373639386161336136306330303439206562373639386161336136306330303439203220323720726f6f6d23393033313237653862356432363031392d6823372330000004736169647b2274657874223a226c61726765227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583953, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:22.954814+00', '2027-01-05 13:31:22.954814+00', '2027-01-05 13:31:21.583944+00', 4462, '\x0000410000006373696d757267683a743a7068785f686973746f72793a624d6b4931725256337149353634645161334636777a4e37335770506c7a5338374736594e42714d775f450100066e6f746963656530653862646563613265306330303439206530653862646563613265306330303439203120323720726f6f6d23393033313237653862356432363031392d6a23312330000004736169647b2274657874223a226c6f6e67227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583954, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:23.610025+00', '2027-01-05 13:31:23.610025+00', '2027-01-05 13:31:21.583944+00', 4770, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2234396362303565333036613734643332222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583955, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:23.649248+00', '2027-01-05 13:31:23.649248+00', '2027-01-05 13:31:21.583944+00', 5151, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a734a686e395f5636676a5a6131384d4d322d36666d446e414f6b6d5468795049397a466b736c513843776f0100066e6f746963656537663433356532343635306330303439206537663433356532343635306330303439203120323820726f6f6d23393033313237653862356432363031392d316e23372330000004736169647b2274657874223a22746865206e6578742067616d65227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583956, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:23.679488+00', '2027-01-05 13:31:23.679488+00', '2027-01-05 13:31:21.583944+00', 5531, '\x0000410000006c73696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f746963656534643335323761366533306330303439206534643335323761366533306330303439203120323820726f6f6d23393033313237653862356432363031392d317523332330000004736169647b2274657874223a22636f6e666964656e7469616c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583957, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:23.685991+00', '2027-01-05 13:31:23.705991+00', '2027-01-05 13:31:21.583944+00', 5780, '\x00001e0000000c73696d757267683a743a7068785f726f6f6d3a67616d653a6572617365640000076368616e6765647b7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583958, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:23.853412+00', '2027-01-05 13:31:23.853412+00', '2027-01-05 13:31:21.583944+00', 6277, '\x00001a0000010873696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a332c227175657565644279746573223a302c226576656e744c6f6f70223a302e373731303035363739383935363034352c227273734279746573223a3239363032323031367d2c22636f6e6e65637473546f74616c223a342c226e616d65223a22777269746572222c2273656e7441744d73223a373635312e3838363435372c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2272656c65617365223a372c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583959, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:24.607864+00', '2027-01-05 13:31:24.607864+00', '2027-01-05 13:31:21.583944+00', 6585, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2234396362303565333036613734643332222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583960, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:25.60757+00', '2027-01-05 13:31:25.60757+00', '2027-01-05 13:31:21.583944+00', 6893, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2234396362303565333036613734643332222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1799155881583961, 'simurgh', 'a7e114271507d4b7', '2027-01-05 13:31:25.69597+00', '2027-01-05 13:31:25.69597+00', '2027-01-05 13:31:21.583944+00', 7267, '\x0000410000006673696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f7469636565346433353237613665333063303034392065346433353237613665333063303034392032203532206761703a6572617365643a35332e372e3138392e302e3137372e31312e3133322e3138312e3233392e3131392e3231302e313930');


INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 1, 'eb7698aa3a60c0049', 'eb7698aa3a60c0049', '"room#903127e8b5d26019-4#1#0"', '\x10179ed104a013c475dcdc59fca86977', '\x000004736169647b2274657874223a22736d616c6c227d', 23, '2126-12-12 13:31:22.904285+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 2, 'eb7698aa3a60c0049', 'eb7698aa3a60c0049', '"room#903127e8b5d26019-h#7#0"', '\xdf8fbe073830a4ebce91f75195c74e70', '\x000004736169647b2274657874223a226c61726765227d', 46, '2126-12-12 13:31:22.928133+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, 'e0e8bdeca2e0c0049', 'e0e8bdeca2e0c0049', '"room#903127e8b5d26019-j#1#0"', '\xb9127e22b7845a545aa8bc777db9a47d', '\x000004736169647b2274657874223a226c6f6e67227d', 22, '2126-12-12 13:31:22.937604+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:over', 1, 'e7f435e24650c0049', 'e7f435e24650c0049', '"room#903127e8b5d26019-1n#7#0"', '\xb49f43a19f69c15c65fe03a73fba2269', '\x000004736169647b2274657874223a22746865206e6578742067616d65227d', 31, '2126-12-12 13:31:23.647524+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 2, 'e4d3527a6e30c0049', 'e4d3527a6e30c0049', '"gap:erased:53.7.189.0.177.11.132.181.239.119.210.190"', '\xaa20035a4072b5a961e2217e8c40a8ef', '\x', 30, '2126-12-12 13:31:25.692663+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 1, 'e4d3527a6e30c0049', 'e4d3527a6e30c0049', '""', '\x1c5f910deb3a7998025d3435c4949e56', '\x', -4611686018427387904, '2126-12-12 13:31:23.675042+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:ending', 1, 'e2859a3fc230c0049', 'e2859a3fc230c0049', '"room#903127e8b5d26019-20#1#0"', '\xb60916cdd2879da96107a7552ec59f92', '\x000004736169647b2274657874223a22746865206c617374206d6f7665227d', 31, '2126-12-12 13:31:25.704162+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 1, 'ecd14adbf9c0c0049', 'ecd14adbf9c0c0049', '"m_O0l1jpasY7/1"', '\x938746d49e872fba3f84f3732eb0318f', '\x0100047361696400ff0a', 10, '2126-12-12 13:31:39.513433+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 2, 'ecd14adbf9c0c0049', 'ecd14adbf9c0c0049', '"4-VD2jmsYRWAw1sLBHj_uI/0"', '\x5617818f1e1eff085c0412480c9dcba4', '\x000004736169647b2274657874223a2269742773205c5c205c2271756f7465645c225c6ef09f9880227d', 52, '2126-12-12 13:31:39.555056+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 3, 'ecd14adbf9c0c0049', 'ecd14adbf9c0c0049', '"AbpXJJf3Y2Ld8RTTZGtuxB,FVPlExAt0VKMKG0K-otRrc/0"', '\x87c0ac40775ec84e5436b461a5233419', '\x000004736169647b2274657874223a22746f20746865206f7468657273227d', 83, '2126-12-12 13:31:39.568003+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'e828c425d930c0049', 'e828c425d930c0049', '"room#543819732c6777d7-e#5#0"', '\x8d4b87fe8d3a85e282accf487d84ecd4', '\x0000056e6f7465647b2274657874223a22696e2074686520686973746f7279227d', 33, '2126-12-12 13:31:39.638384+00');


INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (4, 'room:1', 'new_msg', '{"kind": "waiting"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (5, 'room:1', 'new_msg', '{"kind": "stranded"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (6, 'room:1', 'new_msg', '{"kind": "written first, committed second"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (7, 'room:1', 'new_msg', '{"kind": "written second, committed first"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (8, 'room:1', 'typing', '{"kind": "plain"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (9, 'room:1', 'new_msg', '{"kind": "text", "text": "it''s \\ \"quoted\", a: b\n😀"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (10, 'room:1', 'new_msg', '{"big": 9007199254740993, "kind": "values", "bytes": "\\x00ff"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (11, 'room:1', 'new_msg', '{}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (12, 'room:1', 'phx_error', '{"kind": "to be rejected"}');


INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (2, '2027-01-05 13:31:16.148062+00', 'phx_revocations', 'new_msg', '{"kind": "rejected topic"}', 'clients cannot join this topic');
INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (3, '2027-01-05 13:31:16.148301+00', 'room:1', 'phx_close', '{"kind": "rejected event"}', 'events cannot begin with phx_');


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 1, '903127e8b5d26019-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:51.61597+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_format', 1, '903127e8b5d26019-2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:52.125441+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 1, '903127e8b5d26019-4', '{"format":1,"version":1,"tag":"903127e8b5d26019-4","parent":null,"broadcasts":[{"event":"said","payload":{"text":"small"},"historyId":"room#903127e8b5d26019-4#1#0"}],"replies":[["903127e8b5d26019-3","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.892908+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 2, '903127e8b5d26019-6', '{"format":1,"version":2,"tag":"903127e8b5d26019-6","parent":"903127e8b5d26019-4","broadcasts":[],"replies":[["903127e8b5d26019-5","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.91118+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 3, '903127e8b5d26019-8', '{"format":1,"version":3,"tag":"903127e8b5d26019-8","parent":"903127e8b5d26019-6","broadcasts":[],"replies":[["903127e8b5d26019-7","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.915909+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 4, '903127e8b5d26019-a', '{"format":1,"version":4,"tag":"903127e8b5d26019-a","parent":"903127e8b5d26019-8","broadcasts":[],"replies":[["903127e8b5d26019-9","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.918088+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:0:game:large', 1, '1-903127e8b5d26019-a-903127e8b5d26019-d', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:52.920904+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 5, '903127e8b5d26019-c', '{"format":1,"version":5,"tag":"903127e8b5d26019-c","parent":"903127e8b5d26019-a","broadcasts":[],"replies":[["903127e8b5d26019-b","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.921923+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 6, '903127e8b5d26019-f', '{"format":1,"version":6,"tag":"903127e8b5d26019-f","parent":"903127e8b5d26019-c","broadcasts":[],"replies":[["903127e8b5d26019-e","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.924088+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 7, '903127e8b5d26019-h', '{"format":1,"version":7,"tag":"903127e8b5d26019-h","parent":"903127e8b5d26019-f","broadcasts":[{"event":"said","payload":{"text":"large"},"historyId":"room#903127e8b5d26019-h#7#0"}],"replies":[["903127e8b5d26019-g","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.926098+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, '903127e8b5d26019-j', '{"format":1,"version":1,"tag":"903127e8b5d26019-j","parent":null,"broadcasts":[{"event":"said","payload":{"text":"long"},"historyId":"room#903127e8b5d26019-j#1#0"}],"replies":[["903127e8b5d26019-i","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.929462+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 1, '903127e8b5d26019-l', '{"format":1,"version":1,"tag":"903127e8b5d26019-l","parent":null,"broadcasts":[],"replies":[["903127e8b5d26019-k","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.9753+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:903127e8b5d26019', 1, '903127e8b5d26019-m', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:52.977346+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:903127e8b5d26019:0', 1, '903127e8b5d26019-n', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:52.979248+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 2, '903127e8b5d26019-p', '{"format":1,"version":2,"tag":"903127e8b5d26019-p","parent":"903127e8b5d26019-l","broadcasts":[],"replies":[["903127e8b5d26019-o","ok"]],"endsRoom":false}', '2027-01-05 13:33:52.981722+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 3, '903127e8b5d26019-r', '{"format":1,"version":3,"tag":"903127e8b5d26019-r","parent":"903127e8b5d26019-p","broadcasts":[],"replies":[["903127e8b5d26019-q","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.007614+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 4, '903127e8b5d26019-t', '{"format":1,"version":4,"tag":"903127e8b5d26019-t","parent":"903127e8b5d26019-r","broadcasts":[],"replies":[["903127e8b5d26019-s","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.021321+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 1, '903127e8b5d26019-v', '{"format":1,"version":1,"tag":"903127e8b5d26019-v","parent":null,"broadcasts":[],"replies":[["903127e8b5d26019-u","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.03315+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 2, '903127e8b5d26019-y', '{"format":1,"version":2,"tag":"903127e8b5d26019-y","parent":"903127e8b5d26019-v","broadcasts":[],"replies":[["903127e8b5d26019-x","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.562026+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 3, '903127e8b5d26019-10', '{"format":1,"version":3,"tag":"903127e8b5d26019-10","parent":"903127e8b5d26019-y","broadcasts":[],"replies":[["903127e8b5d26019-z","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.578709+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 4, '903127e8b5d26019-12', '{"format":1,"version":4,"tag":"903127e8b5d26019-12","parent":"903127e8b5d26019-10","broadcasts":[],"replies":[["903127e8b5d26019-11","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.583407+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 1, '903127e8b5d26019-15', '{"format":1,"version":1,"tag":"903127e8b5d26019-15","parent":null,"broadcasts":[],"replies":[["903127e8b5d26019-14","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.59987+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:903127e8b5d26019:0', 2, '903127e8b5d26019-16', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:53.602096+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 2, '903127e8b5d26019-18', '{"format":1,"version":2,"tag":"903127e8b5d26019-18","parent":"903127e8b5d26019-15","broadcasts":[],"replies":[["903127e8b5d26019-17","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.60611+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 3, '903127e8b5d26019-1a', '{"format":1,"version":3,"tag":"903127e8b5d26019-1a","parent":"903127e8b5d26019-18","broadcasts":[],"replies":[["903127e8b5d26019-19","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.613941+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 4, '903127e8b5d26019-1d', '{"format":1,"version":4,"tag":"903127e8b5d26019-1d","parent":"903127e8b5d26019-1a","broadcasts":[],"replies":[["903127e8b5d26019-1c","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.622396+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 5, '903127e8b5d26019-1f', '{"format":1,"version":5,"tag":"903127e8b5d26019-1f","parent":"903127e8b5d26019-1d","broadcasts":[],"replies":[["903127e8b5d26019-1e","ok"]],"endsRoom":true}', '2027-01-05 13:33:53.625378+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:903127e8b5d26019-1f:game:over', 1, '903127e8b5d26019-1h', '{"format":1,"version":1,"tag":"903127e8b5d26019-1h","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:53.629149+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:903127e8b5d26019-15:game:over', 1, '903127e8b5d26019-1j', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:53.631145+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 6, '903127e8b5d26019-1i', '{"format":1,"version":6,"tag":"903127e8b5d26019-1i","parent":"903127e8b5d26019-1f","broadcasts":[],"replies":[["903127e8b5d26019-1g","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.632061+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:903127e8b5d26019-1f:game:over', 2, '903127e8b5d26019-1k', '{"format":1,"version":2,"tag":"903127e8b5d26019-1k","parent":"903127e8b5d26019-1h","broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:53.63467+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 7, '903127e8b5d26019-1n', '{"format":1,"version":7,"tag":"903127e8b5d26019-1n","parent":"903127e8b5d26019-1i","broadcasts":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#903127e8b5d26019-1n#7#0"}],"replies":[["903127e8b5d26019-1m","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.643907+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:903127e8b5d26019:0', 3, '903127e8b5d26019-1q', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:53.661195+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:903127e8b5d26019-1p:game:erased', 1, '903127e8b5d26019-1w', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:53.682034+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:erased', 5, '903127e8b5d26019-1y', '{"format":1,"version":5,"tag":"903127e8b5d26019-1y","parent":"903127e8b5d26019-1v","broadcasts":[],"replies":[["903127e8b5d26019-1x","ok"]],"endsRoom":false}', '2027-01-05 13:33:53.691633+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 1, '903127e8b5d26019-20', '{"format":1,"version":1,"tag":"903127e8b5d26019-20","parent":null,"broadcasts":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#903127e8b5d26019-20#1#0"}],"replies":[["903127e8b5d26019-1z","ok"]],"endsRoom":false}', '2027-01-05 13:33:55.698614+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 2, '903127e8b5d26019-22', '{"format":1,"version":2,"tag":"903127e8b5d26019-22","parent":"903127e8b5d26019-20","broadcasts":[],"replies":[["903127e8b5d26019-21","ok"]],"endsRoom":true}', '2027-01-05 13:33:55.705322+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:imported', 1, '6bce6fd275ba2d9b-2', '{"format":1,"version":1,"tag":"6bce6fd275ba2d9b-2","parent":null,"broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2027-01-05 13:33:56.105015+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 2, 'bd2f6201c6a9a59c-1', '{"format":1,"version":2,"tag":"bd2f6201c6a9a59c-1","parent":"903127e8b5d26019-j","broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2027-01-05 13:33:56.881164+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_note:bd2f6201c6a9a59c-2', 1, 'bd2f6201c6a9a59c-3', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:33:56.88485+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 2, 'a1a6b40c4106217e-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:02.588479+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 1, 'a1a6b40c4106217e-4', '{"format":1,"version":1,"tag":"a1a6b40c4106217e-4","parent":null,"broadcasts":[],"replies":[["a1a6b40c4106217e-2","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.694413+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 2, 'a1a6b40c4106217e-5', '{"format":1,"version":2,"tag":"a1a6b40c4106217e-5","parent":"a1a6b40c4106217e-4","broadcasts":[],"replies":[["push:B1c8sopfZPDwdcuR8FcEYP/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.720935+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 3, 'a1a6b40c4106217e-6', '{"format":1,"version":3,"tag":"a1a6b40c4106217e-6","parent":"a1a6b40c4106217e-5","broadcasts":[],"replies":[["push:qix8b_wmHn_6CxVE-jMuPF/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.730345+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 4, 'a1a6b40c4106217e-7', '{"format":1,"version":4,"tag":"a1a6b40c4106217e-7","parent":"a1a6b40c4106217e-6","broadcasts":[],"replies":[["push:XQ_kV7AWTvAbQa8dsukycR/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.737777+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 5, 'a1a6b40c4106217e-8', '{"format":1,"version":5,"tag":"a1a6b40c4106217e-8","parent":"a1a6b40c4106217e-7","broadcasts":[],"replies":[["push:WjAjMQC8OjVT4y0l1T9R70/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.744079+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 6, 'a1a6b40c4106217e-9', '{"format":1,"version":6,"tag":"a1a6b40c4106217e-9","parent":"a1a6b40c4106217e-8","broadcasts":[],"replies":[["push:T1sxEBoPiKjgwWBKBT1nhn/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.749879+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 7, 'a1a6b40c4106217e-a', '{"format":1,"version":7,"tag":"a1a6b40c4106217e-a","parent":"a1a6b40c4106217e-9","broadcasts":[],"replies":[["push:iM4c5MRAR1wND1Fpdc_07V/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.757568+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 8, 'a1a6b40c4106217e-b', '{"format":1,"version":8,"tag":"a1a6b40c4106217e-b","parent":"a1a6b40c4106217e-a","broadcasts":[],"replies":[["push:vmf_rvVuKLXqKw3ZM4K1WA/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.764321+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 9, 'a1a6b40c4106217e-c', '{"format":1,"version":9,"tag":"a1a6b40c4106217e-c","parent":"a1a6b40c4106217e-b","broadcasts":[],"replies":[["push:ZYxqthB_J06r7Pq6FtlEhZ/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.771348+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 10, 'a1a6b40c4106217e-d', '{"format":1,"version":10,"tag":"a1a6b40c4106217e-d","parent":"a1a6b40c4106217e-c","broadcasts":[],"replies":[["push:DzyK-LRfQhYE3QxLyrCGxV/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.778271+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 11, 'a1a6b40c4106217e-e', '{"format":1,"version":11,"tag":"a1a6b40c4106217e-e","parent":"a1a6b40c4106217e-d","broadcasts":[],"replies":[["push:NKlYJVnNFjE4J06wGo0XNn/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.78395+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 12, 'a1a6b40c4106217e-f', '{"format":1,"version":12,"tag":"a1a6b40c4106217e-f","parent":"a1a6b40c4106217e-e","broadcasts":[],"replies":[["push:a-LIemqDb6SunyOvtkLoCm/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.789966+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 13, 'a1a6b40c4106217e-g', '{"format":1,"version":13,"tag":"a1a6b40c4106217e-g","parent":"a1a6b40c4106217e-f","broadcasts":[],"replies":[["push:JrkojTdF6bLzAf1535p2li/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.795841+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 14, 'a1a6b40c4106217e-h', '{"format":1,"version":14,"tag":"a1a6b40c4106217e-h","parent":"a1a6b40c4106217e-g","broadcasts":[],"replies":[["push:l1y15roKgYfuWanlEiFjd7/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.8027+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 15, 'a1a6b40c4106217e-i', '{"format":1,"version":15,"tag":"a1a6b40c4106217e-i","parent":"a1a6b40c4106217e-h","broadcasts":[],"replies":[["push:OSZX6uqCazsbeIm6vdj5ZF/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.809554+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 16, 'a1a6b40c4106217e-j', '{"format":1,"version":16,"tag":"a1a6b40c4106217e-j","parent":"a1a6b40c4106217e-i","broadcasts":[],"replies":[["push:5-Ryrh0JV3aGjZAn6ogwp1/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.815177+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 17, 'a1a6b40c4106217e-k', '{"format":1,"version":17,"tag":"a1a6b40c4106217e-k","parent":"a1a6b40c4106217e-j","broadcasts":[],"replies":[["push:uimAnA8sST9o5CxBPg-4Qs/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.819581+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 18, 'a1a6b40c4106217e-l', '{"format":1,"version":18,"tag":"a1a6b40c4106217e-l","parent":"a1a6b40c4106217e-k","broadcasts":[],"replies":[["push:sjXaQzNl8JGswb0erSxnkK/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.825509+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 19, 'a1a6b40c4106217e-m', '{"format":1,"version":19,"tag":"a1a6b40c4106217e-m","parent":"a1a6b40c4106217e-l","broadcasts":[],"replies":[["push:dGQQ0dZ0oybxIbgxK7ZxO3/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.830594+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 20, 'a1a6b40c4106217e-n', '{"format":1,"version":20,"tag":"a1a6b40c4106217e-n","parent":"a1a6b40c4106217e-m","broadcasts":[],"replies":[["push:_26bkh0FfCjK_mWTIm_XKS/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.835654+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 21, 'a1a6b40c4106217e-o', '{"format":1,"version":21,"tag":"a1a6b40c4106217e-o","parent":"a1a6b40c4106217e-n","broadcasts":[],"replies":[["push:JHCjhaxpveLNqbCnhYwSq2/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.842908+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 22, 'a1a6b40c4106217e-p', '{"format":1,"version":22,"tag":"a1a6b40c4106217e-p","parent":"a1a6b40c4106217e-o","broadcasts":[],"replies":[["push:HAnInQWmceN3DU_axqkfTl/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.847009+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 23, 'a1a6b40c4106217e-q', '{"format":1,"version":23,"tag":"a1a6b40c4106217e-q","parent":"a1a6b40c4106217e-p","broadcasts":[],"replies":[["push:Pt51F-caEx-8KQd1BFnv1X/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.854446+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 24, 'a1a6b40c4106217e-r', '{"format":1,"version":24,"tag":"a1a6b40c4106217e-r","parent":"a1a6b40c4106217e-q","broadcasts":[],"replies":[["push:_oXk-0HfoTGQa9r9a5-at8/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.860028+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 25, 'a1a6b40c4106217e-s', '{"format":1,"version":25,"tag":"a1a6b40c4106217e-s","parent":"a1a6b40c4106217e-r","broadcasts":[],"replies":[["push:vfyEBO-nxPRrPrqvB2_Rhm/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.865272+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 26, 'a1a6b40c4106217e-t', '{"format":1,"version":26,"tag":"a1a6b40c4106217e-t","parent":"a1a6b40c4106217e-s","broadcasts":[],"replies":[["push:70Q5JNIj3pYukcsOTwhjqh/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.870364+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 27, 'a1a6b40c4106217e-u', '{"format":1,"version":27,"tag":"a1a6b40c4106217e-u","parent":"a1a6b40c4106217e-t","broadcasts":[],"replies":[["push:pjh1JBDyF1i7h3nIrZ1XOC/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.875823+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 28, 'a1a6b40c4106217e-v', '{"format":1,"version":28,"tag":"a1a6b40c4106217e-v","parent":"a1a6b40c4106217e-u","broadcasts":[],"replies":[["push:Vk7OvLVs1jxzpw5oXPeeri/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.880523+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 29, 'a1a6b40c4106217e-w', '{"format":1,"version":29,"tag":"a1a6b40c4106217e-w","parent":"a1a6b40c4106217e-v","broadcasts":[],"replies":[["push:_R46dJXFbAtKlcxrC_mrp5/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.885156+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 30, 'a1a6b40c4106217e-x', '{"format":1,"version":30,"tag":"a1a6b40c4106217e-x","parent":"a1a6b40c4106217e-w","broadcasts":[],"replies":[["push:ql_v2ooek8obA98-ZTmYHv/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.891067+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 31, 'a1a6b40c4106217e-y', '{"format":1,"version":31,"tag":"a1a6b40c4106217e-y","parent":"a1a6b40c4106217e-x","broadcasts":[],"replies":[["push:Pb8aiFXGJkOX1rGgTJjF9I/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.896817+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 32, 'a1a6b40c4106217e-z', '{"format":1,"version":32,"tag":"a1a6b40c4106217e-z","parent":"a1a6b40c4106217e-y","broadcasts":[],"replies":[["push:3lfm-TE6OJBLREhrD33DD-/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.902629+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 33, 'a1a6b40c4106217e-10', '{"format":1,"version":33,"tag":"a1a6b40c4106217e-10","parent":"a1a6b40c4106217e-z","broadcasts":[],"replies":[["push:VQRDuY6mrOhIeBOSumGtpQ/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.910837+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 34, 'a1a6b40c4106217e-11', '{"format":1,"version":34,"tag":"a1a6b40c4106217e-11","parent":"a1a6b40c4106217e-10","broadcasts":[],"replies":[["push:jOAg2c0KnVV_MgLxLIoanT/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.917766+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 35, 'a1a6b40c4106217e-12', '{"format":1,"version":35,"tag":"a1a6b40c4106217e-12","parent":"a1a6b40c4106217e-11","broadcasts":[],"replies":[["push:-Ntik5fnoYBGwM5Hqd5Jzz/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.92257+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 36, 'a1a6b40c4106217e-13', '{"format":1,"version":36,"tag":"a1a6b40c4106217e-13","parent":"a1a6b40c4106217e-12","broadcasts":[],"replies":[["push:KQf50dXGDPhuMJlhejSaK8/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.927422+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 37, 'a1a6b40c4106217e-14', '{"format":1,"version":37,"tag":"a1a6b40c4106217e-14","parent":"a1a6b40c4106217e-13","broadcasts":[],"replies":[["push:COG36lBgUrBJnvS0Q3wJk4/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.942293+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 38, 'a1a6b40c4106217e-15', '{"format":1,"version":38,"tag":"a1a6b40c4106217e-15","parent":"a1a6b40c4106217e-14","broadcasts":[],"replies":[["push:ii30zYyiyRiUHu6jilhKxm/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.947206+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 39, 'a1a6b40c4106217e-16', '{"format":1,"version":39,"tag":"a1a6b40c4106217e-16","parent":"a1a6b40c4106217e-15","broadcasts":[],"replies":[["push:LhtYUE5dQO1czki6iz4W7r/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.952686+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 40, 'a1a6b40c4106217e-17', '{"format":1,"version":40,"tag":"a1a6b40c4106217e-17","parent":"a1a6b40c4106217e-16","broadcasts":[],"replies":[["push:PbAikJRrT7-8ISF9Q-KZlS/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.957089+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 41, 'a1a6b40c4106217e-18', '{"format":1,"version":41,"tag":"a1a6b40c4106217e-18","parent":"a1a6b40c4106217e-17","broadcasts":[],"replies":[["push:ZCAvzAXVVIL2qc9QSmuoch/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.962653+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 42, 'a1a6b40c4106217e-19', '{"format":1,"version":42,"tag":"a1a6b40c4106217e-19","parent":"a1a6b40c4106217e-18","broadcasts":[],"replies":[["push:HJ0cCfUh9X-2EtAmVV9Nc1/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.968472+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 43, 'a1a6b40c4106217e-1a', '{"format":1,"version":43,"tag":"a1a6b40c4106217e-1a","parent":"a1a6b40c4106217e-19","broadcasts":[],"replies":[["push:lPZPT7uhSF1AhZx2sXz85G/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.97723+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 44, 'a1a6b40c4106217e-1b', '{"format":1,"version":44,"tag":"a1a6b40c4106217e-1b","parent":"a1a6b40c4106217e-1a","broadcasts":[],"replies":[["push:9gVlnGmmjF-Jsw6BilC3Pn/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.988765+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 45, 'a1a6b40c4106217e-1c', '{"format":1,"version":45,"tag":"a1a6b40c4106217e-1c","parent":"a1a6b40c4106217e-1b","broadcasts":[],"replies":[["push:S_o3xKZ1yRdh_YewN80AC3/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.994855+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 46, 'a1a6b40c4106217e-1d', '{"format":1,"version":46,"tag":"a1a6b40c4106217e-1d","parent":"a1a6b40c4106217e-1c","broadcasts":[],"replies":[["push:QsPMKJ30RjsuwnSXu_lE8n/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:02.998685+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 47, 'a1a6b40c4106217e-1e', '{"format":1,"version":47,"tag":"a1a6b40c4106217e-1e","parent":"a1a6b40c4106217e-1d","broadcasts":[],"replies":[["push:usdb0aqRaDStft-z2hhSai/0/doc_append","ok"]],"endsRoom":false}', '2027-01-05 13:34:03.006602+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:0', 1, '5fbe8a91c3d84408-1-pt76or-1fwayc2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:05.433594+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:11', 1, '5fbe8a91c3d84408-2-pt76or-1fwayc2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:05.433795+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:11', 2, '5fbe8a91c3d84408-3-cf9tn6-1n4k7cv', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:05.436639+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:59', 1, '5fbe8a91c3d84408-4-oil5gf-1u9ao7v', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:05.438472+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster:revocations:63', 1, '5fbe8a91c3d84408-5-11ychnh-r0r9yy', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:05.440227+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 1, '543819732c6777d7-2', '{"format":1,"version":1,"tag":"543819732c6777d7-2","parent":null,"broadcasts":[],"replies":[["543819732c6777d7-1","ok",{"count":1}]],"endsRoom":false}', '2027-01-05 13:34:09.589832+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 2, '543819732c6777d7-4', '{"format":1,"version":2,"tag":"543819732c6777d7-4","parent":"543819732c6777d7-2","broadcasts":[],"replies":[["543819732c6777d7-3","ok"]],"endsRoom":false}', '2027-01-05 13:34:09.594607+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 1, '543819732c6777d7-6', '{"format":1,"version":1,"tag":"543819732c6777d7-6","parent":null,"broadcasts":[],"replies":[["543819732c6777d7-5","ok",{"count":1}]],"endsRoom":false}', '2027-01-05 13:34:09.599931+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 2, '543819732c6777d7-8', '{"format":1,"version":2,"tag":"543819732c6777d7-8","parent":"543819732c6777d7-6","broadcasts":[],"replies":[["543819732c6777d7-7","ok"]],"endsRoom":true}', '2027-01-05 13:34:09.601852+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, '543819732c6777d7-9', '{"format":1,"version":1,"tag":"543819732c6777d7-9","parent":null,"broadcasts":[],"replies":[["call:first/write","ok",{"count":1}]],"endsRoom":false}', '2027-01-05 13:34:09.60481+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 2, '543819732c6777d7-a', '{"format":1,"version":2,"tag":"543819732c6777d7-a","parent":"543819732c6777d7-9","broadcasts":[],"replies":[["call:refused/refuse","error",{"count":1}]],"endsRoom":false}', '2027-01-05 13:34:09.606593+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 3, '543819732c6777d7-b', '{"format":1,"version":3,"tag":"543819732c6777d7-b","parent":"543819732c6777d7-a","broadcasts":[],"replies":[["call:invalid/write","error",{"reason":"invalid payload","issues":[{"message":"Invalid input: expected string, received undefined","path":["text"]}]},true]],"endsRoom":false}', '2027-01-05 13:34:09.608565+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 4, '543819732c6777d7-c', '{"format":1,"version":4,"tag":"543819732c6777d7-c","parent":"543819732c6777d7-b","broadcasts":[],"replies":[["push:_c791nERzmOS4WI9VB1HN2/0/write","ok",{"count":2}]],"endsRoom":false}', '2027-01-05 13:34:09.626791+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 5, '543819732c6777d7-e', '{"format":1,"version":5,"tag":"543819732c6777d7-e","parent":"543819732c6777d7-c","broadcasts":[{"event":"noted","payload":{"text":"in the history"},"historyId":"room#543819732c6777d7-e#5#0"}],"replies":[["543819732c6777d7-d","ok"]],"endsRoom":false}', '2027-01-05 13:34:09.63689+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 6, '543819732c6777d7-g', '{"format":1,"version":6,"tag":"543819732c6777d7-g","parent":"543819732c6777d7-e","broadcasts":[],"replies":[["543819732c6777d7-f","ok"]],"endsRoom":false}', '2027-01-05 13:34:09.642073+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:543819732c6777d7', 1, '543819732c6777d7-k', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2027-01-05 13:34:09.644521+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 7, '543819732c6777d7-i', '{"format":1,"version":7,"tag":"543819732c6777d7-i","parent":"543819732c6777d7-g","broadcasts":[],"replies":[["543819732c6777d7-h","ok"]],"endsRoom":false}', '2027-01-05 13:34:09.645119+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 8, '543819732c6777d7-m', '{"format":1,"version":8,"tag":"543819732c6777d7-m","parent":"543819732c6777d7-i","broadcasts":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#543819732c6777d7-m#8#0"}],"replies":[["543819732c6777d7-l","ok"]],"endsRoom":false}', '2027-01-05 13:34:09.6475+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_format', 'simurgh', '"phx_format"', '903127e8b5d26019-2', '{"value":{"roomFormat":2,"isGuess":false},"tag":"903127e8b5d26019-2","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:table', 'simurgh', '"game:table"', '903127e8b5d26019-t', '{"format":1,"version":4,"tag":"903127e8b5d26019-t","status":"open","epoch":"903127e8b5d26019-l","storeEpoch":"4ff4c054c43da58ex739","state":{"log":["enter ann","enter bob"],"text":"","marks":{}},"revision":4,"stateVersion":1,"jobs":[{"name":"phx_member","key":"hT4QN7qi8Qp2BbQbWiRxkT","dueAtMs":100000000000000,"attempts":0,"member":{"user":"ann","assigns":{"name":"ann"},"bytes":39,"processes":["903127e8b5d26019"]}},{"name":"phx_member","key":"VfFbB1K-Ye74CQuhSqLpfj","dueAtMs":4731436860000,"attempts":0,"member":{"user":"bob","assigns":{"name":"bob"},"bytes":39,"processes":[]}}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:0:game:large', 'simurgh', '"phx_snapshot:0:game:large"', '1-903127e8b5d26019-a-903127e8b5d26019-d', '{"format":2,"tag":"1-903127e8b5d26019-a-903127e8b5d26019-d","state":{"log":["small"],"text":"01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789 and more","marks":{"old":1}}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'simurgh', '"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"', 'bd2f6201c6a9a59c-1', '{"format":1,"version":2,"tag":"bd2f6201c6a9a59c-1","status":"open","epoch":"903127e8b5d26019-j","storeEpoch":"4ff4c054c43da58ex739","revision":2,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"long"},"historyId":"room#903127e8b5d26019-j#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"state":{"log":["set"],"text":"","marks":{}}}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster', 'simurgh', '"phx_cluster"', 'a1a6b40c4106217e-1', '{"value":{"mark":"9ae921aa18887555","store":"test_11145_1 9e1be7a634bc75c8 simurgh","node":"writer","patterns":["doc:*"],"renewedAtMs":1577836800000,"periodMs":10000},"tag":"a1a6b40c4106217e-1","version":2}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:large', 'simurgh', '"game:large"', '903127e8b5d26019-h', '{"format":2,"version":7,"tag":"903127e8b5d26019-h","status":"open","epoch":"903127e8b5d26019-4","storeEpoch":"4ff4c054c43da58ex739","revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"large"},"historyId":"room#903127e8b5d26019-h#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"snapshot":{"slot":0,"tag":"1-903127e8b5d26019-a-903127e8b5d26019-d","version":4},"changes":[["set",["marks","new"],1],["delete",["marks","old"]],["splice",["log"],1,0,["large"]]]}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:903127e8b5d26019', 'simurgh', '"phx_process:903127e8b5d26019"', '903127e8b5d26019-m', '{"value":4731436805000,"tag":"903127e8b5d26019-m","version":1}', 4731436805000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:busy', 'simurgh', '"game:busy"', '903127e8b5d26019-12', '{"format":1,"version":4,"tag":"903127e8b5d26019-12","status":"open","epoch":"903127e8b5d26019-v","storeEpoch":"4ff4c054c43da58ex739","state":{"log":[],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"ring","key":"bell","dueAtMs":4731436860000,"attempts":0},{"name":"work","key":"job","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"903127e8b5d26019-13","holder":"903127e8b5d26019"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:over', 'simurgh', '"game:over"', '903127e8b5d26019-1n', '{"format":1,"version":7,"tag":"903127e8b5d26019-1n","status":"open","epoch":"903127e8b5d26019-1n","storeEpoch":"4ff4c054c43da58ex739","state":{"log":["the next game"],"text":"","marks":{}},"revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#903127e8b5d26019-1n#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_attended:903127e8b5d26019:0', 'simurgh', '"phx_attended:903127e8b5d26019:0"', '903127e8b5d26019-1q', '{"value":["game:table","game:erased"],"tag":"903127e8b5d26019-1q","version":3}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:903127e8b5d26019-15:game:over', 'simurgh', '"phx_ended:903127e8b5d26019-15:game:over"', '903127e8b5d26019-1j', '{"value":{"last":{"format":1,"version":5,"tag":"903127e8b5d26019-1f","status":"ended","epoch":"903127e8b5d26019-15","storeEpoch":"4ff4c054c43da58ex739","revision":2,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[{"name":"phx_member","key":"mcOzEntp8TAoy7xkHni_Xz","dueAtMs":100000000000000,"attempts":0,"member":{"user":"cat","assigns":{"name":"cat"},"bytes":39,"processes":["903127e8b5d26019"]}}],"left":[]},"state":{"log":["enter cat"],"text":"","marks":{}}}},"tag":"903127e8b5d26019-1j","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_last:903127e8b5d26019-1f:game:over', 'simurgh', '"phx_last:903127e8b5d26019-1f:game:over"', '903127e8b5d26019-1k', '{"format":1,"version":2,"tag":"903127e8b5d26019-1k","status":"open","epoch":"903127e8b5d26019-1h","storeEpoch":"4ff4c054c43da58ex739","state":{"log":["enter cat"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"save","key":"","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"903127e8b5d26019-1l","holder":"903127e8b5d26019"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4732041600000}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:903127e8b5d26019-1p:game:erased', 'simurgh', '"phx_ended:903127e8b5d26019-1p:game:erased"', '903127e8b5d26019-1w', '{"value":{},"tag":"903127e8b5d26019-1w","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:erased', 'simurgh', '"game:erased"', '903127e8b5d26019-1y', '{"format":1,"version":5,"tag":"903127e8b5d26019-1y","status":"ended","epoch":"903127e8b5d26019-1y","storeEpoch":"4ff4c054c43da58ex739","state":null,"revision":5,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000}', 4731436950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:ending', 'simurgh', '"game:ending"', '903127e8b5d26019-22', '{"format":1,"version":2,"tag":"903127e8b5d26019-22","status":"ended","epoch":"903127e8b5d26019-20","storeEpoch":"4ff4c054c43da58ex739","state":{"log":["the last move"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"phx_last","key":"903127e8b5d26019-22","dueAtMs":4731436800000,"attempts":0,"last":{"tasks":[{"name":"save","key":"","dueAtMs":4731436800000,"attempts":0}],"stateVersion":1}}],"outbox":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#903127e8b5d26019-20#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[],"left":[]}}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:imported', 'simurgh', '"game:imported"', '6bce6fd275ba2d9b-2', '{"format":1,"version":1,"tag":"6bce6fd275ba2d9b-2","storeEpoch":"4ff4c054c43da58ex739","status":"open","epoch":"6bce6fd275ba2d9b-2","revision":1,"state":{"log":[],"text":"","marks":{}},"stateVersion":1,"jobs":[{"name":"phx_member","key":"imported","dueAtMs":1799155886093,"attempts":0,"member":{"user":"eve","assigns":{"name":"eve"},"bytes":39,"processes":[]},"isImported":true}],"outbox":[],"committedAtMs":1799155886096,"expiresAtMs":null}', 1799155886093);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_note:bd2f6201c6a9a59c-2', 'simurgh', '"phx_note:bd2f6201c6a9a59c-2"', 'bd2f6201c6a9a59c-3', '{"value":{"request":"tellOfCommit","room":"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong","takenUntilMs":0},"tag":"bd2f6201c6a9a59c-3","version":1}', 1799155886882);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:doc:minutes', 'simurgh', '"doc:minutes"', 'a1a6b40c4106217e-1e', '{"format":1,"version":47,"tag":"a1a6b40c4106217e-1e","status":"open","epoch":"a1a6b40c4106217e-4","storeEpoch":"372ffa0bf2b495e1x831","state":{"merged":["AAAFt66x7hYAAAEE0SzMLE1pbnV0ZXMgb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gAIxZAQEAAAEBAAA=","AAAQuKXvugW3rrHuFvil77oFHQiWsgHWsgEDHAABhCQhWm/DqyBhZ3JlZXMsIGFuZCBzbyBkb2VzIGV2ZXJ5Ym9kQR4AAAABIAAA"],"updates":["AQH40rfdAiCE+NK33QIfAXkA","AQH40rfdAiGE+NK33QIgASAA","AQH40rfdAiKE+NK33QIhAWUA","AQH40rfdAiOE+NK33QIiAWwA","AQH40rfdAiSE+NK33QIjAXMA","AQH40rfdAiWE+NK33QIkAWUA","AQH40rfdAiaE+NK33QIlASAA","AQH40rfdAieE+NK33QImAWgA","AQH40rfdAiiE+NK33QInAWUA","AQH40rfdAimE+NK33QIoAXIA","AQH40rfdAiqE+NK33QIpAWUA","AQH40rfdAiuE+NK33QIqAS4A","AQH40rfdAiyE+NK33QIrASAA","AQP40rfdAi1Gt9eYtwsABGJvbGQEdHJ1Zca315i3Cwa315i3CwcEYm9sZARudWxsKAEEbWV0YQV0aXRsZQF3BPCfmIABt9eYtwsBBxI="],"bytesLeft":1964,"unsavedEdits":46,"isSaving":true,"heapBytes":12596,"savingSinceMs":1577836800000,"purgeAtMs":1577836845000},"revision":47,"stateVersion":2,"jobs":[{"name":"doc_save_due","key":"","dueAtMs":1577836802000,"attempts":0},{"name":"doc_purge","key":"","dueAtMs":1577836845000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836802000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:0', 'simurgh', '"phx_cluster:revocations:0"', '5fbe8a91c3d84408-1-pt76or-1fwayc2', '{"value":{"everyoneBeforeS":1577833200,"entries":[]},"tag":"5fbe8a91c3d84408-1-pt76or-1fwayc2","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:11', 'simurgh', '"phx_cluster:revocations:11"', '5fbe8a91c3d84408-3-cf9tn6-1n4k7cv', '{"value":{"everyoneBeforeS":1577833200,"entries":[{"key":"user:Zoë","issuedBeforeS":1577836801}]},"tag":"5fbe8a91c3d84408-3-cf9tn6-1n4k7cv","version":2}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:59', 'simurgh', '"phx_cluster:revocations:59"', '5fbe8a91c3d84408-4-oil5gf-1u9ao7v', '{"value":{"everyoneBeforeS":1577833200,"entries":[{"key":"socket:device:lost","issuedBeforeS":1577836801}]},"tag":"5fbe8a91c3d84408-4-oil5gf-1u9ao7v","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster:revocations:63', 'simurgh', '"phx_cluster:revocations:63"', '5fbe8a91c3d84408-5-11ychnh-r0r9yy', '{"value":{"everyoneBeforeS":1577833200,"entries":[{"key":"token:leaked","issuedBeforeS":1577836861}]},"tag":"5fbe8a91c3d84408-5-11ychnh-r0r9yy","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:quiet', 'simurgh', '"notes:quiet"', '543819732c6777d7-4', '{"format":1,"version":2,"tag":"543819732c6777d7-4","status":"open","epoch":"543819732c6777d7-2","storeEpoch":"372ffa0bf2b495e1x831","state":{"texts":["quiet"]},"revision":1,"stateVersion":2,"jobs":[{"name":"ring","key":"far","dueAtMs":4731436800000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:ended', 'simurgh', '"notes:ended"', '543819732c6777d7-8', '{"format":1,"version":2,"tag":"543819732c6777d7-8","status":"ended","epoch":"543819732c6777d7-6","storeEpoch":"372ffa0bf2b495e1x831","state":{"texts":["gone"]},"revision":1,"stateVersion":2,"jobs":[],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":1577836950000}', 1577836950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'simurgh', '"notes:Zoë''s 1.0"', '543819732c6777d7-m', '{"format":1,"version":8,"tag":"543819732c6777d7-m","status":"open","epoch":"543819732c6777d7-9","storeEpoch":"372ffa0bf2b495e1x831","state":{"texts":["héllo","from a client"]},"revision":4,"stateVersion":2,"jobs":[{"name":"ring","key":"bell","dueAtMs":1577836800500,"attempts":0},{"name":"work","key":"job","dueAtMs":1577836860000,"attempts":1,"lease":{"id":"543819732c6777d7-j","holder":"543819732c6777d7"}}],"outbox":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#543819732c6777d7-m#8#0"}],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836800500);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:543819732c6777d7', 'simurgh', '"phx_process:543819732c6777d7"', '543819732c6777d7-k', '{"value":1577836805000,"tag":"543819732c6777d7-k","version":1}', 1577836805000);


INSERT INTO simurgh.store (id, format, is_new) VALUES ('9e1be7a634bc75c8', 1, true);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, '372ffa0bf2b495e1');


INSERT INTO simurgh.store_runs (started_at_ms) VALUES (1799155875913);


INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:handed-over', '', 0, 0, '', '2027-01-06 13:31:22.850261+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:large', 'eb7698aa3a60c0049', 2, 46, '4ff4c054c43da58ex739', '2226-11-18 13:31:22.904285+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'e0e8bdeca2e0c0049', 1, 22, '4ff4c054c43da58ex739', '2226-11-18 13:31:22.937604+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:table', 'e02eaa0c6a80c0049', 0, 0, '4ff4c054c43da58ex739', '2226-11-18 13:31:22.968384+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:over', 'e7f435e24650c0049', 1, 31, '4ff4c054c43da58ex739', '2226-11-18 13:31:23.596322+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:erased', 'e4d3527a6e30c0049', 2, 30, '4ff4c054c43da58ex739', '2226-11-18 13:31:23.655692+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:ending', 'e2859a3fc230c0049', 1, 31, '4ff4c054c43da58ex739', '2226-11-18 13:31:25.704162+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:chat:1', 'ecd14adbf9c0c0049', 3, 83, '372ffa0bf2b495e1x831', '2226-11-18 13:31:39.513433+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'e828c425d930c0049', 1, 33, '372ffa0bf2b495e1x831', '2226-11-18 13:31:39.61537+00');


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


