import { db, type Queryable } from "../setup/database.js";
import { type Message, pageSize } from "../shared.js";
import {
  type Actor,
  changeChat,
  isMember,
  type Refusal,
  refuse,
  tellMembers,
} from "./members.js";

const columns = `chat_id as "chatId", id, seq, version, author, body,
  date_part('epoch', sent_at) * 1000 as "sentAtMs"`;

type Page = { messages: Message[] };

/** Runs a statement that writes one message with the chat's `next` version, and announces it. */
async function writeMessage(
  tx: Queryable,
  write: string,
  values: unknown[],
): Promise<Message> {
  const { rows } = await tx.query<Message>(
    `with next as (update chats set version = version + 1 where id = $1 returning version)
     ${write} returning ${columns}`,
    values,
  );
  const [message] = rows;
  if (!message) throw new Error("no message was written");

  await tellMembers(tx, message.chatId, "message", message);
  return message;
}

/** Stores a message once, however often it's sent. */
export function sendMessage(
  actor: Actor,
  id: string,
  body: string,
): Promise<Message | Refusal> {
  const { chatId, user } = actor;

  return changeChat(actor, async (tx) => {
    const stored = await findMessage(tx, chatId, id);
    if (stored) return stored;

    return writeMessage(
      tx,
      `insert into chat_messages (chat_id, id, seq, version, author, body)
       select $1, $2, version, version, $3, $4 from next`,
      [chatId, id, user, body],
    );
  });
}

/** Replaces the text of the user's own message. `null` deletes the message. */
export function editMessage(
  actor: Actor,
  id: string,
  body: string | null,
): Promise<Message | Refusal> {
  const { chatId, user } = actor;

  return changeChat(actor, async (tx) => {
    const stored = await findMessage(tx, chatId, id);
    if (stored?.author !== user) return refuse("You can only change your own messages.");
    if (stored.body === body) return stored;
    if (stored.body === null) return refuse("This message was deleted.");

    return writeMessage(
      tx,
      `update chat_messages set body = $3, version = (select version from next)
       where chat_id = $1 and id = $2`,
      [chatId, id, body],
    );
  });
}

/** A page of the messages before `seq`, newest first. */
export function readBefore(actor: Actor, seq: number): Promise<Page | Refusal> {
  return readPage(actor, "seq < $2 order by seq desc", seq);
}

/** A page of the messages that were sent, edited or deleted after `version`, in that order. */
export function readChanges(actor: Actor, version: number): Promise<Page | Refusal> {
  return readPage(actor, "version > $2 order by version", version);
}

async function readPage(actor: Actor, range: string, bound: number): Promise<Page | Refusal> {
  const { rows } = await db.query<Message>(
    `select ${columns} from chat_messages where chat_id = $1 and ${range} limit ${pageSize}`,
    [actor.chatId, bound],
  );

  // The check follows the read, so a removed user never gets a message from after the removal.
  return (await isMember(db, actor))
    ? { messages: rows }
    : refuse("You aren't in this chat.");
}

async function findMessage(
  tx: Queryable,
  chatId: string,
  id: string,
): Promise<Message | undefined> {
  const sql = `select ${columns} from chat_messages where chat_id = $1 and id = $2`;
  const { rows } = await tx.query<Message>(sql, [chatId, id]);
  return rows[0];
}
