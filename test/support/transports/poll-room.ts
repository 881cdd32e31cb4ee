import { channel } from "../../../src/channels/channel-definition.js";
import { socket } from "../../../src/sockets/socket-definition.js";
import type { AnyEvents, AssignsOf } from "../channels/any-events.js";

/** Completes the joins of `room:wait`. */
export const waiting: (() => void)[] = [];

/** Accepts all joins at once, except those of `room:wait`. */
export function joinWhenLet({ topic }: { readonly topic: string }): object | Promise<object> {
  if (topic !== "room:wait") return {};
  return new Promise((resolve) => void waiting.push(() => resolve({})));
}

const users = socket({
  connect: ({ params }) => ({ id: params.id }),
  id: ({ assigns }) => (typeof assigns.id === "string" ? assigns.id : undefined),
});
const room = channel<AnyEvents, AssignsOf<typeof users>>()
  .join(joinWhenLet)
  .on("ping", (_ch, payload) => payload)
  .on("size", (_ch, payload) => JSON.stringify(payload).length)
  .on("bytes", (ch) => ch.push("bytes", new Uint8Array([1])));

/** A room for long-poll clients. Joins of one topic wait until the test completes them. */
export const pollRoutes = users.channel("room:*", room);
