/** `inbox:ada` carries everything that Ada does and receives, in all her chats. */
import { channel, error } from "simurgh";
import { z } from "zod";
import { userName } from "../setup/sign-in.js";
import { bodyLengthMax } from "../shared.js";
import { createChat, listChats, markRead } from "./chats.js";
import { type Actor, addMember, type Events, removeMember } from "./members.js";
import { editMessage, readBefore, readChanges, sendMessage } from "./messages.js";

// PostgreSQL can't store every control character, so this refuses all except `\t`.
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

function actor(ch: { assigns: { user: string } }, { chatId }: { chatId: string }): Actor {
  return { chatId, user: ch.assigns.user };
}

export const inbox = channel<Events, { user: string }>()
  .history("message", "chats_changed")
  .join((ch) => {
    if (ch.topic !== `inbox:${ch.assigns.user}`) return error({ reason: "unauthorized" });
  })
  .on("list_chats", async (ch) => ({ chats: await listChats(ch.assigns.user) }))
  .on("create_chat", newChat, (ch, input) => createChat(actor(ch, input), input.title))
  .on("add_member", member, (ch, input) => addMember(actor(ch, input), input.name))
  .on("remove_member", member, (ch, input) => removeMember(actor(ch, input), input.name))
  .on("read_before", atSeq, (ch, input) => readBefore(actor(ch, input), input.seq))
  .on("read_changes", atVersion, (ch, input) => readChanges(actor(ch, input), input.version))
  .on("mark_read", atSeq, (ch, input) => markRead(actor(ch, input), input.seq))
  .on("edit", edit, (ch, input) => editMessage(actor(ch, input), input.id, input.body))
  .on("send", newMessage, async (ch, input) => {
    const sent = await sendMessage(actor(ch, input), input.id, input.body);
    const isRefused = !("seq" in sent);
    if (isRefused) return sent;

    // The broadcast comes after the reply, and the sender's message must not blink meanwhile.
    ch.push("message", sent);
  });
