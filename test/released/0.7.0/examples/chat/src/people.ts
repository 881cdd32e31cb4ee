import { type ChannelContext, presence } from "simurgh";

/** What a client runs on. */
export type Device = "desktop" | "phone";

/** One session in a chat. Its key is the name. */
export type SessionMeta = {
  /** The node that the session is connected to. */
  readonly node: string;
  readonly device: Device;
  /** When it joined the chat, in ISO 8601. */
  readonly at: string;
  /** Present while something is being written. */
  readonly typing?: true;
};

/** The people in each chat, on all nodes. */
export const people = presence<SessionMeta>();

/** The assigns of a connection. Each chat that it joins has a copy. */
export interface Session {
  /** The key of the presence. */
  name: string;
  readonly node: string;
  device: Device;
  /** When the connection was opened or the chat was joined, in ISO 8601. */
  at: string;
  typing: boolean;
}

type SessionChannel = ChannelContext<Session, object>;

/** Detects the type of a device by its user agent. */
export function deviceOf(userAgent: string | undefined): Device {
  return /\bMobi/i.test(userAgent ?? "") ? "phone" : "desktop";
}

/** Adds a session to the presence of its chat, and sends the chat's presence to the client. */
export function addSession(ch: SessionChannel): void {
  ch.assigns.at = new Date().toISOString();
  people.track(ch, ch.assigns.name, metaOf(ch.assigns));
  people.pushState(ch);
}

/** Changes the name of a session. The new name is tracked before the old one is removed. */
export function renameSession(ch: SessionChannel, name: string): void {
  const before = ch.assigns.name;
  if (name === before) return;
  setTyping(ch, false);
  people.track(ch, name, metaOf(ch.assigns));
  people.untrack(ch, before);
  ch.assigns.name = name;
}

/** Changes the typing state. */
export function setTyping(ch: SessionChannel, typing: boolean): void {
  const session = ch.assigns;
  if (session.typing === typing) return;
  session.typing = typing;
  people.update(ch, session.name, metaOf(session));
}

function metaOf({ node, device, at, typing }: Session): SessionMeta {
  return typing ? { node, device, at, typing } : { node, device, at };
}
