import { WebSocket } from "ws";
import { until } from "../wait.js";

/** A client of `room-app.mjs` in `room:lobby`. */
export interface RoomClient {
  /** The node of the client. */
  readonly node: string;
  readonly socket: WebSocket;
  /** The received messages. */
  readonly received: readonly string[];
  readonly isClosed: boolean;
  shout(body: string): void;
  /** Blocks the event loop of its node. */
  block(ms: number): void;
}

/** Connects through a load balancer and joins. */
export async function joinRoom(port: number): Promise<RoomClient> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  const received: string[] = [];
  let joined: { node: string } | undefined;
  let failed: Error | undefined;
  socket.on("error", (error) => {
    failed = error;
  });
  socket.on("open", () => socket.send('["1","1","room:lobby","phx_join",{}]'));
  socket.on("message", (data) => {
    const [, , , event, payload] = JSON.parse(String(data));
    if (event === "phx_reply" && joined === undefined) joined = payload.response;
    if (event === "shout") received.push(payload.body);
  });
  const answer = await until(() => {
    if (failed !== undefined && joined === undefined) throw failed;
    return joined;
  }, "the client has joined");
  return {
    node: answer.node,
    socket,
    received,
    get isClosed() {
      return socket.readyState === WebSocket.CLOSED;
    },
    block: (ms) => socket.send(JSON.stringify(["1", "3", "room:lobby", "block", { ms }])),
    shout: (body) => socket.send(JSON.stringify(["1", "2", "room:lobby", "shout", { body }])),
  };
}
