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


INSERT INTO simurgh.committed (n, id, at) VALUES (4, 4, '2026-12-31 21:18:16.232146+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (5, 7, '2026-12-31 21:18:16.239375+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (6, 6, '2026-12-31 21:18:16.240459+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (7, 8, '2026-12-31 21:18:16.241483+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (8, 9, '2026-12-31 21:18:16.242301+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (9, 10, '2026-12-31 21:18:16.243216+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (10, 11, '2026-12-31 21:18:16.244077+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (11, 12, '2026-12-31 21:18:16.244738+00');


INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938283, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:20.938283+00', '2026-12-31 21:18:20.938283+00', '2026-12-31 21:18:20.938283+00', 200, '\x');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938284, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:20.958597+00', '2026-12-31 21:18:20.958597+00', '2026-12-31 21:18:20.938283+00', 509, '\x0000090000005d73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2266303166333031326638353730626461222c2276657273696f6e223a312c22686973746f7279223a66616c73657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938285, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:20.967666+00', '2026-12-31 21:18:20.987666+00', '2026-12-31 21:18:20.938283+00', 817, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2266303166333031326638353730626461222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938286, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:20.973955+00', '2026-12-31 21:18:20.993955+00', '2026-12-31 21:18:20.938283+00', 1288, '\x00001a000000ee73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227374617274696e67222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302c227273734279746573223a3235373332373130347d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a343730392e3938393930322c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938287, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:20.982384+00', '2026-12-31 21:18:21.002384+00', '2026-12-31 21:18:20.938283+00', 2522, '\x000013000001db73696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2266613236303035333263386164386333222c2273746f7265223a22706f7374677265733a20746573745f31343934315f3120373662616164313563333361346462352073696d75726768222c227374616765223a227374617274696e67222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a31342e3939333234362c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f31343934315f3120373662616164313563333361346462352073696d75726768223a31332e3534333936313030303030303330397d2c226d61726b73223a5b2264616335623138333231303830363963222c2264616335623138333231303830363963225d7d000013000001fb73696d757267683a743a7068785f726f6f6d730000046e6f64657b226e6f6465223a22777269746572222c2270726f63657373223a2266613236303035333263386164386333222c2273746f7265223a22706f7374677265733a20746573745f31343934315f3120373662616164313563333361346462352073696d75726768222c227374616765223a227265616479222c22636f6465223a7b2267616d653a2a223a7b22737461746556657273696f6e223a312c226e616d6573223a5b22736179222c227772697465222c226d61726b222c22756e6d61726b222c227363686564756c65222c22776f726b222c226d61696c222c2266696e697368222c227068785f6f6e6c79222c227068785f6d656d62657273225d7d7d2c2270726f746f636f6c223a322c227374617274656441744d73223a343733313433363830303030302c2273656e7441744d73223a343733313433363830303030302c22757074696d654d73223a31362e343736313031303030303030322c227374616e64734261636b223a66616c73652c2273746f726541676573223a7b22706f7374677265733a20746573745f31343934315f3120373662616164313563333361346462352073696d75726768223a31342e3833373333363030303030303530357d2c226d61726b73223a5b2264616335623138333231303830363963222c2264616335623138333231303830363963225d7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938288, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:21.9549+00', '2026-12-31 21:18:21.9549+00', '2026-12-31 21:18:20.938283+00', 2830, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2266303166333031326638353730626461222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938289, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:22.624299+00', '2026-12-31 21:18:22.624299+00', '2026-12-31 21:18:20.938283+00', 3316, '\x00001a000000fd73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a302c227175657565644279746573223a302c226576656e744c6f6f70223a302e31333436313530373932363736333230352c227273734279746573223a3235373332373130347d2c22636f6e6e65637473546f74616c223a302c226e616d65223a22777269746572222c2273656e7441744d73223a353935312e3431383533352c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938290, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:22.679246+00', '2026-12-31 21:18:22.679246+00', '2026-12-31 21:18:20.938283+00', 3688, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656533343438656530653737663763303830206533343438656530653737663763303830203120323720726f6f6d23666132363030353332633861643863332d3423312330000004736169647b2274657874223a22736d616c6c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938291, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:22.725025+00', '2026-12-31 21:18:22.725025+00', '2026-12-31 21:18:20.938283+00', 4060, '\x0000410000006473696d757267683a743a7068785f686973746f72793a5a4573625558736c684f496c4b42535a4a715a4869335857493870484a6f6d4e4e3663336e7956647735300100066e6f746963656533343438656530653737663763303830206533343438656530653737663763303830203220323720726f6f6d23666132363030353332633861643863332d6823372330000004736169647b2274657874223a226c61726765227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938292, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:22.753129+00', '2026-12-31 21:18:22.753129+00', '2026-12-31 21:18:20.938283+00', 4431, '\x0000410000006373696d757267683a743a7068785f686973746f72793a624d6b4931725256337149353634645161334636777a4e37335770506c7a5338374736594e42714d775f450100066e6f746963656534346366666661373236663763303830206534346366666661373236663763303830203120323720726f6f6d23666132363030353332633861643863332d6a23312330000004736169647b2274657874223a226c6f6e67227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938293, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:22.954968+00', '2026-12-31 21:18:22.954968+00', '2026-12-31 21:18:20.938283+00', 4739, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2266303166333031326638353730626461222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938294, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:23.011192+00', '2026-12-31 21:18:23.011192+00', '2026-12-31 21:18:20.938283+00', 5120, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a734a686e395f5636676a5a6131384d4d322d36666d446e414f6b6d5468795049397a466b736c513843776f0100066e6f746963656536343434636262333465663763303830206536343434636262333465663763303830203120323820726f6f6d23666132363030353332633861643863332d316e23372330000004736169647b2274657874223a22746865206e6578742067616d65227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938295, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:23.056756+00', '2026-12-31 21:18:23.056756+00', '2026-12-31 21:18:20.938283+00', 5500, '\x0000410000006c73696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f746963656561363663363630636663663763303830206561363663363630636663663763303830203120323820726f6f6d23666132363030353332633861643863332d317523332330000004736169647b2274657874223a22636f6e666964656e7469616c227d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938296, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:23.068212+00', '2026-12-31 21:18:23.088212+00', '2026-12-31 21:18:20.938283+00', 5749, '\x00001e0000000c73696d757267683a743a7068785f726f6f6d3a67616d653a6572617365640000076368616e6765647b7d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938297, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:23.213882+00', '2026-12-31 21:18:23.213882+00', '2026-12-31 21:18:20.938283+00', 6234, '\x00001a000000fc73696d757267683a743a7068785f666c6565743a7374617475730000067374617475737b227374616765223a227265616479222c2276616c756573223a7b22636f6e6e656374696f6e73223a332c227175657565644279746573223a302c226576656e744c6f6f70223a302e373636383133303138313938353638372c227273734279746573223a3238373435333138347d2c22636f6e6e65637473546f74616c223a342c226e616d65223a22777269746572222c2273656e7441744d73223a363935322e3533363732312c22636c6f636b4d73223a343733313433363830303030302c226563686f6573223a7b7d2c2273636f706573496473223a747275652c2273746f726573486973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938298, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:23.954237+00', '2026-12-31 21:18:23.954237+00', '2026-12-31 21:18:20.938283+00', 6542, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2266303166333031326638353730626461222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938299, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:24.954293+00', '2026-12-31 21:18:24.954293+00', '2026-12-31 21:18:20.938283+00', 6850, '\x0000090000005c73696d757267683a6e7b226b696e64223a22616c697665222c226e6f6465223a22777269746572222c22696e6361726e6174696f6e223a2266303166333031326638353730626461222c2276657273696f6e223a312c22686973746f7279223a747275657d');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938300, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:25.103122+00', '2026-12-31 21:18:25.103122+00', '2026-12-31 21:18:20.938283+00', 7228, '\x0000410000006a73696d757267683a743a7068785f686973746f72793a4433776d32485f4b55666d536f47504473426e537633594a3377616a48464d4e6b336548725961733759730100066e6f7469636565613636633636306366636637633038302065613636633636306366636637633038302032203536206761703a6572617365643a3133322e35352e39312e3232322e3231342e3234322e3231372e3130302e3235342e3131312e3235352e313639');
INSERT INTO simurgh.engine_a (n, cluster, sender, at, busy_until, table_since, table_bytes, data) VALUES (1798751900938301, 'simurgh', '4231ca776c23e219', '2026-12-31 21:18:25.123372+00', '2026-12-31 21:18:25.123372+00', '2026-12-31 21:18:20.938283+00', 7609, '\x0000410000006d73696d757267683a743a7068785f686973746f72793a7963754139355577385a554577586b324432777666384834717446426e557539495a3468424766473969550100066e6f746963656530636132366631363136663763303830206530636132366631363136663763303830203120323820726f6f6d23666132363030353332633861643863332d323023312330000004736169647b2274657874223a22746865206c617374206d6f7665227d');


INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 1, 'e3448ee0e77f7c080', 'e3448ee0e77f7c080', '"room#fa2600532c8ad8c3-4#1#0"', '\x718bb4de66f33a999fa47d14c5432da0', '\x000004736169647b2274657874223a22736d616c6c227d', 23, '2126-12-07 21:18:22.665913+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:large', 2, 'e3448ee0e77f7c080', 'e3448ee0e77f7c080', '"room#fa2600532c8ad8c3-h#7#0"', '\xbef8e3580f9c736e41010d761d37d9b4', '\x000004736169647b2274657874223a226c61726765227d', 46, '2126-12-07 21:18:22.718789+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, 'e44cfffa726f7c080', 'e44cfffa726f7c080', '"room#fa2600532c8ad8c3-j#1#0"', '\xea62b205b45182ad88c15b535e395f4f', '\x000004736169647b2274657874223a226c6f6e67227d', 22, '2126-12-07 21:18:22.739196+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:over', 1, 'e6444cbb34ef7c080', 'e6444cbb34ef7c080', '"room#fa2600532c8ad8c3-1n#7#0"', '\x622c959653bfb328235247b6b900d794', '\x000004736169647b2274657874223a22746865206e6578742067616d65227d', 31, '2126-12-07 21:18:23.00731+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 2, 'ea66c660cfcf7c080', 'ea66c660cfcf7c080', '"gap:erased:132.55.91.222.214.242.217.100.254.111.255.169"', '\x208b25f70b1fc77050d3bf837ef589a4', '\x', 30, '2126-12-07 21:18:25.09769+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:erased', 1, 'ea66c660cfcf7c080', 'ea66c660cfcf7c080', '""', '\x6d4209e287b472b700a7ccc2741a7c68', '\x', -4611686018427387904, '2126-12-07 21:18:23.048022+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:game:ending', 1, 'e0ca26f1616f7c080', 'e0ca26f1616f7c080', '"room#fa2600532c8ad8c3-20#1#0"', '\x8dccf5ddd2d48aba1faee08e181a093b', '\x000004736169647b2274657874223a22746865206c617374206d6f7665227d', 31, '2126-12-07 21:18:25.120477+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 1, 'e9806efa89bf7c080', 'e9806efa89bf7c080', '"6FpcwQSzNSF6/1"', '\xdfb2edc459bafef58a648d88b52dd8bf', '\x0100047361696400ff0a', 10, '2126-12-07 21:18:37.046788+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 2, 'e9806efa89bf7c080', 'e9806efa89bf7c080', '"4-VD2jmsYRWAw1sLBHj_uI/0"', '\x5617818f1e1eff085c0412480c9dcba4', '\x000004736169647b2274657874223a2269742773205c5c205c2271756f7465645c225c6ef09f9880227d', 52, '2126-12-07 21:18:37.134175+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 3, 'e9806efa89bf7c080', 'e9806efa89bf7c080', '"AbpXJJf3Y2Ld8RTTZGtuxB,FVPlExAt0VKMKG0K-otRrc/0"', '\x87c0ac40775ec84e5436b461a5233419', '\x000004736169647b2274657874223a22746f20746865206f7468657273227d', 83, '2126-12-07 21:18:37.150402+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'e9f45162807f7c080', 'e9f45162807f7c080', '"room#d53c56943e742458-e#5#0"', '\x13fb9ba61387570b0a4b87df929fce97', '\x0000056e6f7465647b2274657874223a22696e2074686520686973746f7279227d', 33, '2126-12-07 21:18:37.372248+00');


INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (4, 'room:1', 'new_msg', '{"kind": "waiting"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (5, 'room:1', 'new_msg', '{"kind": "stranded"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (6, 'room:1', 'new_msg', '{"kind": "written first, committed second"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (7, 'room:1', 'new_msg', '{"kind": "written second, committed first"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (8, 'room:1', 'typing', '{"kind": "plain"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (9, 'room:1', 'new_msg', '{"kind": "text", "text": "it''s \\ \"quoted\", a: b\n😀"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (10, 'room:1', 'new_msg', '{"big": 9007199254740993, "kind": "values", "bytes": "\\x00ff"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (11, 'room:1', 'new_msg', '{}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (12, 'room:1', 'phx_error', '{"kind": "to be rejected"}');


INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (2, '2026-12-31 21:18:16.219582+00', 'phx_revocations', 'new_msg', '{"kind": "rejected topic"}', 'clients cannot join this topic');
INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (3, '2026-12-31 21:18:16.220175+00', 'room:1', 'phx_close', '{"kind": "rejected event"}', 'events cannot begin with phx_');


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 1, 'fa2600532c8ad8c3-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:50.993819+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_format', 1, 'fa2600532c8ad8c3-2', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:51.508508+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 1, 'fa2600532c8ad8c3-4', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-4","parent":null,"broadcasts":[{"event":"said","payload":{"text":"small"},"historyId":"room#fa2600532c8ad8c3-4#1#0"}],"replies":[["fa2600532c8ad8c3-3","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.6521+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 2, 'fa2600532c8ad8c3-6', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-6","parent":"fa2600532c8ad8c3-4","broadcasts":[],"replies":[["fa2600532c8ad8c3-5","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.682403+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 3, 'fa2600532c8ad8c3-8', '{"format":1,"version":3,"tag":"fa2600532c8ad8c3-8","parent":"fa2600532c8ad8c3-6","broadcasts":[],"replies":[["fa2600532c8ad8c3-7","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.691044+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_snapshot:0:game:large', 1, '1-fa2600532c8ad8c3-8-fa2600532c8ad8c3-b', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.69994+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 4, 'fa2600532c8ad8c3-a', '{"format":1,"version":4,"tag":"fa2600532c8ad8c3-a","parent":"fa2600532c8ad8c3-8","broadcasts":[],"replies":[["fa2600532c8ad8c3-9","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.702816+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 5, 'fa2600532c8ad8c3-d', '{"format":1,"version":5,"tag":"fa2600532c8ad8c3-d","parent":"fa2600532c8ad8c3-a","broadcasts":[],"replies":[["fa2600532c8ad8c3-c","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.707251+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 6, 'fa2600532c8ad8c3-f', '{"format":1,"version":6,"tag":"fa2600532c8ad8c3-f","parent":"fa2600532c8ad8c3-d","broadcasts":[],"replies":[["fa2600532c8ad8c3-e","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.711507+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:large', 7, 'fa2600532c8ad8c3-h', '{"format":1,"version":7,"tag":"fa2600532c8ad8c3-h","parent":"fa2600532c8ad8c3-f","broadcasts":[{"event":"said","payload":{"text":"large"},"historyId":"room#fa2600532c8ad8c3-h#7#0"}],"replies":[["fa2600532c8ad8c3-g","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.715977+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 1, 'fa2600532c8ad8c3-j', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-j","parent":null,"broadcasts":[{"event":"said","payload":{"text":"long"},"historyId":"room#fa2600532c8ad8c3-j#1#0"}],"replies":[["fa2600532c8ad8c3-i","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.728953+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 1, 'fa2600532c8ad8c3-l', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-l","parent":null,"broadcasts":[],"replies":[["fa2600532c8ad8c3-k","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.776311+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:fa2600532c8ad8c3', 1, 'fa2600532c8ad8c3-m', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.780188+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:fa2600532c8ad8c3:0', 1, 'fa2600532c8ad8c3-n', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.781493+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 2, 'fa2600532c8ad8c3-p', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-p","parent":"fa2600532c8ad8c3-l","broadcasts":[],"replies":[["fa2600532c8ad8c3-o","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.786516+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 3, 'fa2600532c8ad8c3-r', '{"format":1,"version":3,"tag":"fa2600532c8ad8c3-r","parent":"fa2600532c8ad8c3-p","broadcasts":[],"replies":[["fa2600532c8ad8c3-q","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.812505+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:table', 4, 'fa2600532c8ad8c3-t', '{"format":1,"version":4,"tag":"fa2600532c8ad8c3-t","parent":"fa2600532c8ad8c3-r","broadcasts":[],"replies":[["fa2600532c8ad8c3-s","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.838512+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 1, 'fa2600532c8ad8c3-v', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-v","parent":null,"broadcasts":[],"replies":[["fa2600532c8ad8c3-u","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.896926+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 2, 'fa2600532c8ad8c3-y', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-y","parent":"fa2600532c8ad8c3-v","broadcasts":[],"replies":[["fa2600532c8ad8c3-x","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.910059+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 3, 'fa2600532c8ad8c3-10', '{"format":1,"version":3,"tag":"fa2600532c8ad8c3-10","parent":"fa2600532c8ad8c3-y","broadcasts":[],"replies":[["fa2600532c8ad8c3-z","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.917515+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:busy', 4, 'fa2600532c8ad8c3-12', '{"format":1,"version":4,"tag":"fa2600532c8ad8c3-12","parent":"fa2600532c8ad8c3-10","broadcasts":[],"replies":[["fa2600532c8ad8c3-11","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.9221+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 1, 'fa2600532c8ad8c3-15', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-15","parent":null,"broadcasts":[],"replies":[["fa2600532c8ad8c3-14","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.941605+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:fa2600532c8ad8c3:0', 2, 'fa2600532c8ad8c3-16', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.945007+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 2, 'fa2600532c8ad8c3-18', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-18","parent":"fa2600532c8ad8c3-15","broadcasts":[],"replies":[["fa2600532c8ad8c3-17","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.950338+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 3, 'fa2600532c8ad8c3-1a', '{"format":1,"version":3,"tag":"fa2600532c8ad8c3-1a","parent":"fa2600532c8ad8c3-18","broadcasts":[],"replies":[["fa2600532c8ad8c3-19","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.95819+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 4, 'fa2600532c8ad8c3-1d', '{"format":1,"version":4,"tag":"fa2600532c8ad8c3-1d","parent":"fa2600532c8ad8c3-1a","broadcasts":[],"replies":[["fa2600532c8ad8c3-1c","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.96381+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 5, 'fa2600532c8ad8c3-1f', '{"format":1,"version":5,"tag":"fa2600532c8ad8c3-1f","parent":"fa2600532c8ad8c3-1d","broadcasts":[],"replies":[["fa2600532c8ad8c3-1e","ok"]],"endsRoom":true}', '2026-12-31 21:20:52.971775+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:fa2600532c8ad8c3-1f:game:over', 1, 'fa2600532c8ad8c3-1h', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-1h","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.979441+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:fa2600532c8ad8c3-15:game:over', 1, 'fa2600532c8ad8c3-1j', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.983382+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 6, 'fa2600532c8ad8c3-1i', '{"format":1,"version":6,"tag":"fa2600532c8ad8c3-1i","parent":"fa2600532c8ad8c3-1f","broadcasts":[],"replies":[["fa2600532c8ad8c3-1g","ok"]],"endsRoom":false}', '2026-12-31 21:20:52.988448+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_last:fa2600532c8ad8c3-1f:game:over', 2, 'fa2600532c8ad8c3-1k', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-1k","parent":"fa2600532c8ad8c3-1h","broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:52.994919+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:over', 7, 'fa2600532c8ad8c3-1n', '{"format":1,"version":7,"tag":"fa2600532c8ad8c3-1n","parent":"fa2600532c8ad8c3-1i","broadcasts":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#fa2600532c8ad8c3-1n#7#0"}],"replies":[["fa2600532c8ad8c3-1m","ok"]],"endsRoom":false}', '2026-12-31 21:20:53.003582+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_attended:fa2600532c8ad8c3:0', 3, 'fa2600532c8ad8c3-1q', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:53.028301+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_ended:fa2600532c8ad8c3-1p:game:erased', 1, 'fa2600532c8ad8c3-1w', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:53.062507+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:erased', 5, 'fa2600532c8ad8c3-1y', '{"format":1,"version":5,"tag":"fa2600532c8ad8c3-1y","parent":"fa2600532c8ad8c3-1v","broadcasts":[],"replies":[["fa2600532c8ad8c3-1x","ok"]],"endsRoom":false}', '2026-12-31 21:20:53.093141+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 1, 'fa2600532c8ad8c3-20', '{"format":1,"version":1,"tag":"fa2600532c8ad8c3-20","parent":null,"broadcasts":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#fa2600532c8ad8c3-20#1#0"}],"replies":[["fa2600532c8ad8c3-1z","ok"]],"endsRoom":false}', '2026-12-31 21:20:55.115976+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:ending', 2, 'fa2600532c8ad8c3-22', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-22","parent":"fa2600532c8ad8c3-20","broadcasts":[],"replies":[["fa2600532c8ad8c3-21","ok"]],"endsRoom":true}', '2026-12-31 21:20:55.123551+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:game:imported', 1, '8e9bb7c26bfe94d4-2', '{"format":1,"version":1,"tag":"8e9bb7c26bfe94d4-2","parent":null,"broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2026-12-31 21:20:55.796292+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 2, '90b040f7edb73106-1', '{"format":1,"version":2,"tag":"90b040f7edb73106-1","parent":"fa2600532c8ad8c3-j","broadcasts":[],"replies":[],"endsRoom":false,"erasesRoom":false}', '2026-12-31 21:20:56.463406+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_note:90b040f7edb73106-2', 1, '90b040f7edb73106-3', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:20:56.468387+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_cluster', 2, 'ec562c44ccc52dac-1', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:21:01.188983+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 1, 'ec562c44ccc52dac-4', '{"format":1,"version":1,"tag":"ec562c44ccc52dac-4","parent":null,"broadcasts":[],"replies":[["ec562c44ccc52dac-2","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.691094+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 2, 'ec562c44ccc52dac-5', '{"format":1,"version":2,"tag":"ec562c44ccc52dac-5","parent":"ec562c44ccc52dac-4","broadcasts":[],"replies":[["push:uvi9PeGf9lv2B3XrbxTVUv/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.750785+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 3, 'ec562c44ccc52dac-6', '{"format":1,"version":3,"tag":"ec562c44ccc52dac-6","parent":"ec562c44ccc52dac-5","broadcasts":[],"replies":[["push:b8ynrfqsT0AltsPi4oDPoz/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.769208+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 4, 'ec562c44ccc52dac-7', '{"format":1,"version":4,"tag":"ec562c44ccc52dac-7","parent":"ec562c44ccc52dac-6","broadcasts":[],"replies":[["push:F2tHk0Bwhx8HWuwE6hfpqn/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.780239+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 5, 'ec562c44ccc52dac-8', '{"format":1,"version":5,"tag":"ec562c44ccc52dac-8","parent":"ec562c44ccc52dac-7","broadcasts":[],"replies":[["push:0wDTMapSoEol6zCs_ehlDr/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.791823+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 6, 'ec562c44ccc52dac-9', '{"format":1,"version":6,"tag":"ec562c44ccc52dac-9","parent":"ec562c44ccc52dac-8","broadcasts":[],"replies":[["push:O10ZYDu9wmfP9rU4e9AoFI/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.801208+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 7, 'ec562c44ccc52dac-a', '{"format":1,"version":7,"tag":"ec562c44ccc52dac-a","parent":"ec562c44ccc52dac-9","broadcasts":[],"replies":[["push:cxN8Eajmi6LUW2Op0hg0wZ/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.814866+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 8, 'ec562c44ccc52dac-b', '{"format":1,"version":8,"tag":"ec562c44ccc52dac-b","parent":"ec562c44ccc52dac-a","broadcasts":[],"replies":[["push:1TdQOIXUiNE8V0u0Oxtjdz/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.828672+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 9, 'ec562c44ccc52dac-c', '{"format":1,"version":9,"tag":"ec562c44ccc52dac-c","parent":"ec562c44ccc52dac-b","broadcasts":[],"replies":[["push:N5aMbn_zWbXV0B-YQMHVKt/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.840311+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 10, 'ec562c44ccc52dac-d', '{"format":1,"version":10,"tag":"ec562c44ccc52dac-d","parent":"ec562c44ccc52dac-c","broadcasts":[],"replies":[["push:zPrQiHnuU5jx4yn7YjDJCN/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.856657+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 11, 'ec562c44ccc52dac-e', '{"format":1,"version":11,"tag":"ec562c44ccc52dac-e","parent":"ec562c44ccc52dac-d","broadcasts":[],"replies":[["push:nsP9gqzDZ-JfQkzRFg_But/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.865769+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 12, 'ec562c44ccc52dac-f', '{"format":1,"version":12,"tag":"ec562c44ccc52dac-f","parent":"ec562c44ccc52dac-e","broadcasts":[],"replies":[["push:hnVrUgA16nXxI4BW78h0i0/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.877668+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 13, 'ec562c44ccc52dac-g', '{"format":1,"version":13,"tag":"ec562c44ccc52dac-g","parent":"ec562c44ccc52dac-f","broadcasts":[],"replies":[["push:miKGff8F3AAr4RhBf5HnaY/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.891366+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 14, 'ec562c44ccc52dac-h', '{"format":1,"version":14,"tag":"ec562c44ccc52dac-h","parent":"ec562c44ccc52dac-g","broadcasts":[],"replies":[["push:yVxCZVQKuhE9_C1M2mRirl/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.903784+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 15, 'ec562c44ccc52dac-i', '{"format":1,"version":15,"tag":"ec562c44ccc52dac-i","parent":"ec562c44ccc52dac-h","broadcasts":[],"replies":[["push:C7em2MT4mWRu90sO9-V5Sv/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.916309+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 16, 'ec562c44ccc52dac-j', '{"format":1,"version":16,"tag":"ec562c44ccc52dac-j","parent":"ec562c44ccc52dac-i","broadcasts":[],"replies":[["push:qgWpk6nEhIlSOA6iqzXfPv/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.927119+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 17, 'ec562c44ccc52dac-k', '{"format":1,"version":17,"tag":"ec562c44ccc52dac-k","parent":"ec562c44ccc52dac-j","broadcasts":[],"replies":[["push:MhICMHBZq8RcHJEthNgH0c/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.939254+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 18, 'ec562c44ccc52dac-l', '{"format":1,"version":18,"tag":"ec562c44ccc52dac-l","parent":"ec562c44ccc52dac-k","broadcasts":[],"replies":[["push:JVnl8I7eotz79ENlfKXle6/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.950766+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 19, 'ec562c44ccc52dac-m', '{"format":1,"version":19,"tag":"ec562c44ccc52dac-m","parent":"ec562c44ccc52dac-l","broadcasts":[],"replies":[["push:NoIfs02thi_GdAudSqeB78/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.962612+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 20, 'ec562c44ccc52dac-n', '{"format":1,"version":20,"tag":"ec562c44ccc52dac-n","parent":"ec562c44ccc52dac-m","broadcasts":[],"replies":[["push:LFqw4Hhcvz24cKT0KDKvSG/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.973136+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 21, 'ec562c44ccc52dac-o', '{"format":1,"version":21,"tag":"ec562c44ccc52dac-o","parent":"ec562c44ccc52dac-n","broadcasts":[],"replies":[["push:YzgjRvsZSrK58HsAbPurJf/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.984398+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 22, 'ec562c44ccc52dac-p', '{"format":1,"version":22,"tag":"ec562c44ccc52dac-p","parent":"ec562c44ccc52dac-o","broadcasts":[],"replies":[["push:snutlQLf9vJMcbabugtyk9/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:01.995584+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 23, 'ec562c44ccc52dac-q', '{"format":1,"version":23,"tag":"ec562c44ccc52dac-q","parent":"ec562c44ccc52dac-p","broadcasts":[],"replies":[["push:erySBgvFFG87ggDYBBUt9C/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.007086+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 24, 'ec562c44ccc52dac-r', '{"format":1,"version":24,"tag":"ec562c44ccc52dac-r","parent":"ec562c44ccc52dac-q","broadcasts":[],"replies":[["push:_lVX6DgxTJmAoQRJJUnNBd/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.01815+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 25, 'ec562c44ccc52dac-s', '{"format":1,"version":25,"tag":"ec562c44ccc52dac-s","parent":"ec562c44ccc52dac-r","broadcasts":[],"replies":[["push:CdMPZzIQzL3tfd4FE6z2Dz/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.030152+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 26, 'ec562c44ccc52dac-t', '{"format":1,"version":26,"tag":"ec562c44ccc52dac-t","parent":"ec562c44ccc52dac-s","broadcasts":[],"replies":[["push:zvY876egh5Q1A5jt9PHOgk/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.041646+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 27, 'ec562c44ccc52dac-u', '{"format":1,"version":27,"tag":"ec562c44ccc52dac-u","parent":"ec562c44ccc52dac-t","broadcasts":[],"replies":[["push:yxRb2uMytFz-P2Xv9q_bKG/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.052714+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 28, 'ec562c44ccc52dac-v', '{"format":1,"version":28,"tag":"ec562c44ccc52dac-v","parent":"ec562c44ccc52dac-u","broadcasts":[],"replies":[["push:qTefaovxCFsVgJG4MWsdJ7/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.063883+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 29, 'ec562c44ccc52dac-w', '{"format":1,"version":29,"tag":"ec562c44ccc52dac-w","parent":"ec562c44ccc52dac-v","broadcasts":[],"replies":[["push:GhjJKd944VSJvXsG5FjawO/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.075505+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 30, 'ec562c44ccc52dac-x', '{"format":1,"version":30,"tag":"ec562c44ccc52dac-x","parent":"ec562c44ccc52dac-w","broadcasts":[],"replies":[["push:71Hdwa35T1m2uGSxfFuZTK/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.087009+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 31, 'ec562c44ccc52dac-y', '{"format":1,"version":31,"tag":"ec562c44ccc52dac-y","parent":"ec562c44ccc52dac-x","broadcasts":[],"replies":[["push:m6Q2-v6wLyc9_Okx_HKmnw/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.092805+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 32, 'ec562c44ccc52dac-z', '{"format":1,"version":32,"tag":"ec562c44ccc52dac-z","parent":"ec562c44ccc52dac-y","broadcasts":[],"replies":[["push:TlT6iP_j6bgcs7Yp4hPP0G/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.099948+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 33, 'ec562c44ccc52dac-10', '{"format":1,"version":33,"tag":"ec562c44ccc52dac-10","parent":"ec562c44ccc52dac-z","broadcasts":[],"replies":[["push:PQWebwY1n4m_1b7yENdBOU/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.110697+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 34, 'ec562c44ccc52dac-11', '{"format":1,"version":34,"tag":"ec562c44ccc52dac-11","parent":"ec562c44ccc52dac-10","broadcasts":[],"replies":[["push:14dG2DdikbVHSJ8bPThQgy/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.120675+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 35, 'ec562c44ccc52dac-12', '{"format":1,"version":35,"tag":"ec562c44ccc52dac-12","parent":"ec562c44ccc52dac-11","broadcasts":[],"replies":[["push:-BJ3hwfM-1zqaCcGSkbhYW/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.1312+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 36, 'ec562c44ccc52dac-13', '{"format":1,"version":36,"tag":"ec562c44ccc52dac-13","parent":"ec562c44ccc52dac-12","broadcasts":[],"replies":[["push:pjPDUesBgatkZvD5ic29Ge/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.142681+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 37, 'ec562c44ccc52dac-14', '{"format":1,"version":37,"tag":"ec562c44ccc52dac-14","parent":"ec562c44ccc52dac-13","broadcasts":[],"replies":[["push:VkrtH0G9m2sU_WTOZ-I3qJ/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.153697+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 38, 'ec562c44ccc52dac-15', '{"format":1,"version":38,"tag":"ec562c44ccc52dac-15","parent":"ec562c44ccc52dac-14","broadcasts":[],"replies":[["push:qRKSE2XmYNHrRbBcyAysH0/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.16018+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 39, 'ec562c44ccc52dac-16', '{"format":1,"version":39,"tag":"ec562c44ccc52dac-16","parent":"ec562c44ccc52dac-15","broadcasts":[],"replies":[["push:91ARnprFfL_LBxdxi5DzSL/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.171238+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 40, 'ec562c44ccc52dac-17', '{"format":1,"version":40,"tag":"ec562c44ccc52dac-17","parent":"ec562c44ccc52dac-16","broadcasts":[],"replies":[["push:TW_rwzu3QfAukuxDh7pSrt/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.182265+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 41, 'ec562c44ccc52dac-18', '{"format":1,"version":41,"tag":"ec562c44ccc52dac-18","parent":"ec562c44ccc52dac-17","broadcasts":[],"replies":[["push:u7sPSA31EdWCYnPZmWksqA/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.193026+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 42, 'ec562c44ccc52dac-19', '{"format":1,"version":42,"tag":"ec562c44ccc52dac-19","parent":"ec562c44ccc52dac-18","broadcasts":[],"replies":[["push:_dGqun07YxcEu4DaHfOS1n/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.206037+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 43, 'ec562c44ccc52dac-1a', '{"format":1,"version":43,"tag":"ec562c44ccc52dac-1a","parent":"ec562c44ccc52dac-19","broadcasts":[],"replies":[["push:VbFNZQk5jZEoWOhm5CRAGf/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.222743+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 44, 'ec562c44ccc52dac-1b', '{"format":1,"version":44,"tag":"ec562c44ccc52dac-1b","parent":"ec562c44ccc52dac-1a","broadcasts":[],"replies":[["push:K0QpHqFBW5Cj_uXpsdmkbp/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.240567+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 45, 'ec562c44ccc52dac-1c', '{"format":1,"version":45,"tag":"ec562c44ccc52dac-1c","parent":"ec562c44ccc52dac-1b","broadcasts":[],"replies":[["push:FJmVFwrw7LASIJv_sclXMv/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.329464+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 46, 'ec562c44ccc52dac-1d', '{"format":1,"version":46,"tag":"ec562c44ccc52dac-1d","parent":"ec562c44ccc52dac-1c","broadcasts":[],"replies":[["push:mz10VlUmir4ceXq3fd6TH0/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.337519+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 47, 'ec562c44ccc52dac-1e', '{"format":1,"version":47,"tag":"ec562c44ccc52dac-1e","parent":"ec562c44ccc52dac-1d","broadcasts":[],"replies":[["push:U8Cz6TUaVoxn1SUwOv6CBn/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.351387+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:doc:minutes', 48, 'ec562c44ccc52dac-1f', '{"format":1,"version":48,"tag":"ec562c44ccc52dac-1f","parent":"ec562c44ccc52dac-1e","broadcasts":[],"replies":[["push:jcVGG0KgZ73WYIQiUW_qOA/0/doc_append","ok"]],"endsRoom":false}', '2026-12-31 21:21:02.358047+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 1, 'd53c56943e742458-2', '{"format":1,"version":1,"tag":"d53c56943e742458-2","parent":null,"broadcasts":[],"replies":[["d53c56943e742458-1","ok",{"count":1}]],"endsRoom":false}', '2026-12-31 21:21:07.262197+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 2, 'd53c56943e742458-4', '{"format":1,"version":2,"tag":"d53c56943e742458-4","parent":"d53c56943e742458-2","broadcasts":[],"replies":[["d53c56943e742458-3","ok"]],"endsRoom":false}', '2026-12-31 21:21:07.274442+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 1, 'd53c56943e742458-6', '{"format":1,"version":1,"tag":"d53c56943e742458-6","parent":null,"broadcasts":[],"replies":[["d53c56943e742458-5","ok",{"count":1}]],"endsRoom":false}', '2026-12-31 21:21:07.288587+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 2, 'd53c56943e742458-8', '{"format":1,"version":2,"tag":"d53c56943e742458-8","parent":"d53c56943e742458-6","broadcasts":[],"replies":[["d53c56943e742458-7","ok"]],"endsRoom":true}', '2026-12-31 21:21:07.294456+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'd53c56943e742458-9', '{"format":1,"version":1,"tag":"d53c56943e742458-9","parent":null,"broadcasts":[],"replies":[["call:first/write","ok",{"count":1}]],"endsRoom":false}', '2026-12-31 21:21:07.303054+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 2, 'd53c56943e742458-a', '{"format":1,"version":2,"tag":"d53c56943e742458-a","parent":"d53c56943e742458-9","broadcasts":[],"replies":[["call:refused/refuse","error",{"count":1}]],"endsRoom":false}', '2026-12-31 21:21:07.307335+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 3, 'd53c56943e742458-b', '{"format":1,"version":3,"tag":"d53c56943e742458-b","parent":"d53c56943e742458-a","broadcasts":[],"replies":[["call:invalid/write","error",{"reason":"invalid payload","issues":[{"message":"Invalid input: expected string, received undefined","path":["text"]}]},true]],"endsRoom":false}', '2026-12-31 21:21:07.31289+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 4, 'd53c56943e742458-c', '{"format":1,"version":4,"tag":"d53c56943e742458-c","parent":"d53c56943e742458-b","broadcasts":[],"replies":[["push:_c791nERzmOS4WI9VB1HN2/0/write","ok",{"count":2}]],"endsRoom":false}', '2026-12-31 21:21:07.358091+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 5, 'd53c56943e742458-e', '{"format":1,"version":5,"tag":"d53c56943e742458-e","parent":"d53c56943e742458-c","broadcasts":[{"event":"noted","payload":{"text":"in the history"},"historyId":"room#d53c56943e742458-e#5#0"}],"replies":[["d53c56943e742458-d","ok"]],"endsRoom":false}', '2026-12-31 21:21:07.368251+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 6, 'd53c56943e742458-g', '{"format":1,"version":6,"tag":"d53c56943e742458-g","parent":"d53c56943e742458-e","broadcasts":[],"replies":[["d53c56943e742458-f","ok"]],"endsRoom":false}', '2026-12-31 21:21:07.381768+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:phx_process:d53c56943e742458', 1, 'd53c56943e742458-k', '{"format":1,"version":0,"tag":"","parent":null,"broadcasts":[],"replies":[],"endsRoom":false}', '2026-12-31 21:21:07.388212+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 7, 'd53c56943e742458-i', '{"format":1,"version":7,"tag":"d53c56943e742458-i","parent":"d53c56943e742458-g","broadcasts":[],"replies":[["d53c56943e742458-h","ok"]],"endsRoom":false}', '2026-12-31 21:21:07.39001+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 8, 'd53c56943e742458-m', '{"format":1,"version":8,"tag":"d53c56943e742458-m","parent":"d53c56943e742458-i","broadcasts":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#d53c56943e742458-m#8#0"}],"replies":[["d53c56943e742458-l","ok"]],"endsRoom":false}', '2026-12-31 21:21:07.396279+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_format', 'simurgh', '"phx_format"', 'fa2600532c8ad8c3-2', '{"value":{"roomFormat":2,"isGuess":false},"tag":"fa2600532c8ad8c3-2","version":1}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:busy', 'simurgh', '"game:busy"', 'fa2600532c8ad8c3-12', '{"format":1,"version":4,"tag":"fa2600532c8ad8c3-12","status":"open","epoch":"fa2600532c8ad8c3-v","storeEpoch":"88f6d2e292872cc8x739","state":{"log":[],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"ring","key":"bell","dueAtMs":4731436860000,"attempts":0},{"name":"work","key":"job","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"fa2600532c8ad8c3-13","holder":"fa2600532c8ad8c3"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_snapshot:0:game:large', 'simurgh', '"phx_snapshot:0:game:large"', '1-fa2600532c8ad8c3-8-fa2600532c8ad8c3-b', '{"format":2,"tag":"1-fa2600532c8ad8c3-8-fa2600532c8ad8c3-b","state":{"log":["small"],"text":"01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789","marks":{"old":1}}}', 200000000000000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:table', 'simurgh', '"game:table"', 'fa2600532c8ad8c3-t', '{"format":1,"version":4,"tag":"fa2600532c8ad8c3-t","status":"open","epoch":"fa2600532c8ad8c3-l","storeEpoch":"88f6d2e292872cc8x739","state":{"log":["enter ann","enter bob"],"text":"","marks":{}},"revision":4,"stateVersion":1,"jobs":[{"name":"phx_member","key":"hT4QN7qi8Qp2BbQbWiRxkT","dueAtMs":100000000000000,"attempts":0,"member":{"user":"ann","assigns":{"name":"ann"},"bytes":39,"processes":["fa2600532c8ad8c3"]}},{"name":"phx_member","key":"VfFbB1K-Ye74CQuhSqLpfj","dueAtMs":4731436860000,"attempts":0,"member":{"user":"bob","assigns":{"name":"bob"},"bytes":39,"processes":[]}}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:large', 'simurgh', '"game:large"', 'fa2600532c8ad8c3-h', '{"format":2,"version":7,"tag":"fa2600532c8ad8c3-h","status":"open","epoch":"fa2600532c8ad8c3-4","storeEpoch":"88f6d2e292872cc8x739","revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"large"},"historyId":"room#fa2600532c8ad8c3-h#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"snapshot":{"slot":0,"tag":"1-fa2600532c8ad8c3-8-fa2600532c8ad8c3-b","version":3},"changes":[["append",["text"]," and more"],["set",["marks","new"],1],["delete",["marks","old"]],["splice",["log"],1,0,["large"]]]}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:fa2600532c8ad8c3', 'simurgh', '"phx_process:fa2600532c8ad8c3"', 'fa2600532c8ad8c3-m', '{"value":4731436805000,"tag":"fa2600532c8ad8c3-m","version":1}', 4731436805000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:over', 'simurgh', '"game:over"', 'fa2600532c8ad8c3-1n', '{"format":1,"version":7,"tag":"fa2600532c8ad8c3-1n","status":"open","epoch":"fa2600532c8ad8c3-1n","storeEpoch":"88f6d2e292872cc8x739","state":{"log":["the next game"],"text":"","marks":{}},"revision":7,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"the next game"},"historyId":"room#fa2600532c8ad8c3-1n#7#0"}],"committedAtMs":4731436800000,"expiresAtMs":null}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_attended:fa2600532c8ad8c3:0', 'simurgh', '"phx_attended:fa2600532c8ad8c3:0"', 'fa2600532c8ad8c3-1q', '{"value":["game:table","game:erased"],"tag":"fa2600532c8ad8c3-1q","version":3}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'simurgh', '"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"', '90b040f7edb73106-1', '{"format":1,"version":2,"tag":"90b040f7edb73106-1","status":"open","epoch":"fa2600532c8ad8c3-j","storeEpoch":"88f6d2e292872cc8x739","revision":2,"stateVersion":1,"jobs":[],"outbox":[{"event":"said","payload":{"text":"long"},"historyId":"room#fa2600532c8ad8c3-j#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":null,"state":{"log":["set"],"text":"","marks":{}}}', 4731436801000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_cluster', 'simurgh', '"phx_cluster"', 'ec562c44ccc52dac-1', '{"value":{"mark":"dac5b1832108069c","store":"test_14941_1 76baad15c33a4db5 simurgh","node":"writer","patterns":["doc:*"],"renewedAtMs":1577836800000,"periodMs":10000},"tag":"ec562c44ccc52dac-1","version":2}', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_last:fa2600532c8ad8c3-1f:game:over', 'simurgh', '"phx_last:fa2600532c8ad8c3-1f:game:over"', 'fa2600532c8ad8c3-1k', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-1k","status":"open","epoch":"fa2600532c8ad8c3-1h","storeEpoch":"88f6d2e292872cc8x739","state":{"log":["enter cat"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"save","key":"","dueAtMs":4731436860000,"attempts":1,"lease":{"id":"fa2600532c8ad8c3-1l","holder":"fa2600532c8ad8c3"}},{"name":"phx_given_up:mail","key":"invoice","attempts":1,"lastError":"Error: the mail server is away","dueAtMs":100000000000000,"givenUpAtMs":4731436800000}],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4732041600000}', 4731436860000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:fa2600532c8ad8c3-15:game:over', 'simurgh', '"phx_ended:fa2600532c8ad8c3-15:game:over"', 'fa2600532c8ad8c3-1j', '{"value":{"last":{"format":1,"version":5,"tag":"fa2600532c8ad8c3-1f","status":"ended","epoch":"fa2600532c8ad8c3-15","storeEpoch":"88f6d2e292872cc8x739","revision":2,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[{"name":"phx_member","key":"mcOzEntp8TAoy7xkHni_Xz","dueAtMs":100000000000000,"attempts":0,"member":{"user":"cat","assigns":{"name":"cat"},"bytes":39,"processes":["fa2600532c8ad8c3"]}}],"left":[]},"state":{"log":["enter cat"],"text":"","marks":{}}}},"tag":"fa2600532c8ad8c3-1j","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_ended:fa2600532c8ad8c3-1p:game:erased', 'simurgh', '"phx_ended:fa2600532c8ad8c3-1p:game:erased"', 'fa2600532c8ad8c3-1w', '{"value":{},"tag":"fa2600532c8ad8c3-1w","version":1}', 4731440400000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:erased', 'simurgh', '"game:erased"', 'fa2600532c8ad8c3-1y', '{"format":1,"version":5,"tag":"fa2600532c8ad8c3-1y","status":"ended","epoch":"fa2600532c8ad8c3-1y","storeEpoch":"88f6d2e292872cc8x739","state":null,"revision":5,"stateVersion":1,"jobs":[],"outbox":[],"committedAtMs":4731436800000,"expiresAtMs":4731436950000}', 4731436950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:ending', 'simurgh', '"game:ending"', 'fa2600532c8ad8c3-22', '{"format":1,"version":2,"tag":"fa2600532c8ad8c3-22","status":"ended","epoch":"fa2600532c8ad8c3-20","storeEpoch":"88f6d2e292872cc8x739","state":{"log":["the last move"],"text":"","marks":{}},"revision":1,"stateVersion":1,"jobs":[{"name":"phx_last","key":"fa2600532c8ad8c3-22","dueAtMs":4731436800000,"attempts":0,"last":{"tasks":[{"name":"save","key":"","dueAtMs":4731436800000,"attempts":0}],"stateVersion":1}}],"outbox":[{"event":"said","payload":{"text":"the last move"},"historyId":"room#fa2600532c8ad8c3-20#1#0"}],"committedAtMs":4731436800000,"expiresAtMs":4731436950000,"lastMembers":{"stayed":[],"left":[]}}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:game:imported', 'simurgh', '"game:imported"', '8e9bb7c26bfe94d4-2', '{"format":1,"version":1,"tag":"8e9bb7c26bfe94d4-2","storeEpoch":"88f6d2e292872cc8x739","status":"open","epoch":"8e9bb7c26bfe94d4-2","revision":1,"state":{"log":[],"text":"","marks":{}},"stateVersion":1,"jobs":[{"name":"phx_member","key":"imported","dueAtMs":1798751905784,"attempts":0,"member":{"user":"eve","assigns":{"name":"eve"},"bytes":39,"processes":[]},"isImported":true}],"outbox":[],"committedAtMs":1798751905788,"expiresAtMs":null}', 1798751905784);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_note:90b040f7edb73106-2', 'simurgh', '"phx_note:90b040f7edb73106-2"', '90b040f7edb73106-3', '{"value":{"request":"tellOfCommit","room":"game:longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong","takenUntilMs":0},"tag":"90b040f7edb73106-3","version":1}', 1798751906465);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:phx_process:d53c56943e742458', 'simurgh', '"phx_process:d53c56943e742458"', 'd53c56943e742458-k', '{"value":1577836805000,"tag":"d53c56943e742458-k","version":1}', 1577836805000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:doc:minutes', 'simurgh', '"doc:minutes"', 'ec562c44ccc52dac-1f', '{"format":1,"version":48,"tag":"ec562c44ccc52dac-1f","status":"open","epoch":"ec562c44ccc52dac-4","storeEpoch":"6fc6bd141604c7f3x834","state":{"merged":["AAAFtruutA0AAAEE0SzMLE1pbnV0ZXMgb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gb2YgYSBsb25nIG1lZXRpbmcuIG9mIGEgbG9uZyBtZWV0aW5nLiBvZiBhIGxvbmcgbWVldGluZy4gAIxZAQEAAAEBAAA=","AAAQpKe++xq2u660DeSnvvsaHQiWsgHWsgEDHAABhCQhWm/DqyBhZ3JlZXMsIGFuZCBzbyBkb2VzIGV2ZXJ5Ym9kQR4AAAABIAAA"],"updates":["AQHkk9+9DSCE5JPfvQ0fAXkA","AQHkk9+9DSGE5JPfvQ0gASAA","AQHkk9+9DSKE5JPfvQ0hAWUA","AQHkk9+9DSOE5JPfvQ0iAWwA","AQHkk9+9DSSE5JPfvQ0jAXMA","AQHkk9+9DSWE5JPfvQ0kAWUA","AQHkk9+9DSaE5JPfvQ0lASAA","AQHkk9+9DSeE5JPfvQ0mAWgA","AQHkk9+9DSiE5JPfvQ0nAWUA","AQHkk9+9DSmE5JPfvQ0oAXIA","AQHkk9+9DSqE5JPfvQ0pAWUA","AQHkk9+9DSuE5JPfvQ0qAS4A","AQHkk9+9DSyE5JPfvQ0rASAA","AQLkk9+9DS1G9p2X2gYABGJvbGQEdHJ1Zcb2nZfaBgb2nZfaBgcEYm9sZARudWxsAA==","AQHkk9+9DS8oAQRtZXRhBXRpdGxlAXcE8J+YgAH2nZfaBgEHEg=="],"bytesLeft":1945,"unsavedEdits":47,"isSaving":true},"revision":48,"stateVersion":2,"jobs":[{"name":"doc_save_due","key":"","dueAtMs":1577836802000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836802000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:quiet', 'simurgh', '"notes:quiet"', 'd53c56943e742458-4', '{"format":1,"version":2,"tag":"d53c56943e742458-4","status":"open","epoch":"d53c56943e742458-2","storeEpoch":"6fc6bd141604c7f3x834","state":{"texts":["quiet"]},"revision":1,"stateVersion":2,"jobs":[{"name":"ring","key":"far","dueAtMs":4731436800000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:ended', 'simurgh', '"notes:ended"', 'd53c56943e742458-8', '{"format":1,"version":2,"tag":"d53c56943e742458-8","status":"ended","epoch":"d53c56943e742458-6","storeEpoch":"6fc6bd141604c7f3x834","state":{"texts":["gone"]},"revision":1,"stateVersion":2,"jobs":[],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":1577836950000}', 1577836950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'simurgh', '"notes:Zoë''s 1.0"', 'd53c56943e742458-m', '{"format":1,"version":8,"tag":"d53c56943e742458-m","status":"open","epoch":"d53c56943e742458-9","storeEpoch":"6fc6bd141604c7f3x834","state":{"texts":["héllo","from a client"]},"revision":4,"stateVersion":2,"jobs":[{"name":"ring","key":"bell","dueAtMs":1577836800500,"attempts":0},{"name":"work","key":"job","dueAtMs":1577836860000,"attempts":1,"lease":{"id":"d53c56943e742458-j","holder":"d53c56943e742458"}}],"outbox":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#d53c56943e742458-m#8#0"}],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836800500);


INSERT INTO simurgh.store (id, format, is_new) VALUES ('76baad15c33a4db5', 1, true);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, '6fc6bd141604c7f3');


INSERT INTO simurgh.store_runs (started_at_ms) VALUES (1798751895680);


INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:handed-over', '', 0, 0, '', '2027-01-01 21:18:22.206223+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:large', 'e3448ee0e77f7c080', 2, 46, '88f6d2e292872cc8x739', '2226-11-13 21:18:22.665913+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:h:YDDyxZ97oGaDEyRNL-hahO-UpLyncWNscW_goiRqmfk', 'e44cfffa726f7c080', 1, 22, '88f6d2e292872cc8x739', '2226-11-13 21:18:22.739196+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:table', 'eaf3870bae4f7c080', 0, 0, '88f6d2e292872cc8x739', '2226-11-13 21:18:22.766388+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:over', 'e6444cbb34ef7c080', 1, 31, '88f6d2e292872cc8x739', '2226-11-13 21:18:22.932892+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:erased', 'ea66c660cfcf7c080', 2, 30, '88f6d2e292872cc8x739', '2226-11-13 21:18:23.017595+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:game:ending', 'e0ca26f1616f7c080', 1, 31, '88f6d2e292872cc8x739', '2226-11-13 21:18:25.120477+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:chat:1', 'e9806efa89bf7c080', 3, 83, '6fc6bd141604c7f3x834', '2226-11-13 21:18:37.046788+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'e9f45162807f7c080', 1, 33, '6fc6bd141604c7f3x834', '2226-11-13 21:18:37.326201+00');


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


