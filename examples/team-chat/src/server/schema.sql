-- Each node runs this at startup. In your application, make the tables a migration.
do $$ begin

perform pg_advisory_xact_lock(hashtext('team chat'));
-- A role named `simurgh` would otherwise create them in Simurgh's schema.
if current_schema() = 'simurgh' then set local search_path = public; end if;

if to_regclass('chat_messages') is not null then
  -- Older databases lack this column. Asking first avoids a lock on the table at each start.
  perform from pg_attribute where attrelid = 'users'::regclass and attname = 'account_id';
  if not found then
    alter table users add column account_id uuid not null default gen_random_uuid();
  end if;
  return;
end if;

create table users (
  name text primary key,
  -- The browser stores the user's unsent text under this id.
  account_id uuid not null default gen_random_uuid(),
  salt text not null,
  password_hash text not null,
  seen_at timestamptz not null default now()
);

create table chats (
  id uuid primary key,
  title text not null,
  owner text not null references users,
  -- Grows with every change. Unlike a sequence, it commits in order.
  version integer not null default 0
);

create table members (
  chat_id uuid references chats,
  name text references users,
  -- The member has read the messages up to this `seq`.
  read_seq integer not null default 0,
  primary key (chat_id, name)
);
create index on members (name);

create table chat_messages (
  chat_id uuid references chats,
  -- The browser chooses the id, so a retry finds its message.
  id uuid,
  -- The chat's version when the message was sent, and when it last changed.
  seq integer not null,
  version integer not null,
  author text not null references users,
  -- Null after a deletion. The row stays, so that offline tabs learn of it.
  body text,
  sent_at timestamptz not null default now(),
  primary key (chat_id, id),
  unique (chat_id, seq),
  unique (chat_id, version)
);

end $$;
