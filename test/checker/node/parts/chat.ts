import { channel } from "simurgh";
import type { NodePart, PartHost } from "../messages.js";

/** Rooms that keep the event `kept`, and not the event `plain`. */
export default function chatPart(_settings: object, { name: node }: PartHost): NodePart {
  // Events without history are ordered by their publisher, which is this process.
  const publisher = `process ${process.pid}`;
  let published = 0;

  const room = channel<{ kept: object; plain: object }>()
    .history("kept")
    .join(() => ({ node }))
    .on("kept", (ch, payload) => {
      ch.broadcast("kept", Object(payload));
      return {};
    })
    .on("plain", (ch, payload) => {
      ch.broadcast("plain", { ...Object(payload), published: { by: publisher, number: ++published } });
      return {};
    });

  return { channels: { "room:*": room } };
}
