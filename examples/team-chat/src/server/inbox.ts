/**
 * `inbox:ada` carries everything that Ada does and receives, in all her chats. What a handler
 * returns is the reply to her push.
 */
import { channel, error } from "simurgh";
import { broadcast } from "simurgh/postgres";
import { db } from "../setup/database.js";
import { type Events, type Message, pageSize } from "../shared.js";
import { listChats } from "./chats.js";
import { changeChat, isMember, notAMember, tellMembers } from "./members.js";
import { replyIfOutage } from "./outages.js";
import { atSeq, atVersion, edit, member, newChat, newMessage } from "./payloads.js";

const columns = `chat_id as "chatId", id, seq, version, author, body,
  date_part('epoch', sent_at) * 1000 as "sentAtMs"`;

/** Reads one page. */
async function readMessages(
  chatId: string,
  user: string,
  range: string,
  bound: number,
): Promise<{ messages: Message[] } | typeof notAMember> {
  const sql = `select ${columns} from chat_messages where chat_id = $1 and ${range} limit ${pageSize}`;
  const { rows } = await db.query<Message>(sql, [chatId, bound]);

  // The check follows the read, so a removed user never gets a message from after the removal.
  return (await isMember(chatId, user)) ? { messages: rows } : notAMember;
}

export const inbox = channel<Events, { user: string }>()
  .history("message", "chats_changed")
  .join((ch) => {
    if (ch.topic !== `inbox:${ch.assigns.user}`) return error({ reason: "unauthorized" });
  })

  .on("send", newMessage, async (ch, { chatId, id, body }) => {
    const sent = await changeChat(chatId, ch.assigns.user, async (tx, { version }) => {
      // A retry has the same id. Its update changes nothing, but returns the stored message.
      const { rows } = await tx.query<Message>(
        `insert into chat_messages (chat_id, id, seq, version, author, body)
         values ($1, $2, $3, $3, $4, $5)
         on conflict (chat_id, id) do update set id = $2 returning ${columns}`,
        [chatId, id, version, ch.assigns.user, body],
      );
      if (!rows[0]) throw new Error("no message was returned");

      await tellMembers(tx, chatId, "message", rows[0]);
      return rows[0];
    }).catch(replyIfOutage);
    if (!("seq" in sent)) return sent;

    // The broadcast comes after the reply, and the sender's message must not blink meanwhile.
    ch.push("message", sent);
  })

  // A `body` of null deletes the message.
  .on("edit", edit, (ch, { chatId, id, body }) =>
    changeChat(chatId, ch.assigns.user, async (tx, { version }) => {
      const { rows } = await tx.query<Message>(
        `update chat_messages
         set body = $5, version = case when body = $5 then version else $3 end
         where chat_id = $1 and id = $2 and author = $4 and body is not null
         returning ${columns}`,
        [chatId, id, version, ch.assigns.user, body],
      );
      if (!rows[0]) return error({ reason: "That message isn't yours, or was deleted." });

      await tellMembers(tx, chatId, "message", rows[0]);
    }),
  )

  .on("read_before", atSeq, (ch, { chatId, seq }) =>
    readMessages(chatId, ch.assigns.user, "seq < $2 order by seq desc", seq),
  )

  .on("read_changes", atVersion, (ch, { chatId, version }) =>
    readMessages(chatId, ch.assigns.user, "version > $2 order by version", version),
  )

  .on("list_chats", async (ch) => ({ chats: await listChats(ch.assigns.user) }))

  .on("mark_read", atSeq, (ch, { chatId, seq }) =>
    db.transaction(async (tx) => {
      // The marker only moves forward, so a slow tab can't make messages unread again.
      await tx.query(
        `update members set read_seq = least($3, (select version from chats where id = $1))
         where chat_id = $1 and name = $2 and read_seq < $3`,
        [chatId, ch.assigns.user, seq],
      );
      await broadcast(tx, ch.topic, "chats_changed", {});
    }),
  )

  .on("create_chat", newChat, (ch, { chatId, title }) =>
    db.transaction(async (tx) => {
      // If the id is taken, as in a retry, nobody becomes a member.
      await tx.query(
        `with created as (
           insert into chats (id, title, owner) values ($1, $2, $3)
           on conflict do nothing returning id, owner
         )
         insert into members (chat_id, name) select id, owner from created`,
        [chatId, title, ch.assigns.user],
      );
      await broadcast(tx, ch.topic, "chats_changed", {});
    }),
  )

  .on("add_member", member, (ch, { chatId, name }) =>
    changeChat(chatId, ch.assigns.user, async (tx, { owner, version }) => {
      if (ch.assigns.user !== owner) return error({ reason: "Only the owner can do that." });

      const { rows } = await tx.query("select from users where name = $1", [name]);
      if (rows.length === 0)
        return error({ reason: `Nobody has signed in as ${name} yet. Check the spelling.` });

      await tx.query(
        "insert into members (chat_id, name, read_seq) values ($1, $2, $3) on conflict do nothing",
        [chatId, name, version],
      );
      await tellMembers(tx, chatId, "chats_changed", {});
    }),
  )

  .on("remove_member", member, (ch, { chatId, name }) =>
    changeChat(chatId, ch.assigns.user, async (tx, { owner }) => {
      if (ch.assigns.user !== owner) return error({ reason: "Only the owner can do that." });
      if (name === owner) return error({ reason: "The owner can't be removed." });

      // This comes first, so that the removed user hears it too.
      await tellMembers(tx, chatId, "chats_changed", {});
      const sql = "delete from members where chat_id = $1 and name = $2 returning name";
      const { rows } = await tx.query(sql, [chatId, name]);

      // Their tabs reconnect, on whichever node they are, and can't rejoin the typing topic.
      if (rows.length > 0) await broadcast(tx, `user:${name}`, "disconnect", {});
    }),
  );
