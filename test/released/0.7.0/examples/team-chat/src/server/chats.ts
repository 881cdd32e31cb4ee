/** A user's list of chats, with the unread counts. */
import { db } from "../setup/database.js";
import { type Chat, unreadMax } from "../shared.js";

// Counts up to 100 among the latest 1,000 messages. The filter is outside the inner query, or
// PostgreSQL might read a whole chat.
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
