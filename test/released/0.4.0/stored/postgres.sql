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
ALTER TABLE ONLY simurgh.rooms ALTER COLUMN record SET STORAGE EXTERNAL;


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


INSERT INTO simurgh.committed (n, id, at) VALUES (4, 4, '2026-12-29 19:23:51.28909+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (5, 7, '2026-12-29 19:23:51.296178+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (6, 6, '2026-12-29 19:23:51.300982+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (7, 8, '2026-12-29 19:23:51.301956+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (8, 9, '2026-12-29 19:23:51.302544+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (9, 10, '2026-12-29 19:23:51.303027+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (10, 11, '2026-12-29 19:23:51.303447+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (11, 12, '2026-12-29 19:23:51.303824+00');


INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646700, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:55.6467+00', '2026-12-29 19:23:55.6467+00', '2026-12-29 19:23:55.6467+00', 200, '\x');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646701, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:55.662236+00', '2026-12-29 19:23:55.682236+00', '2026-12-29 19:23:55.6467+00', 509, '\x0000090000005d73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2236666262333038643132306437663365222c2276657273696f6e223a312c22686973746f7279223a66616c73657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646702, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:55.666267+00', '2026-12-29 19:23:55.686267+00', '2026-12-29 19:23:55.6467+00', 817, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2236666262333038643132306437663365222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646703, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:55.668691+00', '2026-12-29 19:23:55.688691+00', '2026-12-29 19:23:55.6467+00', 1288, '\x00001a000000ee73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227374617274696e67222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302c227273734279746573223a3235353534353334347d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a343334312e3132313130392c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646704, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:55.671951+00', '2026-12-29 19:23:55.691951+00', '2026-12-29 19:23:55.6467+00', 2530, '\x000013000001e273696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2235306664353332633234326239323132222c2273746f7265223a22706f7374677265733a20746573745f31363330365f3120653934386362353036313936646536342073696d75726768222c227374616765223a227374617274696e67222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a362e3138343739323030303030303031362c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f31363330365f3120653934386362353036313936646536342073696d75726768223a352e3731303133323939393939393538377d2c226d61726b73223a5b2233306533343462623832393936316165222c2233306533343462623832393936316165225d7d000013000001fc73696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2235306664353332633234326239323132222c2273746f7265223a22706f7374677265733a20746573745f31363330365f3120653934386362353036313936646536342073696d75726768222c227374616765223a227265616479222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c227374617274656441744d73223a343733313433363830303030302c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a362e3638313333323030303030303131312c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f31363330365f3120653934386362353036313936646536342073696d75726768223a362e313434313335393939393939383839357d2c226d61726b73223a5b2233306533343462623832393936316165222c2233306533343462623832393936316165225d7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646705, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:56.660949+00', '2026-12-29 19:23:56.660949+00', '2026-12-29 19:23:55.6467+00', 2838, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2236666262333038643132306437663365222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646706, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.189052+00', '2026-12-29 19:23:57.189052+00', '2026-12-29 19:23:55.6467+00', 3324, '\x00001a000000fd73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302e30373236353636393639353631383730382c227273734279746573223a3235353637363431367d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a353539352e3938313438352c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646707, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.250326+00', '2026-12-29 19:23:57.250326+00', '2026-12-29 19:23:55.6467+00', 3696, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656530643637373465653562343234383165206530643637373465653562343234383165203120323720726f6f6d23353066643533326332343262393231322d3423312330000004736169647b2274657874223a22736d616c6c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646708, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.277676+00', '2026-12-29 19:23:57.277676+00', '2026-12-29 19:23:55.6467+00', 4068, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656530643637373465653562343234383165206530643637373465653562343234383165203220323720726f6f6d23353066643533326332343262393231322d6823372330000004736169647b2274657874223a226c61726765227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646709, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.303086+00', '2026-12-29 19:23:57.303086+00', '2026-12-29 19:23:55.6467+00', 4439, '\x0000410000006373696d757267683a743a7068785f686973746f72793a624d6b4931725256337149353634645161334636777a4e37335770506c7a5338374736594e42714d775f450100066e6f746963656535383938646162646163343234383165206535383938646162646163343234383165203120323720726f6f6d23353066643533326332343262393231322d6a23312330000004736169647b2274657874223a226c6f6e67227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646710, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.447198+00', '2026-12-29 19:23:57.447198+00', '2026-12-29 19:23:55.6467+00', 4820, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a734a686e395f5636676a5a6131384d4d322d36666d446e414f6b6d5468795049397a466b736c513843776f0100066e6f746963656562613163643633343066343234383165206562613163643633343066343234383165203120323820726f6f6d23353066643533326332343262393231322d316e23372330000004736169647b2274657874223a22746865206e6578742067616d65227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646711, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.476886+00', '2026-12-29 19:23:57.476886+00', '2026-12-29 19:23:55.6467+00', 5200, '\x0000410000006c73696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f746963656530636338333634643661343234383165206530636338333634643661343234383165203120323820726f6f6d23353066643533326332343262393231322d317523332330000004736169647b2274657874223a22636f6e666964656e7469616c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646712, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.484096+00', '2026-12-29 19:23:57.504096+00', '2026-12-29 19:23:55.6467+00', 5449, '\x00001e0000000c73696d757267683a743a7068785f726f6f6d3a67616d653a6572617365640000076368616e6765647b7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646713, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.659935+00', '2026-12-29 19:23:57.659935+00', '2026-12-29 19:23:55.6467+00', 5757, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2236666262333038643132306437663365222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646714, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:57.925525+00', '2026-12-29 19:23:57.925525+00', '2026-12-29 19:23:55.6467+00', 6242, '\x00001a000000fc73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a332c227175657565644279746573223a302c226576656e744c6f6f70223a302e353231323131313635303032333730352c227273734279746573223a3239303530383830307d2c22636f6e6e65637473546f74616c223a342c226e616d65223a22777269746572222c2273656e7441744d73223a363539382e3139303431312c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646715, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:58.660437+00', '2026-12-29 19:23:58.660437+00', '2026-12-29 19:23:55.6467+00', 6550, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2236666262333038643132306437663365222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646716, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:58.926939+00', '2026-12-29 19:23:58.926939+00', '2026-12-29 19:23:55.6467+00', 7037, '\x00001a000000fe73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a332c227175657565644279746573223a302c226576656e744c6f6f70223a302e3031373335323337383435383932323136322c227273734279746573223a3239303530383830307d2c22636f6e6e65637473546f74616c223a342c226e616d65223a22777269746572222c2273656e7441744d73223a373539392e3336313633332c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646717, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:59.501756+00', '2026-12-29 19:23:59.501756+00', '2026-12-29 19:23:55.6467+00', 7412, '\x0000410000006773696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f7469636565306363383336346436613432343831652065306363383336346436613432343831652032203533206761703a6572617365643a38312e3234312e36372e3130342e34352e3139322e3234382e3132372e39342e32342e3137332e323336');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798572235646718, 'simurgh', 'd89d41f7712bdb1d', '2026-12-29 19:23:59.508424+00', '2026-12-29 19:23:59.528424+00', '2026-12-29 19:23:55.6467+00', 7793, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a7963754139355577385a554577586b324432777666384834717446426e557539495a3468424766473969550100066e6f746963656530666537353462633738343234383165206530666537353462633738343234383165203120323820726f6f6d23353066643533326332343262393231322d323023312330000004736169647b2274657874223a22746865206c617374206d6f7665227d');


INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 1, 'e0d6774ee5b42481e', 'e0d6774ee5b42481e', '"room#50fd532c242b9212-4#1#0"', '\x8978e252b404ecc9020507d96a737e42', '\x000004736169647b2274657874223a22736d616c6c227d', 23, '2126-12-05 19:23:57.234533+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 2, 'e0d6774ee5b42481e', 'e0d6774ee5b42481e', '"room#50fd532c242b9212-h#7#0"', '\x5593a3fe0d68679ae662cf414342e005', '\x000004736169647b2274657874223a226c61726765227d', 46, '2126-12-05 19:23:57.274684+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, 'e5898dabdac42481e', 'e5898dabdac42481e', '"room#50fd532c242b9212-j#1#0"', '\x643d604cbe760deeb8065beecac43d33', '\x000004736169647b2274657874223a226c6f6e67227d', 22, '2126-12-05 19:23:57.292692+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:over', 1, 'eba1cd6340f42481e', 'eba1cd6340f42481e', '"room#50fd532c242b9212-1n#7#0"', '\xf76c97519d27e4c32732b591f5d8dbd8', '\x000004736169647b2274657874223a22746865206e6578742067616d65227d', 31, '2126-12-05 19:23:57.445161+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 2, 'e0cc8364d6a42481e', 'e0cc8364d6a42481e', '"gap:erased:81.241.67.104.45.192.248.127.94.24.173.236"', '\x9bcb049f6a7c46137cd716c24a466c20', '\x', 30, '2126-12-05 19:23:59.498305+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 1, 'e0cc8364d6a42481e', 'e0cc8364d6a42481e', '""', '\x47e6693775953cfdaed901cc8fe1fcfe', '\x', -4611686018427387904, '2126-12-05 19:23:57.470515+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:ending', 1, 'e0fe754bc7842481e', 'e0fe754bc7842481e', '"room#50fd532c242b9212-20#1#0"', '\x6b27896887baf397872130e84581d99c', '\x000004736169647b2274657874223a22746865206c617374206d6f7665227d', 31, '2126-12-05 19:23:59.506695+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 1, 'eea605100f442481e', 'eea605100f442481e', '"ZIURuu76Tuhu/1"', '\xe56bbb9e49e8a27d62cf459cef85a7e7', '\x0100047361696400ff0a', 10, '2126-12-05 19:24:05.152264+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 2, 'eea605100f442481e', 'eea605100f442481e', '"4-VD2jmsYRWAw1sLBHj_uI/0"', '\x5617818f1e1eff085c0412480c9dcba4', '\x000004736169647b2274657874223a2269742773205c5c205c2271756f7465645c225c6ef09f9880227d', 52, '2126-12-05 19:24:05.199924+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 3, 'eea605100f442481e', 'eea605100f442481e', '"AbpXJJf3Y2Ld8RTTZGtuxB,FVPlExAt0VKMKG0K-otRrc/0"', '\x87c0ac40775ec84e5436b461a5233419', '\x000004736169647b2274657874223a22746f20746865206f7468657273227d', 83, '2126-12-05 19:24:05.208964+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'ef32e98702a42481e', 'ef32e98702a42481e', '"room#49c75332b9517995-f#5#0"', '\x2703090505a0ad123bb4f4ad5ba61e19', '\x0000056e6f7465647b2274657874223a22696e2074686520686973746f7279227d', 33, '2126-12-05 19:24:05.303767+00');


INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (4, 'room:1', 'new_msg', '{"kind": "waiting"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (5, 'room:1', 'new_msg', '{"kind": "stranded"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (6, 'room:1', 'new_msg', '{"kind": "written first, committed second"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (7, 'room:1', 'new_msg', '{"kind": "written second, committed first"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (8, 'room:1', 'typing', '{"kind": "plain"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (9, 'room:1', 'new_msg', '{"kind": "text", "text": "it''s \\ \"quoted\", a: b\n😀"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (10, 'room:1', 'new_msg', '{"big": 9007199254740993, "kind": "values", "bytes": "\\x00ff"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (11, 'room:1', 'new_msg', '{}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (12, 'room:1', 'phx_error', '{"kind": "to be rejected"}');


INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (2, '2026-12-29 19:23:51.267469+00', 'phx_revocations', 'new_msg', '{"kind": "rejected topic"}', 'clients cannot join this topic');
INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (3, '2026-12-29 19:23:51.267864+00', 'room:1', 'phx_close', '{"kind": "rejected event"}', 'events cannot begin with phx_');


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 1, '50fd532c242b9212-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:25.677197+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_format', 1, '50fd532c242b9212-2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:26.187253+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 1, '50fd532c242b9212-4', '{"format":1,"version":1,"tag":"50fd532c242b9212-4","parent":null,"broadcasts":[{"event":"said","payload":{"text":"small"},"historyId":"room#50fd532c242b9212-4#1#0"}],"replies":[["50fd532c242b9212-3","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.227898+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 2, '50fd532c242b9212-6', '{"format":1,"version":2,"tag":"50fd532c242b9212-6","parent":"50fd532c242b9212-4","broadcasts":[],"replies":[["50fd532c242b9212-5","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.240433+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 3, '50fd532c242b9212-8', '{"format":1,"version":3,"tag":"50fd532c242b9212-8","parent":"50fd532c242b9212-6","broadcasts":[],"replies":[["50fd532c242b9212-7","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.252134+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:0:game:large', 1, '1-50fd532c242b9212-8-50fd532c242b9212-b', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.257563+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 4, '50fd532c242b9212-a', '{"format":1,"version":4,"tag":"50fd532c242b9212-a","parent":"50fd532c242b9212-8","broadcasts":[],"replies":[["50fd532c242b9212-9","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.259196+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 5, '50fd532c242b9212-d', '{"format":1,"version":5,"tag":"50fd532c242b9212-d","parent":"50fd532c242b9212-a","broadcasts":[],"replies":[["50fd532c242b9212-c","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.265173+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 6, '50fd532c242b9212-f', '{"format":1,"version":6,"tag":"50fd532c242b9212-f","parent":"50fd532c242b9212-d","broadcasts":[],"replies":[["50fd532c242b9212-e","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.268569+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 7, '50fd532c242b9212-h', '{"format":1,"version":7,"tag":"50fd532c242b9212-h","parent":"50fd532c242b9212-f","broadcasts":[{"event":"said","payload":{"text":"large"},"historyId":"room#50fd532c242b9212-h#7#0"}],"replies":[["50fd532c242b9212-g","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.271926+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, '50fd532c242b9212-j', '{"format":1,"version":1,"tag":"50fd532c242b9212-j","parent":null,"broadcasts":[{"event":"said","payload":{"text":"long"},"historyId":"room#50fd532c242b9212-j#1#0"}],"replies":[["50fd532c242b9212-i","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.280255+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 1, '50fd532c242b9212-l', '{"format":1,"version":1,"tag":"50fd532c242b9212-l","parent":null,"broadcasts":[],"replies":[["50fd532c242b9212-k","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.319296+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:50fd532c242b9212', 1, '50fd532c242b9212-m', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.321433+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:50fd532c242b9212:0', 1, '50fd532c242b9212-n', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.322177+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 2, '50fd532c242b9212-p', '{"format":1,"version":2,"tag":"50fd532c242b9212-p","parent":"50fd532c242b9212-l","broadcasts":[],"replies":[["50fd532c242b9212-o","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.324214+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 3, '50fd532c242b9212-r', '{"format":1,"version":3,"tag":"50fd532c242b9212-r","parent":"50fd532c242b9212-p","broadcasts":[],"replies":[["50fd532c242b9212-q","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.342923+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 4, '50fd532c242b9212-t', '{"format":1,"version":4,"tag":"50fd532c242b9212-t","parent":"50fd532c242b9212-r","broadcasts":[],"replies":[["50fd532c242b9212-s","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.358522+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 1, '50fd532c242b9212-v', '{"format":1,"version":1,"tag":"50fd532c242b9212-v","parent":null,"broadcasts":[],"replies":[["50fd532c242b9212-u","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.37535+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 2, '50fd532c242b9212-y', '{"format":1,"version":2,"tag":"50fd532c242b9212-y","parent":"50fd532c242b9212-v","broadcasts":[],"replies":[["50fd532c242b9212-x","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.384473+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 3, '50fd532c242b9212-10', '{"format":1,"version":3,"tag":"50fd532c242b9212-10","parent":"50fd532c242b9212-y","broadcasts":[],"replies":[["50fd532c242b9212-z","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.388873+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 4, '50fd532c242b9212-12', '{"format":1,"version":4,"tag":"50fd532c242b9212-12","parent":"50fd532c242b9212-10","broadcasts":[],"replies":[["50fd532c242b9212-11","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.392834+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 1, '50fd532c242b9212-15', '{"format":1,"version":1,"tag":"50fd532c242b9212-15","parent":null,"broadcasts":[],"replies":[["50fd532c242b9212-14","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.407454+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:50fd532c242b9212:0', 2, '50fd532c242b9212-16', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.409965+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 2, '50fd532c242b9212-18', '{"format":1,"version":2,"tag":"50fd532c242b9212-18","parent":"50fd532c242b9212-15","broadcasts":[],"replies":[["50fd532c242b9212-17","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.411536+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 3, '50fd532c242b9212-1a', '{"format":1,"version":3,"tag":"50fd532c242b9212-1a","parent":"50fd532c242b9212-18","broadcasts":[],"replies":[["50fd532c242b9212-19","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.418999+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 4, '50fd532c242b9212-1d', '{"format":1,"version":4,"tag":"50fd532c242b9212-1d","parent":"50fd532c242b9212-1a","broadcasts":[],"replies":[["50fd532c242b9212-1c","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.422293+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 5, '50fd532c242b9212-1f', '{"format":1,"version":5,"tag":"50fd532c242b9212-1f","parent":"50fd532c242b9212-1d","broadcasts":[],"replies":[["50fd532c242b9212-1e","ok"]],"endsRoom":true}', '2026-12-29 19:26:27.427549+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:50fd532c242b9212-1f:game:over', 1, '50fd532c242b9212-1h', '{"format":1,"version":1,"tag":"50fd532c242b9212-1h","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.43117+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:50fd532c242b9212-15:game:over', 1, '50fd532c242b9212-1j', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.43337+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 6, '50fd532c242b9212-1i', '{"format":1,"version":6,"tag":"50fd532c242b9212-1i","parent":"50fd532c242b9212-1f","broadcasts":[],"replies":[["50fd532c242b9212-1g","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.437743+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:50fd532c242b9212-1f:game:over', 2, '50fd532c242b9212-1k', '{"format":1,"version":2,"tag":"50fd532c242b9212-1k","parent":"50fd532c242b9212-1h","broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.437799+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 7, '50fd532c242b9212-1n', '{"format":1,"version":7,"tag":"50fd532c242b9212-1n","parent":"50fd532c242b9212-1i","broadcasts":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#50fd532c242b9212-1n#7#0"}],"replies":[["50fd532c242b9212-1m","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.443009+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:50fd532c242b9212:0', 3, '50fd532c242b9212-1q', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.460498+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:50fd532c242b9212-1p:game:erased', 1, '50fd532c242b9212-1w', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:27.478887+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:erased', 5, '50fd532c242b9212-1y', '{"format":1,"version":5,"tag":"50fd532c242b9212-1y","parent":"50fd532c242b9212-1v","broadcasts":[],"replies":[["50fd532c242b9212-1x","ok"]],"endsRoom":false}', '2026-12-29 19:26:27.494295+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 1, '50fd532c242b9212-20', '{"format":1,"version":1,"tag":"50fd532c242b9212-20","parent":null,"broadcasts":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#50fd532c242b9212-20#1#0"}],"replies":[["50fd532c242b9212-1z","ok"]],"endsRoom":false}', '2026-12-29 19:26:29.504844+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 2, '50fd532c242b9212-22', '{"format":1,"version":2,"tag":"50fd532c242b9212-22","parent":"50fd532c242b9212-20","broadcasts":[],"replies":[["50fd532c242b9212-21","ok"]],"endsRoom":true}', '2026-12-29 19:26:29.507823+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:imported', 1, 'a9167fd88f607fc4-2', '{"format":1,"version":1,"tag":"a9167fd88f607fc4-2","parent":null,"broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2026-12-29 19:26:29.879382+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 2, '0627571192d90275-1', '{"format":1,"version":2,"tag":"0627571192d90275-1","parent":"50fd532c242b9212-j","broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2026-12-29 19:26:30.318096+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_note:0627571192d90275-2', 1, '0627571192d90275-3', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:30.321172+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 2, '49c75332b9517995-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:34.952045+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 1, '49c75332b9517995-3', '{"format":1,"version":1,"tag":"49c75332b9517995-3","parent":null,"broadcasts":[],"replies":[["49c75332b9517995-2","ok",{"count":1}]],"endsRoom":false}', '2026-12-29 19:26:35.238392+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 2, '49c75332b9517995-5', '{"format":1,"version":2,"tag":"49c75332b9517995-5","parent":"49c75332b9517995-3","broadcasts":[],"replies":[["49c75332b9517995-4","ok"]],"endsRoom":false}', '2026-12-29 19:26:35.242334+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 1, '49c75332b9517995-7', '{"format":1,"version":1,"tag":"49c75332b9517995-7","parent":null,"broadcasts":[],"replies":[["49c75332b9517995-6","ok",{"count":1}]],"endsRoom":false}', '2026-12-29 19:26:35.245872+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 2, '49c75332b9517995-9', '{"format":1,"version":2,"tag":"49c75332b9517995-9","parent":"49c75332b9517995-7","broadcasts":[],"replies":[["49c75332b9517995-8","ok"]],"endsRoom":true}', '2026-12-29 19:26:35.247932+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, '49c75332b9517995-a', '{"format":1,"version":1,"tag":"49c75332b9517995-a","parent":null,"broadcasts":[],"replies":[["call:first/write","ok",{"count":1}]],"endsRoom":false}', '2026-12-29 19:26:35.251164+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 2, '49c75332b9517995-b', '{"format":1,"version":2,"tag":"49c75332b9517995-b","parent":"49c75332b9517995-a","broadcasts":[],"replies":[["call:refused/refuse","error",{"count":1}]],"endsRoom":false}', '2026-12-29 19:26:35.253973+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 3, '49c75332b9517995-c', '{"format":1,"version":3,"tag":"49c75332b9517995-c","parent":"49c75332b9517995-b","broadcasts":[],"replies":[["call:invalid/write","error",{"reason":"invalid payload","issues":[{"message":"Invalid input: expected string, received undefined","path":["text"]}]},true]],"endsRoom":false}', '2026-12-29 19:26:35.256307+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 4, '49c75332b9517995-d', '{"format":1,"version":4,"tag":"49c75332b9517995-d","parent":"49c75332b9517995-c","broadcasts":[],"replies":[["push:_c791nERzmOS4WI9VB1HN2/0/write","ok",{"count":2}]],"endsRoom":false}', '2026-12-29 19:26:35.290095+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 5, '49c75332b9517995-f', '{"format":1,"version":5,"tag":"49c75332b9517995-f","parent":"49c75332b9517995-d","broadcasts":[{"event":"noted","payload":{"text":"in the history"},"historyId":"room#49c75332b9517995-f#5#0"}],"replies":[["49c75332b9517995-e","ok"]],"endsRoom":false}', '2026-12-29 19:26:35.301315+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 6, '49c75332b9517995-h', '{"format":1,"version":6,"tag":"49c75332b9517995-h","parent":"49c75332b9517995-f","broadcasts":[],"replies":[["49c75332b9517995-g","ok"]],"endsRoom":false}', '2026-12-29 19:26:35.308139+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:49c75332b9517995', 1, '49c75332b9517995-l', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-29 19:26:35.312721+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 7, '49c75332b9517995-j', '{"format":1,"version":7,"tag":"49c75332b9517995-j","parent":"49c75332b9517995-h","broadcasts":[],"replies":[["49c75332b9517995-i","ok"]],"endsRoom":false}', '2026-12-29 19:26:35.313687+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 8, '49c75332b9517995-n', '{"format":1,"version":8,"tag":"49c75332b9517995-n","parent":"49c75332b9517995-j","broadcasts":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#49c75332b9517995-n#8#0"}],"replies":[["49c75332b9517995-m","ok"]],"endsRoom":false}', '2026-12-29 19:26:35.31634+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_format', 'simurgh', '"phx_format"', '50fd532c242b9212-2', '{"value":{"roomFormat":2,"isGuess":false},"tag":"50fd532c242b9212-2","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:busy', 'simurgh', '"game:busy"', '50fd532c242b9212-12', '{"format":1,"version":4,"tag":"50fd532c242b9212-12","status":"open","epoch":"50fd532c242b9212-v","storeEpoch":"ffc9ba08b9562cd3x739","state":{"log":[],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"ring","key":"bell","dueAtMs":4731436860000,"attempts":0},{"name":"work","key":"job","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"50fd532c242b9212-13","holder":"50fd532c242b9212"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:table', 'simurgh', '"game:table"', '50fd532c242b9212-t', '{"format":1,"version":4,"tag":"50fd532c242b9212-t","status":"open","epoch":"50fd532c242b9212-l","storeEpoch":"ffc9ba08b9562cd3x739","state":{"log":["enter ann","enter bob"],"text":"","marks":{}},"revision":4,"stateVersion":1,"jobs":[{"name":"phx_member","key":"hT4QN7qi8Qp2BbQbWiRxkT","dueAtMs":100000000000000,"attempts":0,"member":{"user":"ann","assigns":{"name":"ann"},"bytes":39,"processes":["50fd532c242b9212"]}},{"name":"phx_member","key":"VfFbB1K-Ye74CQuhSqLpfj","dueAtMs":4731436860000,"attempts":0,"member":{"user":"bob","assigns":{"name":"bob"},"bytes":39,"processes":[]}}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:0:game:large', 'simurgh', '"phx_snapshot:0:game:large"', '1-50fd532c242b9212-8-50fd532c242b9212-b', '{"format":2,"tag":"1-50fd532c242b9212-8-50fd532c242b9212-b","state":{"log":["small"],"text":"01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789","marks":{"old":1}}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:large', 'simurgh', '"game:large"', '50fd532c242b9212-h', '{"format":2,"version":7,"tag":"50fd532c242b9212-h","status":"open","epoch":"50fd532c242b9212-4","storeEpoch":"ffc9ba08b9562cd3x739","revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"large"},"historyId":"room#50fd532c242b9212-h#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"snapshot":{"slot":0,"tag":"1-50fd532c242b9212-8-50fd532c242b9212-b","version":3},"changes":[["append",["text"]," and more"],["set",["marks","new"],1],["delete",["marks","old"]],["splice",["log"],1,0,["large"]]]}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:50fd532c242b9212', 'simurgh', '"phx_process:50fd532c242b9212"', '50fd532c242b9212-m', '{"value":4731436805000,"tag":"50fd532c242b9212-m","version":1}', 4731436805000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:over', 'simurgh', '"game:over"', '50fd532c242b9212-1n', '{"format":1,"version":7,"tag":"50fd532c242b9212-1n","status":"open","epoch":"50fd532c242b9212-1n","storeEpoch":"ffc9ba08b9562cd3x739","state":{"log":["the next game"],"text":"","marks":{}},"revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#50fd532c242b9212-1n#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_attended:50fd532c242b9212:0', 'simurgh', '"phx_attended:50fd532c242b9212:0"', '50fd532c242b9212-1q', '{"value":["game:table","game:erased"],"tag":"50fd532c242b9212-1q","version":3}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'simurgh', '"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"', '0627571192d90275-1', '{"format":1,"version":2,"tag":"0627571192d90275-1","status":"open","epoch":"50fd532c242b9212-j","storeEpoch":"ffc9ba08b9562cd3x739","revision":2,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"long"},"historyId":"room#50fd532c242b9212-j#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"state":{"log":["set"],"text":"","marks":{}}}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster', 'simurgh', '"phx_cluster"', '49c75332b9517995-1', '{"value":{"mark":"30e344bb829961ae","store":"test_16306_1 e948cb506196de64 simurgh","node":"writer","patterns":["notes:*"],"renewedAtMs":1577836800000,"periodMs":10000},"tag":"49c75332b9517995-1","version":2}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_last:50fd532c242b9212-1f:game:over', 'simurgh', '"phx_last:50fd532c242b9212-1f:game:over"', '50fd532c242b9212-1k', '{"format":1,"version":2,"tag":"50fd532c242b9212-1k","status":"open","epoch":"50fd532c242b9212-1h","storeEpoch":"ffc9ba08b9562cd3x739","state":{"log":["enter cat"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"save","key":"","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"50fd532c242b9212-1l","holder":"50fd532c242b9212"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4732041600000}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:50fd532c242b9212-15:game:over', 'simurgh', '"phx_ended:50fd532c242b9212-15:game:over"', '50fd532c242b9212-1j', '{"value":{"last":{"format":1,"version":5,"tag":"50fd532c242b9212-1f","status":"ended","epoch":"50fd532c242b9212-15","storeEpoch":"ffc9ba08b9562cd3x739","revision":2,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[{"name":"phx_member","key":"mcOzEntp8TAoy7xkHni_Xz","dueAtMs":100000000000000,"attempts":0,"member":{"user":"cat","assigns":{"name":"cat"},"bytes":39,"processes":["50fd532c242b9212"]}}],"left":[]},"state":{"log":["enter cat"],"text":"","marks":{}}}},"tag":"50fd532c242b9212-1j","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:50fd532c242b9212-1p:game:erased', 'simurgh', '"phx_ended:50fd532c242b9212-1p:game:erased"', '50fd532c242b9212-1w', '{"value":{},"tag":"50fd532c242b9212-1w","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:erased', 'simurgh', '"game:erased"', '50fd532c242b9212-1y', '{"format":1,"version":5,"tag":"50fd532c242b9212-1y","status":"ended","epoch":"50fd532c242b9212-1y","storeEpoch":"ffc9ba08b9562cd3x739","state":null,"revision":5,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000}', 4731436950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:ending', 'simurgh', '"game:ending"', '50fd532c242b9212-22', '{"format":1,"version":2,"tag":"50fd532c242b9212-22","status":"ended","epoch":"50fd532c242b9212-20","storeEpoch":"ffc9ba08b9562cd3x739","state":{"log":["the last move"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"phx_last","key":"50fd532c242b9212-22","dueAtMs":4731436800000,"attempts":0,"last":{"tasks":[{"name":"save","key":"","dueAtMs":4731436800000,"attempts":0}],"stateVersion":1}}],"outbox":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#50fd532c242b9212-20#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[],"left":[]}}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:imported', 'simurgh', '"game:imported"', 'a9167fd88f607fc4-2', '{"format":1,"version":1,"tag":"a9167fd88f607fc4-2","storeEpoch":"ffc9ba08b9562cd3x739","status":"open","epoch":"a9167fd88f607fc4-2","revision":1,"state":{"log":[],"text":"","marks":{}},"stateVersion":1,"jobs":[{"name":"phx_member","key":"imported","dueAtMs":1798572239870,"attempts":0,"member":{"user":"eve","assigns":{"name":"eve"},"bytes":39,"processes":[]},"isImported":true}],"outbox":[],"committedAtMs":1798572239871,"expiresAtMs":null}', 1798572239870);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_note:0627571192d90275-2', 'simurgh', '"phx_note:0627571192d90275-2"', '0627571192d90275-3', '{"value":{"request":"tellOfCommit","room":"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong","takenUntilMs":0},"tag":"0627571192d90275-3","version":1}', 1798572240319);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:quiet', 'simurgh', '"notes:quiet"', '49c75332b9517995-5', '{"format":1,"version":2,"tag":"49c75332b9517995-5","status":"open","epoch":"49c75332b9517995-3","storeEpoch":"b9f6b062864deaa4x832","state":{"texts":["quiet"]},"revision":1,"stateVersion":2,"jobs":[{"name":"ring","key":"far","dueAtMs":4731436800000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:ended', 'simurgh', '"notes:ended"', '49c75332b9517995-9', '{"format":1,"version":2,"tag":"49c75332b9517995-9","status":"ended","epoch":"49c75332b9517995-7","storeEpoch":"b9f6b062864deaa4x832","state":{"texts":["gone"]},"revision":1,"stateVersion":2,"jobs":[],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":1577836950000}', 1577836950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:49c75332b9517995', 'simurgh', '"phx_process:49c75332b9517995"', '49c75332b9517995-l', '{"value":1577836805000,"tag":"49c75332b9517995-l","version":1}', 1577836805000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'simurgh', '"notes:Zoë''s 1.0"', '49c75332b9517995-n', '{"format":1,"version":8,"tag":"49c75332b9517995-n","status":"open","epoch":"49c75332b9517995-a","storeEpoch":"b9f6b062864deaa4x832","state":{"texts":["héllo","from a client"]},"revision":4,"stateVersion":2,"jobs":[{"name":"ring","key":"bell","dueAtMs":1577836800500,"attempts":0},{"name":"work","key":"job","dueAtMs":1577836860000,"attempts":1,"lease":{"id":"49c75332b9517995-k","holder":"49c75332b9517995"}}],"outbox":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#49c75332b9517995-n#8#0"}],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836800500);


INSERT INTO simurgh.store (id, format, is_new) VALUES ('e948cb506196de64', 1, true);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, 'b9f6b062864deaa4');


INSERT INTO simurgh.store_runs (started_at_ms) VALUES (1798572230686);


INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:handed-over', '', 0, 0, '', '2026-12-30 19:23:56.911866+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:large', 'e0d6774ee5b42481e', 2, 46, 'ffc9ba08b9562cd3x739', '2226-11-11 19:23:57.234533+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'e5898dabdac42481e', 1, 22, 'ffc9ba08b9562cd3x739', '2226-11-11 19:23:57.292692+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:table', 'e4596525ca042481e', 0, 0, 'ffc9ba08b9562cd3x739', '2226-11-11 19:23:57.314069+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:over', 'eba1cd6340f42481e', 1, 31, 'ffc9ba08b9562cd3x739', '2226-11-11 19:23:57.401672+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:erased', 'e0cc8364d6a42481e', 2, 30, 'ffc9ba08b9562cd3x739', '2226-11-11 19:23:57.452443+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:ending', 'e0fe754bc7842481e', 1, 31, 'ffc9ba08b9562cd3x739', '2226-11-11 19:23:59.506695+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:chat:1', 'eea605100f442481e', 3, 83, 'b9f6b062864deaa4x832', '2226-11-11 19:24:05.152264+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'ef32e98702a42481e', 1, 33, 'b9f6b062864deaa4x832', '2226-11-11 19:24:05.26725+00');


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


