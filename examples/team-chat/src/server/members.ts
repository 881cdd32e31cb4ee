/** Who may read and write a chat, and who hears about it. */
import { error } from "simurgh";
import { broadcast } from "simurgh/postgres";
import { db, type Queryable } from "../setup/database.js";
import type { Message } from "../shared.js";

export type Events = { message: Message; chats_changed: Record<string, never> };

/** A user who acts in a chat. */
export type Actor = { chatId: string; user: string };

export type Refusal = ReturnType<typeof refuse>;

export const refuse = (reason: string) => error({ reason });

export async function isMember(tx: Queryable, { chatId, user }: Actor): Promise<boolean> {
  const sql = "select 1 from members where chat_id = $1 and name = $2";
  const { rows } = await tx.query(sql, [chatId, user]);
  return rows.length > 0;
}

/** Runs `work` in a transaction if the user is a member. A chat's changes take turns. */
export function changeChat<Result>(
  actor: Actor,
  work: (tx: Queryable, chat: { owner: string }) => Promise<Result>,
): Promise<Result | Refusal> {
  return db.transaction(async (tx) => {
    const lock = "select owner from chats where id = $1 for update";
    const [chat] = (await tx.query<{ owner: string }>(lock, [actor.chatId])).rows;

    // A separate statement also sees a removal that committed while we waited for the lock.
    if (!chat || !(await isMember(tx, actor))) return refuse("You aren't in this chat.");

    return work(tx, chat);
  });
}

/** Sends an event to the chat's current members when the transaction commits. */
export async function tellMembers<Event extends keyof Events>(
  tx: Queryable,
  chatId: string,
  event: Event,
  payload: Events[Event],
): Promise<void> {
  await tx.query(
    "select simurgh.broadcast('inbox:' || name, $2, $3) from members where chat_id = $1",
    [chatId, event, payload],
  );
}

export function addMember(actor: Actor, name: string): Promise<Refusal | undefined> {
  return changeChat(actor, async (tx, { owner }) => {
    if (actor.user !== owner) return refuse("Only the owner can add members.");

    const { rows } = await tx.query("select 1 from users where name = $1", [name]);
    if (rows.length === 0) return refuse(`Nobody has signed in as ${name} yet.`);

    await tx.query(
      `insert into members (chat_id, name, read_seq)
       select id, $2, version from chats where id = $1 on conflict do nothing`,
      [actor.chatId, name],
    );
    await tellMembers(tx, actor.chatId, "chats_changed", {});
  });
}

export function removeMember(actor: Actor, name: string): Promise<Refusal | undefined> {
  return changeChat(actor, async (tx, { owner }) => {
    if (actor.user !== owner) return refuse("Only the owner can remove members.");
    if (name === owner) return refuse("The owner can't be removed.");
    if (!(await isMember(tx, { chatId: actor.chatId, user: name }))) return;

    await tellMembers(tx, actor.chatId, "chats_changed", {});
    await tx.query("delete from members where chat_id = $1 and name = $2", [
      actor.chatId,
      name,
    ]);

    // Their tabs reconnect, on whichever node they are, and can't rejoin the typing topic.
    await broadcast(tx, `user:${name}`, "disconnect", {});
  });
}
