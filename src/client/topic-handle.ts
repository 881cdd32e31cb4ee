import type { Handle } from "./handle.js";
import type { Socket } from "./socket.js";
import type { ChannelStatus, Topic } from "./topic.js";

/** A handle from `client.channel()`, as the plugins of its topic need it. */
export interface TopicHandle {
  readonly topic: string;
  readonly status: ChannelStatus;
  readonly error: unknown;
  readonly hasEnded: boolean;
  socket(): Socket;
  handle?(): Pick<Handle, "isNewcomer" | "lease">;
  on(event: string, listener: () => void): () => void;
  onStatus(listener: () => void): () => void;
}

/** The topic that a handle has joined, or is joining. */
export function topicOf(channel: TopicHandle): Topic | undefined {
  return channel.status === "closed" ? undefined : channel.socket().findTopic(channel.topic);
}
