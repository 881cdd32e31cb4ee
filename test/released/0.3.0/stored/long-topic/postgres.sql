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
    AS $$
#variable_conflict use_column
declare
  current_epoch text := simurgh.current_epoch();
  expiry timestamptz := now() + ttl_ms * interval '1 ms';
  t simurgh.topics;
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
      t := simurgh.lock_topic(m.key, current_epoch, expiry, position_ms * interval '1 ms');
      number_before := t.number;
    end if;

    before := null;
    if m.data is not null then
      insert into simurgh.messages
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


CREATE FUNCTION simurgh.current_epoch() RETURNS text
    LANGUAGE plpgsql
    AS $$
begin
  if not exists (select from simurgh.store_epoch) then
    insert into simurgh.store_epoch (id) values (left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16)) on conflict do nothing;
  end if;
  return (select id || 'x' || xmin from simurgh.store_epoch);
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
    AS $$
declare
  t simurgh.topics;
  new_epoch text;
begin
  loop
    select * into t from simurgh.topics where key = topic_key for update;
    exit when found;

    insert into simurgh.topics values (topic_key, 'e' || left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16), 0, 0, current_epoch, now() + position_time) on conflict do nothing;
    if found then delete from simurgh.messages where key = topic_key; end if;
  end loop;

  if t.store_epoch <> current_epoch then
    new_epoch := 'e' || left(encode(sha256((random() || ' ' || clock_timestamp())::bytea), 'hex'), 16);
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


CREATE TABLE simurgh.store (
    id text NOT NULL,
    format integer NOT NULL
);


CREATE UNLOGGED TABLE simurgh.store_epoch (
    is_only_row boolean DEFAULT true NOT NULL,
    id text NOT NULL
);


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:room:1', 1, 'short', '"entry short"', '2027-01-05 13:40:10.587947+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:h:EckjZLu9uqSVOyMA-jO6T-76Ov2tCVSSsMSy6KK5Jzc', 1, 'long', '"entry long"', '2027-01-05 13:40:10.636959+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:room:1', 'simurgh', '"room:1"', 'short', '"record short"', NULL);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:h:EckjZLu9uqSVOyMA-jO6T-76Ov2tCVSSsMSy6KK5Jzc', 'simurgh', '"room:شششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششششش"', 'long', '"record long"', NULL);


INSERT INTO simurgh.store (id, format) VALUES ('d3b00f7f19a9c54a', 1);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, '9b47061db3d4d7fc');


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


CREATE INDEX messages_expires_at_idx ON simurgh.messages USING btree (expires_at);


CREATE INDEX room_log_expires_at_idx ON simurgh.room_log USING btree (expires_at);


CREATE INDEX rooms_prefix_due_at_ms_idx ON simurgh.rooms USING btree (prefix, due_at_ms) WHERE (due_at_ms IS NOT NULL);


CREATE INDEX topics_expires_at_idx ON simurgh.topics USING btree (expires_at);


CREATE CONSTRAINT TRIGGER on_commit AFTER INSERT ON simurgh.outbox DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION simurgh.on_commit();


CREATE CONSTRAINT TRIGGER on_commit_as_replica AFTER INSERT ON simurgh.outbox DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((current_setting('simurgh.is_broadcast'::text, true) = 'on'::text)) EXECUTE FUNCTION simurgh.on_commit();

ALTER TABLE simurgh.outbox ENABLE REPLICA TRIGGER on_commit_as_replica;


