import { Broadcast } from "../channels/delivery/broadcast.js";
import { presenceEvents } from "../channels/protocol/presence.js";
import type { TrackedChannel } from "./node-presence.js";

/** By the payload, which belongs to one topic. */
const broadcasts = new WeakMap<object, Broadcast>();

/**
 * Sends the `presence_state` of a large topic as a broadcast, which has no join_ref, so that all clients share one frame. With a copy for
 * each, a crowd that joins at once would exceed the node's buffer limit.
 */
export function sendSharedState(
  channel: Pick<TrackedChannel, "topic" | "alive" | "writer" | "format">,
  state: object,
): void {
  if (!channel.alive) return;

  const broadcast = broadcasts.get(state) ?? Broadcast.of(channel.topic, presenceEvents.state, state);
  broadcasts.set(state, broadcast);
  channel.writer.sendBroadcast(broadcast, channel.format);
}
