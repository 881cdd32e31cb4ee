/** Who may read and write a chat, and who hears about it. */
import { error } from "simurgh";
import { db, type Queryable } from "../setup/database.js";
import type { Events } from "../shared.js";

export const notAMember = error({
  reason: "You aren't in this chat. Ask its owner to add you.",
});

export async function isMember(chatId: string, user: string): Promise<boolean> {
  const sql = "select from members where chat_id = $1 and name = $2";
  const { rows } = await db.query(sql, [chatId, user]);
  return rows.length > 0;
}

/** If the user is a member, runs `work` in a transaction, with the chat's next version. */
export function changeChat<Result>(
  chatId: string,
  user: string,
  work: (tx: Queryable, chat: { owner: string; version: number }) => Promise<Result>,
): Promise<Result | typeof notAMember> {
  return db.transaction(async (tx) => {
    await tx.query("select from chats where id = $1 for update", [chatId]);

    // A second statement also sees a removal that committed while we waited for the lock.
    const { rows } = await tx.query<{ owner: string; version: number }>(
      `update chats set version = version + 1 from members
       where chats.id = $1 and members.chat_id = $1 and members.name = $2
       returning owner, version`,
      [chatId, user],
    );
    return rows[0] ? work(tx, rows[0]) : notAMember;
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
