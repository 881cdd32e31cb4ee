/** `inbox:ada` carries everything that Ada does and receives, in all her chats. */
import { channel, error } from "simurgh";
import { z } from "zod";
import { createChat, listChats, markRead } from "./chats.js";
import { addMember, type Events, removeMember } from "./members.js";
import { editMessage, readBefore, readChanges, sendMessage } from "./messages.js";
import { bodyLengthMax } from "./shared.js";
import { userName } from "./sign-in.js";

// PostgreSQL can't store every control character, so only tabs are allowed.
const text = z
  .string()
  .trim()
  .regex(/^[\t\P{Cc}]+$/u);
// Like the input's `maxLength`, this counts an emoji twice, which `max` doesn't.
const body = text.refine(({ length }) => length <= bodyLengthMax);

const inChat = z.object({ chatId: z.uuid() });
const newChat = inChat.extend({ title: text.max(60) });
const member = inChat.extend({ name: userName });
const newMessage = inChat.extend({ id: z.uuid(), body });
const edit = inChat.extend({ id: z.uuid(), body: body.nullable() });
const atSeq = inChat.extend({ seq: z.int32() });
const atVersion = inChat.extend({ version: z.int32() });

export const inbox = channel<Events, { user: string }>()
  .history("message", "chats_changed")
  .join((ch) => {
    if (ch.topic !== `inbox:${ch.assigns.user}`) return error({ reason: "unauthorized" });
  })
  .on("list_chats", async ({ assigns: { user } }) => ({ chats: await listChats(user) }))
  .on("create_chat", newChat, ({ assigns: { user } }, { chatId, title }) =>
    createChat({ chatId, user }, title),
  )
  .on("add_member", member, ({ assigns: { user } }, { chatId, name }) =>
    addMember({ chatId, user }, name),
  )
  .on("remove_member", member, ({ assigns: { user } }, { chatId, name }) =>
    removeMember({ chatId, user }, name),
  )
  .on("send", newMessage, async (ch, { chatId, id, body }) => {
    const sent = await sendMessage({ chatId, user: ch.assigns.user }, id, body);
    if (!("seq" in sent)) return sent;

    // The broadcast comes after the reply, and the sender's message must not blink meanwhile.
    ch.push("message", sent);
  })
  .on("edit", edit, ({ assigns: { user } }, { chatId, id, body }) =>
    editMessage({ chatId, user }, id, body),
  )
  .on("read_before", atSeq, ({ assigns: { user } }, { chatId, seq }) =>
    readBefore({ chatId, user }, seq),
  )
  .on("read_changes", atVersion, ({ assigns: { user } }, { chatId, version }) =>
    readChanges({ chatId, user }, version),
  )
  .on("mark_read", atSeq, ({ assigns: { user } }, { chatId, seq }) =>
    markRead({ chatId, user }, seq),
  );
