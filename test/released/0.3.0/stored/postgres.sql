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


INSERT INTO simurgh.committed (n, id, at) VALUES (4, 4, '2026-12-26 07:58:57.612607+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (5, 7, '2026-12-26 07:58:57.625536+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (6, 6, '2026-12-26 07:58:57.629468+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (7, 8, '2026-12-26 07:58:57.63027+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (8, 9, '2026-12-26 07:58:57.63073+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (9, 10, '2026-12-26 07:58:57.631055+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (10, 11, '2026-12-26 07:58:57.631287+00');
INSERT INTO simurgh.committed (n, id, at) VALUES (11, 12, '2026-12-26 07:58:57.631572+00');


INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 1, 'e2e86ce55e3872657', 'e2e86ce55e3872657', '"LrWF1RlubqHC/1"', '\x61949ec25c1c64440d10bdb6ffbc0f78', '\x0100047361696400ff0a', 10, '2126-12-02 07:59:00.808388+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 2, 'e2e86ce55e3872657', 'e2e86ce55e3872657', '"4-VD2jmsYRWAw1sLBHj_uI/0"', '\x5617818f1e1eff085c0412480c9dcba4', '\x000004736169647b2274657874223a2269742773205c5c205c2271756f7465645c225c6ef09f9880227d', 52, '2126-12-02 07:59:00.856293+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:chat:1', 3, 'e2e86ce55e3872657', 'e2e86ce55e3872657', '"AbpXJJf3Y2Ld8RTTZGtuxB,FVPlExAt0VKMKG0K-otRrc/0"', '\x87c0ac40775ec84e5436b461a5233419', '\x000004736169647b2274657874223a22746f20746865206f7468657273227d', 83, '2126-12-02 07:59:00.862765+00');
INSERT INTO simurgh.messages (key, number, before, epoch, id_json, id_hash, data, bytes_until, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'eb28b86a790dd1c93', 'eb28b86a790dd1c93', '"room#ab0a308f521c0686-e#5#0"', '\x1378cd4ecf6c80cc58f0b1e5fa697048', '\x0000056e6f7465647b2274657874223a22696e2074686520686973746f7279227d', 33, '2126-12-02 07:59:00.94284+00');


INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (4, 'room:1', 'new_msg', '{"kind": "waiting"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (5, 'room:1', 'new_msg', '{"kind": "stranded"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (6, 'room:1', 'new_msg', '{"kind": "written first, committed second"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (7, 'room:1', 'new_msg', '{"kind": "written second, committed first"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (8, 'room:1', 'typing', '{"kind": "plain"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (9, 'room:1', 'new_msg', '{"kind": "text", "text": "it''s \\ \"quoted\", a: b\n😀"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (10, 'room:1', 'new_msg', '{"big": 9007199254740993, "kind": "values", "bytes": "\\x00ff"}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (11, 'room:1', 'new_msg', '{}');
INSERT INTO simurgh.outbox (id, topic, event, payload) VALUES (12, 'room:1', 'phx_error', '{"kind": "to be rejected"}');


INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (2, '2026-12-26 07:58:57.602482+00', 'phx_revocations', 'new_msg', '{"kind": "rejected topic"}', 'clients cannot join this topic');
INSERT INTO simurgh.rejected (id, at, topic, event, payload, reason) VALUES (3, '2026-12-26 07:58:57.602746+00', 'room:1', 'phx_close', '{"kind": "rejected event"}', 'events cannot begin with phx_');


INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 1, 'ab0a308f521c0686-2', '{"format":1,"version":1,"tag":"ab0a308f521c0686-2","parent":null,"broadcasts":[],"replies":[["ab0a308f521c0686-1","ok",{"count":1}]],"endsRoom":false}', '2026-12-26 08:01:30.889417+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:quiet', 2, 'ab0a308f521c0686-4', '{"format":1,"version":2,"tag":"ab0a308f521c0686-4","parent":"ab0a308f521c0686-2","broadcasts":[],"replies":[["ab0a308f521c0686-3","ok"]],"endsRoom":false}', '2026-12-26 08:01:30.892286+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 1, 'ab0a308f521c0686-6', '{"format":1,"version":1,"tag":"ab0a308f521c0686-6","parent":null,"broadcasts":[],"replies":[["ab0a308f521c0686-5","ok",{"count":1}]],"endsRoom":false}', '2026-12-26 08:01:30.896328+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:ended', 2, 'ab0a308f521c0686-8', '{"format":1,"version":2,"tag":"ab0a308f521c0686-8","parent":"ab0a308f521c0686-6","broadcasts":[],"replies":[["ab0a308f521c0686-7","ok"]],"endsRoom":true}', '2026-12-26 08:01:30.897438+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 1, 'ab0a308f521c0686-9', '{"format":1,"version":1,"tag":"ab0a308f521c0686-9","parent":null,"broadcasts":[],"replies":[["call:first/write","ok",{"count":1}]],"endsRoom":false}', '2026-12-26 08:01:30.90542+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 2, 'ab0a308f521c0686-a', '{"format":1,"version":2,"tag":"ab0a308f521c0686-a","parent":"ab0a308f521c0686-9","broadcasts":[],"replies":[["call:refused/refuse","error",{"count":1}]],"endsRoom":false}', '2026-12-26 08:01:30.907094+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 3, 'ab0a308f521c0686-b', '{"format":1,"version":3,"tag":"ab0a308f521c0686-b","parent":"ab0a308f521c0686-a","broadcasts":[],"replies":[["call:invalid/write","error",{"reason":"invalid payload","issues":[{"message":"Invalid input: expected string, received undefined","path":["text"]}]},true]],"endsRoom":false}', '2026-12-26 08:01:30.908545+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 4, 'ab0a308f521c0686-c', '{"format":1,"version":4,"tag":"ab0a308f521c0686-c","parent":"ab0a308f521c0686-b","broadcasts":[],"replies":[["push:_c791nERzmOS4WI9VB1HN2/0/write","ok",{"count":2}]],"endsRoom":false}', '2026-12-26 08:01:30.934251+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 5, 'ab0a308f521c0686-e', '{"format":1,"version":5,"tag":"ab0a308f521c0686-e","parent":"ab0a308f521c0686-c","broadcasts":[{"event":"noted","payload":{"text":"in the history"},"historyId":"room#ab0a308f521c0686-e#5#0"}],"replies":[["ab0a308f521c0686-d","ok"]],"endsRoom":false}', '2026-12-26 08:01:30.939842+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 6, 'ab0a308f521c0686-g', '{"format":1,"version":6,"tag":"ab0a308f521c0686-g","parent":"ab0a308f521c0686-e","broadcasts":[],"replies":[["ab0a308f521c0686-f","ok"]],"endsRoom":false}', '2026-12-26 08:01:30.945532+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 7, 'ab0a308f521c0686-i', '{"format":1,"version":7,"tag":"ab0a308f521c0686-i","parent":"ab0a308f521c0686-g","broadcasts":[],"replies":[["ab0a308f521c0686-h","ok"]],"endsRoom":false}', '2026-12-26 08:01:30.947118+00');
INSERT INTO simurgh.room_log (key, version, tag, entry, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 8, 'ab0a308f521c0686-l', '{"format":1,"version":8,"tag":"ab0a308f521c0686-l","parent":"ab0a308f521c0686-i","broadcasts":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#ab0a308f521c0686-l#8#0"}],"replies":[["ab0a308f521c0686-k","ok"]],"endsRoom":false}', '2026-12-26 08:01:30.951913+00');


INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:quiet', 'simurgh', '"notes:quiet"', 'ab0a308f521c0686-4', '{"format":1,"version":2,"tag":"ab0a308f521c0686-4","status":"open","epoch":"ab0a308f521c0686-2","storeEpoch":"c228e6d214a8781fx739","state":{"texts":["quiet"]},"revision":1,"stateVersion":2,"jobs":[{"name":"ring","key":"far","dueAtMs":4731436800000,"attempts":0}],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":null}', 4731436800000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:ended', 'simurgh', '"notes:ended"', 'ab0a308f521c0686-8', '{"format":1,"version":2,"tag":"ab0a308f521c0686-8","status":"ended","epoch":"ab0a308f521c0686-6","storeEpoch":"c228e6d214a8781fx739","state":{"texts":["gone"]},"revision":1,"stateVersion":2,"jobs":[],"outbox":[],"committedAtMs":1577836800000,"expiresAtMs":1577836950000}', 1577836950000);
INSERT INTO simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'simurgh', '"notes:Zoë''s 1.0"', 'ab0a308f521c0686-l', '{"format":1,"version":8,"tag":"ab0a308f521c0686-l","status":"open","epoch":"ab0a308f521c0686-9","storeEpoch":"c228e6d214a8781fx739","state":{"texts":["héllo","from a client"]},"revision":4,"stateVersion":2,"jobs":[{"name":"ring","key":"bell","dueAtMs":1577836800500,"attempts":0},{"name":"work","key":"job","dueAtMs":1577836805000,"attempts":1,"lease":{"id":"ab0a308f521c0686-j","holder":"ab0a308f521c0686"}}],"outbox":[{"event":"noted","payload":{"text":"waits for the history"},"historyId":"room#ab0a308f521c0686-l#8#0"}],"committedAtMs":1577836800000,"expiresAtMs":null}', 1577836800500);


INSERT INTO simurgh.store (id, format) VALUES ('08fd8a679657c619', 1);


INSERT INTO simurgh.store_epoch (is_only_row, id) VALUES (true, 'c228e6d214a8781f');


INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:chat:1', 'e2e86ce55e3872657', 3, 83, 'c228e6d214a8781fx739', '2226-11-08 07:59:00.808388+00');
INSERT INTO simurgh.topics (key, epoch, number, bytes, store_epoch, expires_at) VALUES ('simurgh:t:notes:Zo=00eb=0027s=00201=002e0', 'eb28b86a790dd1c93', 1, 33, 'c228e6d214a8781fx739', '2226-11-08 07:59:00.920251+00');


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


CREATE INDEX messages_expires_at_idx ON simurgh.messages USING btree (expires_at);


CREATE INDEX room_log_expires_at_idx ON simurgh.room_log USING btree (expires_at);


CREATE INDEX rooms_prefix_due_at_ms_idx ON simurgh.rooms USING btree (prefix, due_at_ms) WHERE (due_at_ms IS NOT NULL);


CREATE INDEX topics_expires_at_idx ON simurgh.topics USING btree (expires_at);


CREATE CONSTRAINT TRIGGER on_commit AFTER INSERT ON simurgh.outbox DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION simurgh.on_commit();


CREATE CONSTRAINT TRIGGER on_commit_as_replica AFTER INSERT ON simurgh.outbox DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((current_setting('simurgh.is_broadcast'::text, true) = 'on'::text)) EXECUTE FUNCTION simurgh.on_commit();

ALTER TABLE simurgh.outbox ENABLE REPLICA TRIGGER on_commit_as_replica;


