/** Users of the team chat without its page. They prepare a test, or push what the page never would. */
import { randomUUID } from "node:crypto";
import { onTestFinished } from "vitest";
import type { Chat, Message, Session } from "../../../examples/team-chat/src/shared.js";
import { connect } from "../../../src/client-node.js";

export const password = "open sesame";

let namesGiven = 0;

/** A name that no other test of this file has. */
export const newName = (prefix: string): string => `${prefix}${++namesGiven}`;

export function postSignIn(port: number, name: string, password: string): Promise<Response> {
  const body = new URLSearchParams({ name, password });
  return fetch(`http://localhost:${port}/session`, { method: "POST", body });
}

export async function connectAs(port: number, name: string) {
  const session: Session = await (await postSignIn(port, name, password)).json();
  const client = connect(`ws://localhost:${port}/socket`, { token: () => session.token });
  onTestFinished(() => client.disconnect());

  const inbox = client.channel(`inbox:${name}`);
  await inbox.join();
  return { name, session, client, inbox };
}

export type TeamUser = Awaited<ReturnType<typeof connectAs>>;

/** Resolves with the message's id. */
export async function say({ inbox }: TeamUser, chatId: string, body: string): Promise<string> {
  const id = randomUUID();
  await inbox.push("send", { chatId, id, body });
  return id;
}

/** Resolves with the chat's id. */
export async function createChat(
  owner: TeamUser,
  title: string,
  members: readonly string[] = [],
  bodies: readonly string[] = [],
): Promise<string> {
  const chatId = randomUUID();
  await owner.inbox.push("create_chat", { chatId, title });

  for (const name of members) await owner.inbox.push("add_member", { chatId, name });
  for (const body of bodies) await say(owner, chatId, body);
  return chatId;
}

export async function listChats({ inbox }: TeamUser): Promise<Chat[]> {
  // This client has no types.
  const { chats } = (await inbox.push("list_chats", {})) as { chats: Chat[] };
  return chats;
}

/** The latest page of a chat in the database, as `author: body`. */
export async function storedLines({ inbox }: TeamUser, chatId: string): Promise<string[]> {
  // This client has no types.
  const { messages } = (await inbox.push("read_before", { chatId, seq: 2 ** 30 })) as { messages: Message[] };
  return messages.toReversed().flatMap(({ author, body }) => (body === null ? [] : `${author}: ${body}`));
}

export const numbered = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `Message ${index + 1}`);
