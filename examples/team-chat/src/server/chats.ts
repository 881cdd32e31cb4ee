/** A user's list of chats, with the unread counts. */
import { broadcast } from "simurgh/postgres";
import { db } from "../setup/database.js";
import { type Chat, unreadMax } from "../shared.js";
import type { Actor } from "./members.js";

// The filter is outside the inner query, or PostgreSQL might read a whole chat to count to 100.
const unreadSql = `
  select count(*)::integer from (
    select from (
      select author, body from chat_messages
      where chat_id = chats.id and seq > me.read_seq order by seq desc limit 1000
    ) as latest
    where author <> me.name and body is not null limit ${unreadMax}
  ) as counted`;

const membersSql = `
  select json_agg(
    json_build_object('name', name, 'seenAtMs', date_part('epoch', seen_at) * 1000)
    order by name)
  from members join users using (name) where chat_id = chats.id`;

export async function listChats(user: string): Promise<Chat[]> {
  const { rows } = await db.query<Chat>(
    `select id, title, owner, version, me.read_seq as "readSeq",
       (${unreadSql}) as unread, (${membersSql}) as members
     from chats join members as me on me.chat_id = chats.id
     where me.name = $1 order by title, id`,
    [user],
  );
  return rows;
}

export function createChat({ chatId, user }: Actor, title: string): Promise<void> {
  return db.transaction(async (tx) => {
    // If the id is taken, as in a retry, nobody becomes a member.
    await tx.query(
      `with created as (
         insert into chats (id, title, owner) values ($1, $2, $3)
         on conflict do nothing returning id, owner
       )
       insert into members (chat_id, name) select id, owner from created`,
      [chatId, title, user],
    );
    await broadcast(tx, `inbox:${user}`, "chats_changed", {});
  });
}

export function markRead({ chatId, user }: Actor, seq: number): Promise<void> {
  return db.transaction(async (tx) => {
    // The marker only moves forward, so a slow tab can't make messages unread again.
    await tx.query(
      `update members set read_seq = least($3, (select version from chats where id = $1))
       where chat_id = $1 and name = $2 and read_seq < $3`,
      [chatId, user, seq],
    );
    await broadcast(tx, `inbox:${user}`, "chats_changed", {});
  });
}
