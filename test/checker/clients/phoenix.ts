import { LongPoll, Socket, type SocketConnectOption } from "phoenix";
import { WebSocket } from "ws";
import type { Transport, User } from "./user.js";

// `ws` has the interface of a browser's WebSocket.
const transports = {
  websocket: WebSocket as unknown as SocketConnectOption["transport"],
  longpoll: LongPoll,
};

/** A user of phoenix.js, with its default settings, who stores the position as docs/protocol.md shows. */
export function phoenixUser(url: string, transport: Transport, params: Record<string, string> = {}): User {
  const socket = new Socket(url, { transport: transports[transport], params });
  socket.connect();

  return {
    repeatsPushes: false,
    disconnect: () => socket.disconnect(),

    join(topic, start, listener) {
      let since = start;
      let sameRoom: { epoch: string } | undefined;
      const channel = socket.channel(topic, () => ({ since, phx_room: sameRoom }));
      channel.onMessage = (_event, payload, ref) => {
        if (/^[a-z]/.test(ref ?? "")) since = ref;
        return payload;
      };

      for (const event of listener.events) channel.on(event, (payload) => listener.onEvent(event, payload));
      channel.on("room_state", ({ state, recovered, epoch }) => {
        if (listener.onClose !== undefined) sameRoom = { epoch };
        listener.onState?.(state);
        if (!recovered) listener.onEvent("room_gap", {});
      });

      let wasRefusedAsEnded = false;
      channel.onClose((payload) => listener.onClose?.(wasRefusedAsEnded || payload?.room === "ended"));
      channel
        .join(120_000)
        .receive("ok", (reply) => listener.onJoin(reply))
        .receive("error", ({ reason }) => {
          wasRefusedAsEnded = reason === "room ended";
          if (wasRefusedAsEnded) channel.leave();
        });

      return {
        get isJoined() {
          return channel.state === "joined";
        },
        push: (event, payload) =>
          new Promise((resolve) => {
            channel
              .push(event, payload, 10_000)
              .receive("ok", (response) => resolve({ status: "ok", response }))
              .receive("timeout", () => resolve({ status: "unanswered" }))
              .receive("error", (response) => resolve({ status: "error", reason: JSON.stringify(response) }));
          }),
      };
    },
  };
}
